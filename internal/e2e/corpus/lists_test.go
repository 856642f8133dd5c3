package corpus

// lookups lists the assemblies with unresolved context lookups, whose templates have dummy values.
var lookups = []string{
	"app-baseline-environment-on-aws-usecases-blea-guest-ecs-app-sample",
	"ex-aws-codepipeline-ecs-lambda",
	"lajos-deploy-alb-with-ec2-instance",
	"lajos-deploy-alb-with-ecs-fargate-from-ecr",
	"lajos-deploy-batch-job-with-fargate",
	"lajos-deploy-ecs-with-ec2",
	"lajos-deploy-ecs-with-fargate-from-docker-image",
	"lajos-deploy-vpc-l2",
	"sp-aurora-serverless-global-db-cdk",
	"sp-eventbridge-sqs-ecs-cdk-src",
	"sp-lambda-elasticache-integrationpattern-cdk",
}

// macros are the assemblies that need a macro which only CloudFormation runs.
var macros = map[string]string{
	"cdk-aws-secretsmanager-hosted-rotation": "AWS::SecretsManager-2020-07-23",
}

// unsupported are the assemblies with types that no provider supports.
var unsupported = map[string][]string{
	"ex-resource-overrides":                           {"AWS::S3::Bucketeer"},      // no such resource type exists
	"cdk-pipelines-pipeline-with-assets":              {"AWS::Test::SomeResource"}, // no such resource type exists
	"cdka-example-construct-library-example-resource": {"AWS::CloudFormation::WaitCondition"},
}

// mistaken lists the assemblies with an unknown property or an undefined reference. CloudFormation
// also rejects them.
var mistaken = map[string]string{
	"cdkd-local-start-api": `undefined resource "ImportedAuthFn"`,
	"cdkd-route53":         "AWS::Route53::HostedZone has no property HostedZoneFeatures.AcceleratedRecoveryStatus",
}

// broken lists the assemblies that cause diff warnings, with the reason.
var broken = map[string]string{
	"app-automated-security-response-on-aws-source-solution_deploy": "nested stacks are given parameters that their templates do not have",
}

// invalid maps each test fixture that must be rejected to text that the error must contain.
var invalid = map[string]string{
	"fixture-invalid-depends":            "artifact StackC depends on StackX: artifact not found",
	"fixture-invalid-env-format":         `environment "awsx://37736633/us-region-1" is not of the form aws://account/region`,
	"fixture-invalid-manifest-type-tree": "more than one construct tree",
	// These two fixtures lack a usable template. A loader that reads only manifests accepts them,
	// but diff and deploy need the templates.
	"fixture-stack-without-params": "stack MyStackName has no templateFile",
	"fixture-nested-assemblies":    "topLevelStack.template.json: not JSON",
}

