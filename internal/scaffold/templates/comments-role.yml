# To delete this role: aws cloudformation delete-stack --region [[Region]] --stack-name [[CommentsRole]]-role
AWSTemplateFormatVersion: "2010-09-09"
Description: Role that reads CloudFormation's templates for the pull requests of [[Owner]]/[[Name]]. Anyone who can push a branch can use it.

Parameters:
[[Include repository-parameters.yml]]
[[Include conditions.yml]]
[[Include provider.yml]]

  # Subjects are case-sensitive and listed in both of GitHub's formats: newer
  # repositories include numeric IDs.
  CommentsRole:
    Type: AWS::IAM::Role
    Properties:
      RoleName: [[CommentsRole]]
      Policies:
        - PolicyName: read-templates
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Effect: Allow
                Action:
                  - cloudformation:DescribeStacks
                  - cloudformation:GetTemplate
                  - cloudformation:ListStackResources
                Resource: "*"
[[Include trust.yml]]
                token.actions.githubusercontent.com:workflow: "CDK plan[[Title]]"
                token.actions.githubusercontent.com:sub:
                  - !Sub "repo:${OwnerName}/${RepositoryName}:pull_request"
                  - !Sub "repo:${OwnerName}@${OwnerId}/${RepositoryName}@${RepositoryId}:pull_request"

Outputs:
  CommentsRoleArn:
    Value: !GetAtt CommentsRole.Arn
