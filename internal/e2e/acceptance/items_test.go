package acceptance

import (
	"crypto/rand"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/rds"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
)

// An item is a piece of test data in a data store, such as a message in a queue. location is the
// data store's Stack.LogicalID.
type item struct{ location, content string }

const itemKey = "uploaded-by-a-customer"

// items reads the test data in each data store of one copy of the app, and writes a random item to
// any store that is empty. The app lists its data stores in SSM parameters, whose names are the
// keys of the result. Emulated RDS clusters and EC2 instances cannot hold data, so their IDs serve
// as their content.
func (e *environment) items(t *testing.T, c appCopy) map[string]item {
	items, locate := map[string]item{}, e.locator(t)
	for _, p := range call(t, ssm.NewFromConfig(e.Config()).GetParametersByPath, &ssm.GetParametersByPathInput{Path: new("/stores-" + string(c)), Recursive: new(true)}).Parameters {
		var typ, content string
		switch kind := strings.Split(*p.Name, "/")[2]; kind {
		case "table":
			typ, content = "AWS::DynamoDB::Table", e.tableItem(t, p.Value)
		case "queue":
			typ, content = "AWS::SQS::Queue", e.message(t, p.Value)
		case "bucket":
			typ, content = "AWS::S3::Bucket", e.object(*p.Value)
		case "secret":
			secret := call(t, secretsmanager.NewFromConfig(e.Config()).GetSecretValue, &secretsmanager.GetSecretValueInput{SecretId: p.Value})
			typ, content = "AWS::SecretsManager::Secret", *secret.SecretString
		case "cluster":
			clusters := call(t, rds.NewFromConfig(e.Config()).DescribeDBClusters, &rds.DescribeDBClustersInput{DBClusterIdentifier: p.Value})
			typ, content = "AWS::RDS::DBCluster", *clusters.DBClusters[0].DbClusterResourceId
		case "instance":
			typ, content = "AWS::EC2::Instance", *p.Value
		default:
			t.Fatalf("unknown kind of store %q", kind)
		}
		items[*p.Name] = item{locate(typ, *p.Value), content}
	}
	return items
}

func (e *environment) object(bucket string) string {
	o, found := e.S3.Object(bucket, itemKey)
	if !found {
		o = e.S3.PutObject(bucket, itemKey, []byte(rand.Text()))
	}
	return string(o.Body)
}

func (e *environment) tableItem(t *testing.T, table *string) string {
	c := dynamodb.NewFromConfig(e.Config())
	if items := call(t, c.Scan, &dynamodb.ScanInput{TableName: table}).Items; len(items) > 0 {
		return items[0]["id"].(*types.AttributeValueMemberS).Value
	}
	key := &types.AttributeValueMemberS{Value: rand.Text()}
	call(t, c.PutItem, &dynamodb.PutItemInput{TableName: table, Item: map[string]types.AttributeValue{"id": key, "date": key}})
	return key.Value
}

func (e *environment) message(t *testing.T, queue *string) string {
	c := sqs.NewFromConfig(e.Config())
	if messages := call(t, c.ReceiveMessage, &sqs.ReceiveMessageInput{QueueUrl: queue}).Messages; len(messages) > 0 {
		call(t, c.ChangeMessageVisibility, &sqs.ChangeMessageVisibilityInput{QueueUrl: queue, ReceiptHandle: messages[0].ReceiptHandle})
		return *messages[0].Body
	}
	body := rand.Text()
	call(t, c.SendMessage, &sqs.SendMessageInput{QueueUrl: queue, MessageBody: &body})
	return body
}