// undeployed lists the assemblies that the tests plan but do not deploy, with the reason.
var undeployed = map[string]string{
	"app-automated-security-response-on-aws-source-blueprints-servicenow-cdk": content,
	"app-automated-security-response-on-aws-source-playbooks-SC":              preexisting,
	"app-automated-security-response-on-aws-source-solution_deploy":           content,
	"app-bedrock-chat-cdk":                                                          images,
	"app-generative-ai-use-cases-packages-cdk":                                      motoBuild,
	"cdk-aws-apigateway-spec-restapi.import-deploymentstage":                        motoImport,
	"cdk-aws-apigatewayv2-integrations-http-add-subroute-integration":               preexisting,
	"cdk-aws-appsync-graphql-rds-serverlessv2":                                      motoAppSync,
	"cdk-aws-appsync-js-resolver":                                                   motoAppSync,
	"cdk-aws-appsync-log-retention":                                                 motoAppSync,
	"cdk-aws-cloudfront-origins-s3-origin":                                          motoIdentity,
	"cdk-aws-codebuild-asset-build-spec":                                            motoBuild,
	"cdk-aws-codebuild-github-webhook-batch":                                        motoWebhook,
	"cdk-aws-codebuild-project-buildspec-artifacts":                                 motoBuild,
	"cdk-aws-codepipeline-actions-pipeline-with-pipeline-triggers":                  motoBuild,
	"cdk-aws-docdb-cluster":                                                         motoDocuments,
	"cdk-aws-docdb-cluster-copy-tags-to-snapshot":                                   motoDocuments,
	"cdk-aws-docdb-cluster-removal-policy-snapshot":                                 motoDocuments,
	"cdk-aws-docdb-cluster-rotation.lit":                                            motoDocuments,
	"cdk-aws-ec2-vpc-ipam":                                                          ipam,
	"cdk-aws-ecr-assets-assets-tarball":                                             images,
	"cdk-aws-ecr-assets-nested-stacks-docker":                                       images,
	"cdk-aws-ecs-patterns-fargate-queue-processing-fargate-service-isolated":        images,
	"cdk-aws-ecs-patterns-fargate-queue-processing-fargate-service-task-definition": images,
	"cdk-aws-efs-efs-filesystem-protection":                                         motoFiles,
	"cdk-aws-efs-efs-filesystem-replication":                                        motoFiles,
	"cdk-aws-eks-eks-cluster":                                                       amis,
	"cdk-aws-eks-eks-cluster-ipv6":                                                  amis,
	"cdk-aws-elasticloadbalancingv2-nlb-lookup":                                     preexisting,
	"cdk-aws-events-targets-appsync-appsync-events":                                 motoAppSync,
	"cdk-aws-globalaccelerator-endpoints-globalaccelerator":                         content,
	"cdk-aws-lambda-destinations-destinations":                                      motoForgets,
	"cdk-aws-lambda-lambda.prov.concurrent":                                         motoConcurrency,
	"cdk-aws-logs-log-group":                                                        motoProtection,
	"cdk-aws-rds-cluster-snapshot":                                                  content,
	"cdk-aws-route53-patterns-hosted-redirect":                                      preexisting,
	"cdk-aws-route53-patterns-hosted-redirect-same-region":                          preexisting,
	"cdk-aws-stepfunctions-tasks-databrew-start-job-run":                            misshapen,
	"cdk-pipelines-newpipeline":                                                     motoBuild,
	"cdk-pipelines-newpipeline-with-codebuild-logging":                              motoBuild,
	"cdk-pipelines-newpipeline-with-file-system-locations":                          motoBuild,
	"cdk-pipelines-pipeline-with-stack-outputs-in-custom-step":                      motoBuild,
	"cdka-app-staging-synthesizer-alpha-synth-default-resources-ea756":              images,
	"cdka-aws-sagemaker-alpha-model":                                                images,
	"cdkd-appsync":                                                                  motoAppSync,
	"cdkd-ci-cd":                                                                    motoBuild,
	"cdkd-codebuild-project":                                                        motoBuild,
	"cdkd-deep-getatt-chains":                                                       motoComposite,
	"cdkd-docdb-neptune":                                                            motoDocuments,
	"cdkd-dynamodb-ondemand":                                                        motoInsights,
	"cdkd-ec2-route-targets":                                                        motoForgets,
	"cdkd-efs-standalone":                                                           motoFiles,
	"cdkd-lambda-config-field-removal":                                              motoRuntime,
	"cdkd-lambda-microvm-image":                                                     misshapen,
	"cdkd-local-invoke-agentcore":                                                   images,
	"cdkd-rds-aurora":                                                               sameRule,
	"chub-domain-redirect":                                                          preexisting,
	"cp-the-simple-graphql-service-typescript":                                      motoAppSync,
	"crd-tests-integration-echo4-hunt":                                              motoConcurrency,
	"crd-tests-integration-elasticache-rg-readgap":                                  motoCaches,
	"crd-tests-integration-harvest11":                                               motoServers,
	"crd-tests-integration-harvest6":                                                motoBuild,
	"crd-tests-integration-miscbarest2-hunt":                                        misshapen,
	"crd-tests-integration-variants2-hunt":                                          unnamed,
	"crd-tests-integration-variants3-hunt":                                          motoBuild,
	"ex-appsync-graphql-dynamodb":                                                   motoAppSync,
	"ex-aws-transfer-sftp-server":                                                   sameName,
	"ex-cloudwatch-evidently-client-side-evaluation-lambda":                         extension,
	"ex-ec2-ssm-local-zone":                                                         amis,
	"ex-ecs-ecs-network-load-balanced-service":                                      motoGroup,
	"ex-ecs-ecs-service-with-advanced-alb-config":                                   motoGroup,
	"ex-ecs-ecs-service-with-task-networking":                                       motoGroup,
	"ex-ecs-ecs-service-with-task-placement":                                        motoGroup,
	"ex-ecs-fargate-service-with-local-image":                                       images,
	"ex-lambda-api-ci":                                                              motoBuild,
	"ex-lambda-manage-s3-event-notification":                                        preexisting,
	"ex-lambda-provisioned-concurrency-autoscaling":                                 motoConcurrency,
	"ex-neptune-with-vpc":                                                           motoParameters,
	"ex-rds-oracle":                                                                 preexisting,
	"ex-s3-object-lambda":                                                           acl,
	"lajos-deploy-lambda-from-docker-image":                                         images,
	"lajos-deploy-lambda-from-s3":                                                   content,
	"oc-aws-elasticache-elasticache-serverless-cache":                               motoServerless,
	"oc-aws-redshiftserverless-redshift-serverless-namespace-workgroup":             motoFunction,
	"sc-aws-apigateway-iot-apiiot-overrideParams":                                   motoStageKeys,
	"sc-aws-cloudfront-oai-s3-cftoais3-custom-headers":                              motoIdentity,
	"sc-aws-cloudfront-oai-s3-cftoais3-no-arguments":                                motoIdentity,
	"sc-aws-lambda-elasticachememcached-lammem-existingResources":                   motoCaches,
	"sc-aws-lambda-elasticachememcached-lammem-withClientProps":                     motoCaches,
	"sc-aws-lambda-sagemakerendpoint-lamsag-deployFunction":                         unnamed,
	"sc-aws-openapigateway-lambda-opilam-apiFromAssetNewLambdaFunctions":            content,
	"sc-aws-openapigateway-lambda-opilam-substringUriNames":                         content,
	"sc-aws-wafwebacl-cloudfront-wafcft-existing-waf-to-multiple-cloudfront":        motoOrigins,
	"sc-aws-wafwebacl-cloudfront-wafcft-partial-arguments":                          motoOrigins,
	"sc-resources-key-policy-updater":                                               motoIdentity,
	"sp-apigw-http-lambda-documentdb-cdk":                                           motoDocuments,
	"sp-appconfig-feature-flag-cdk":                                                 motoFunction,
	"sp-appsync-bedrock-subscriptions-cdk":                                          motoAppSync,
	"sp-appsync-dynamodb-singletable-cdk-cdk":                                       motoAppSync,
	"sp-appsync-events-bedrock-cdk":                                                 motoAppSync,
	"sp-appsync-mongodb-cdk":                                                        motoAppSync,
	"sp-appsync-subscription-filter-cdk":                                            motoAppSync,
	"sp-cdk-cognito-apigateway-lambda":                                              motoServers,
	"sp-cdk-lambda-appsync-cdk":                                                     motoAppSync,
	"sp-cloudfront-lambda-edge-s3-cdk-cdk":                                          motoIdentity,
	"sp-cognito-m2m-oauth-apigw-cdk-src":                                            motoServers,
	"sp-fargate-cdk-cdk":                                                            images,
	"sp-fargate-dynamodb-cdk-cdk":                                                   images,
	"sp-fargate-eventbridge-cdk-cdk":                                                images,
	"sp-fargate-s3-cdk-cdk":                                                         images,
	"sp-fargate-sns-cdk-cdk":                                                        images,
	"sp-fargate-sns-sqs-cdk-cdk":                                                    images,
	"sp-lambda-extension-parameter-store-cdk":                                       motoFunction,
	"sp-lambda-web-adapter-cdk-cdk":                                                 extension,
	"sp-s3-eventbridge-fargate-cdk":                                                 images,
	"sp-sns-firehose-opensearch-cdk-typescript":                                     motoSearch,
	"sp-waf-agentcore-gateway-bedrock-cdk-cdk":                                      misshapen,
}

