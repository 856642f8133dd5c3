  PermissionsBoundaryArn:
    Description: Permissions boundary of the roles. Without a boundary, a role that deploys IAM roles can make itself an administrator.
    Type: String
    AllowedPattern: "(arn:aws[a-z-]*:iam::([0-9]{12}|aws):policy/.+)?"
    Default: ""

[[Mappings]]Conditions:
  CreateProvider: !Equals [!Ref CreateOidcProvider, "true"]
  HasBoundary: !Not [!Equals [!Ref PermissionsBoundaryArn, ""]]
[[If logging]]  SetLoggingRole: !Equals [!Ref SetApiLoggingRole, "true"]
