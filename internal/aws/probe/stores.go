package probe

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	dynamodbtypes "github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	sqstypes "github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"github.com/org/cdkd-action/internal/paging"
	"github.com/org/cdkd-action/internal/provider"
)

// ScanAction counts a table's items. It is always sent with Select set to COUNT.
const ScanAction = "dynamodb:Scan"

// QueueCountLag is the least time that SQS needs to settle its counts after the last message, according to the
// reference of GetQueueAttributes. It gives no upper limit.
const QueueCountLag = time.Minute

// A Store is a type whose content can be counted without reading it.
type Store struct {
	Container
	// Lags is set if a count may omit what was written within [QueueCountLag].
	Lags bool
}

// Action returns the IAM action of the count.
func (s Store) Action() string { return s.action }

// StoreOf returns how to count the content of a type, and whether that is possible.
func StoreOf(typ string) (Store, bool) {
	switch typ {
	case "AWS::DynamoDB::Table", "AWS::DynamoDB::GlobalTable":
		return Store{Container: Container{Content: "items", action: ScanAction, count: countItems}}, true
	case "AWS::SQS::Queue":
		return Store{Container: Container{Content: "messages", action: "sqs:GetQueueAttributes", count: countMessages}, Lags: true}, true
	}
	c, ok := containers[typ]
	return Store{Container: c}, ok
}

// countItems stops at the first item. The ItemCount of DescribeTable is up to six hours old.
func countItems(ctx context.Context, r *provider.Request) (int, error) {
	in := &dynamodb.ScanInput{TableName: &r.PhysicalID, Select: dynamodbtypes.SelectCount, Limit: aws.Int32(1), ConsistentRead: aws.Bool(true)}
	for page, err := range paging.All(ctx, dynamodb.NewScanPaginator(provider.Client(r.Session, dynamodb.NewFromConfig), in)) {
		if err != nil {
			return 0, err
		}
		if page.Count > 0 {
			return int(page.Count), nil
		}
	}
	return 0, nil
}

func countMessages(ctx context.Context, r *provider.Request) (total int, _ error) {
	names := []sqstypes.QueueAttributeName{
		sqstypes.QueueAttributeNameApproximateNumberOfMessages,
		sqstypes.QueueAttributeNameApproximateNumberOfMessagesDelayed,
		sqstypes.QueueAttributeNameApproximateNumberOfMessagesNotVisible,
	}
	out, err := provider.Client(r.Session, sqs.NewFromConfig).GetQueueAttributes(ctx, &sqs.GetQueueAttributesInput{QueueUrl: &r.PhysicalID, AttributeNames: names})
	if err != nil {
		return 0, err
	}
	for name, text := range out.Attributes {
		if !slices.Contains(names, sqstypes.QueueAttributeName(name)) {
			continue
		}
		n, err := strconv.Atoi(text)
		if err != nil {
			return 0, fmt.Errorf("read %s: %w", name, err)
		}
		total += n
	}
	return total, nil
}