// Reasons for not deploying an assembly.
const (
	images          = "container images are not in the corpus"
	motoBuild       = "moto refuses build projects whose source or artifacts are a pipeline's, or that have none"
	content         = "code or definitions are in buckets of others, or made by custom resources"
	preexisting     = "templates or parameters name resources outside of the assembly"
	sameName        = "two of its stacks make a policy of the same name"
	sameRule        = "two of its resources are the same security group rule, which EC2 refuses"
	acl             = "AWS refuses its ACL, made before buckets had owners"
	misshapen       = "properties that are not as the embedded schemas want them, so that Cloud Control's emulator refuses them"
	unnamed         = "Cloud Control's emulator makes up no name for a SageMaker model"
	ipam            = "Cloud Control's emulator gives a VPC no block from a pool"
	amis            = "moto has no such public AMI parameter"
	motoParameters  = "moto does not know a parameter group that Cloud Control made"
	motoStageKeys   = "moto answers CreateApiKey with stages by what the SDK cannot read"
	motoDocuments   = "moto has no DocumentDB"
	extension       = "moto does not know the layers of other accounts"
	motoRuntime     = "moto has no PutRuntimeManagementConfig"
	motoConcurrency = "moto has no PutProvisionedConcurrencyConfig"
	motoProtection  = "moto answers 500 to PutDataProtectionPolicy"
	motoComposite   = "moto has no PutCompositeAlarm"
	motoInsights    = "moto answers 500 to UpdateContributorInsights"
	motoImport      = "moto answers 500 to PutRestApi"
	motoWebhook     = "moto answers 500 to CreateWebhook"
	motoGroup       = "moto answers 500 to CreateAutoScalingGroup"
	motoAppSync     = "moto has no AppSync data sources and variables, and its API keys cannot be read"
	motoIdentity    = "moto has no CreateCloudFrontOriginAccessIdentity"
	motoFiles       = "moto has no backup policies and no protection of file systems"
	motoForgets     = "moto drops what it was sent: a route to a prefix list, the retries of an alias"
	motoCaches      = "moto deletes no caches or their subnet groups, and gives Memcached no endpoint"
	motoServerless  = "moto has no serverless caches, whose delete with a snapshot goes to ElastiCache"
	motoOrigins     = "moto does not know a distribution's origin groups"
	motoServers     = "moto answers 500 to DeleteResourceServer"
	motoSearch      = "moto has no delivery streams to OpenSearch"
	motoFunction    = "moto answers 500 to CreateFunction"
)
