  PermissionsBoundaryArn:
    Description: Permissions boundary of the roles. Without a boundary, a role that deploys IAM roles can make itself an administrator.
    Type: String
    AllowedPattern: "(arn:aws[a-z-]*:iam::([0-9]{12}|aws):policy/.+)?"
    Default: ""

[[Mappings]]Conditions:
  CreateProvider: !Equals [!Ref CreateOidcProvider, "true"]
  HasBoundary: !Not [!Equals [!Ref PermissionsBoundaryArn, ""]]
[[If logging]]  SetLoggingRole: !Equals [!Ref SetApiLoggingRole, "true"]

Resources:
  Provider:
    Type: AWS::IAM::OIDCProvider
    Condition: CreateProvider
    # An account has only one, and other repositories may come to depend on it.
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      Url: https://token.actions.githubusercontent.com
      ClientIdList:
        - [[Audience]]
