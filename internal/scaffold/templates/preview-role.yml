# To delete this role: aws cloudformation delete-stack --region [[Region]] --stack-name [[PreviewRole]]-role
AWSTemplateFormatVersion: "2010-09-09"
Description: Role that deploys the pull request previews of [[Owner]]/[[Name]]. Anyone who can push a branch can use it.

Parameters:
[[Include repository-parameters.yml]]
  PolicyArns:
    Description: Policies of the role.
    Type: CommaDelimitedList
    Default: arn:[[Partition]]:iam::aws:policy/AdministratorAccess
[[If logging]]  SetApiLoggingRole:
[[If logging]]    Description: Set to true unless API Gateway already has a logging role in this region, which this would replace.
[[If logging]]    Type: String
[[If logging]]    AllowedValues: ["true", "false"]
[[If logging]]    Default: "false"
[[Include conditions.yml]]
[[Include provider.yml]]

  # Subjects are case-sensitive and listed in both of GitHub's formats: newer
  # repositories include numeric IDs. The schedule runs on the default branch.
  PreviewRole:
    Type: AWS::IAM::Role
    Properties:
      RoleName: [[PreviewRole]]
      ManagedPolicyArns: !Ref PolicyArns
[[Include trust.yml]]
                token.actions.githubusercontent.com:workflow: "CDK previews[[Title]]"
                token.actions.githubusercontent.com:sub:
                  - !Sub "repo:${OwnerName}/${RepositoryName}:pull_request"
                  - !Sub "repo:${OwnerName}@${OwnerId}/${RepositoryName}@${RepositoryId}:pull_request"
                  - !Sub "repo:${OwnerName}/${RepositoryName}:ref:refs/heads/[[Branch]]"
                  - !Sub "repo:${OwnerName}@${OwnerId}/${RepositoryName}@${RepositoryId}:ref:refs/heads/[[Branch]]"
[[If logging]]
[[If logging]]  # A region has one such role, so previews cannot bring their own. Other APIs may come to depend on it.
[[If logging]]  ApiLoggingRole:
[[If logging]]    Type: AWS::IAM::Role
[[If logging]]    Condition: SetLoggingRole
[[If logging]]    DeletionPolicy: RetainExceptOnCreate
[[If logging]]    UpdateReplacePolicy: Retain
[[If logging]]    Properties:
[[If logging]]      ManagedPolicyArns:
[[If logging]]        - !Sub arn:${AWS::Partition}:iam::aws:policy/service-role/AmazonAPIGatewayPushToCloudWatchLogs
[[If logging]]      PermissionsBoundary: [[Boundary]]
[[If logging]]      AssumeRolePolicyDocument:
[[If logging]]        Version: "2012-10-17"
[[If logging]]        Statement:
[[If logging]]          - Effect: Allow
[[If logging]]            Action: sts:AssumeRole
[[If logging]]            Principal:
[[If logging]]              Service: apigateway.amazonaws.com
[[If logging]]  ApiLogging:
[[If logging]]    Type: AWS::ApiGateway::Account
[[If logging]]    Condition: SetLoggingRole
[[If logging]]    DeletionPolicy: RetainExceptOnCreate
[[If logging]]    UpdateReplacePolicy: Retain
[[If logging]]    Properties:
[[If logging]]      CloudWatchRoleArn: !GetAtt ApiLoggingRole.Arn

Rules:
  PreviewAccount:
    Assertions:
      - Assert: !Equals [!Ref AWS::AccountId, "[[Account]]"]
        AssertDescription: Use credentials for account [[Account]], which is the one for previews.

Outputs:
  PreviewRoleArn:
    Value: !GetAtt PreviewRole.Arn
