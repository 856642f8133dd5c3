package sandbox

import (
	"net/http"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/org/cdkd-action/internal/testutil/tier"
)

// Sandboxes that are forked from one moto process share no resources. Closing one sandbox stops
// only its own processes, including those of its backups.
func TestForkedMotoSandboxesAreIndependent(t *testing.T) {
	tier.Require(t, tier.Integration)
	var stock Stock
	defer stock.Close()
	var boxes [2]*Sandbox
	for i := range boxes {
		s, err := Start(t.Context(), Options{Upstream: Moto, Stock: &stock})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		boxes[i] = s
	}
	if _, err := sqs.NewFromConfig(boxes[0].Config()).CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: aws.String("q")}); err != nil {
		t.Fatal(err)
	}
	if _, err := boxes[0].Backup(t.Context()); err != nil {
		t.Fatal(err)
	}
	boxes[0].Close()
	if out, err := sqs.NewFromConfig(boxes[1].Config()).ListQueues(t.Context(), &sqs.ListQueuesInput{}); err != nil || len(out.QueueUrls) > 0 {
		t.Errorf("the second sandbox has %v, %v; want no queues", out, err)
	}
	if res, err := http.Get(boxes[0].upstream.url + "/moto-api/"); err == nil {
		res.Body.Close()
		t.Error("a closed sandbox's moto still responds")
	}
}
