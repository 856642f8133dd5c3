        - PolicyName: ReadState
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Effect: Allow
                Action: s3:GetObject
                Resource: !If
                  - HasStateBucket
                  - - !Sub arn:${AWS::Partition}:s3:::${StateBucket}/${StatePrefix}/*
                    - !Sub arn:${AWS::Partition}:s3:::${StateBucket}/_cdkd-registry/*
                    - !Sub arn:${AWS::Partition}:s3:::${StateBucket}/cdkd-bootstrap/*
                  - - !Sub arn:${AWS::Partition}:s3:::[[StateBuckets]]/${StatePrefix}/*
                    - !Sub arn:${AWS::Partition}:s3:::[[StateBuckets]]/_cdkd-registry/*
                    - !Sub arn:${AWS::Partition}:s3:::[[StateBuckets]]/cdkd-bootstrap/*
              # The state bucket's customer managed key, if it has one
              - Effect: Allow
                Action:
                  - kms:Decrypt
                  - kms:GenerateDataKey
                Resource: "*"
                Condition:
                  StringLike:
                    kms:ViaService: s3.*
                    kms:EncryptionContext:aws:s3:arn: !If
                      - HasStateBucket
                      - - !Sub arn:${AWS::Partition}:s3:::${StateBucket}
                        - !Sub arn:${AWS::Partition}:s3:::${StateBucket}/*
                      - - !Sub arn:${AWS::Partition}:s3:::[[StateBuckets]]
                        - !Sub arn:${AWS::Partition}:s3:::[[StateBuckets]]/*
        - PolicyName: DenySecrets
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              # Password hashes, the key that encrypts secret responses, and responses that are not encrypted yet
              - Effect: Deny
                Action: s3:GetObject*
                Resource:
                  - !Sub arn:${AWS::Partition}:s3:::*/cdkd-password-hashes/*
                  - !Sub arn:${AWS::Partition}:s3:::*/custom-resource-responses/*
              # The values of SecureString parameters
              - Effect: Deny
                Action: kms:Decrypt
                Resource: "*"
                Condition:
                  StringLike:
                    kms:ViaService: ssm.*
              # Log events, because the handlers of the CDK's custom resources log the secrets that they receive
              - Effect: Deny
                Action:
                  - logs:FilterLogEvents
                  - logs:GetLogEvents
                  - logs:GetLogRecord
                  - logs:GetQueryResults
                  - logs:ListAnomalies
                  - logs:StartLiveTail
                  - logs:StartQuery
                Resource: "*"
              # Executions, because the CDK's provider framework passes those secrets to a state machine
              - Effect: Deny
                Action:
                  - states:DescribeExecution
                  - states:GetExecutionHistory
                Resource: "*"
