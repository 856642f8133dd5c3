package scripts

import (
	"context"
	"net/http/httptest"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/internal/sandbox"
)

// organization ID... adds accounts, each a sandbox with a default state bucket. They share one
// endpoint, and requests are routed by role session.
func organization(ts *testscript.TestScript, _ bool, accounts []string) {
	org := &sandbox.Organization{Caller: awsOf(ts)}
	for _, id := range accounts {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		aws, err := sandbox.Start(ctx, sandbox.Options{AccountID: id})
		cancel()
		ts.Check(err)
		ts.Defer(func() { aws.Close() })
		aws.S3.AddBucket("cdkd-state-"+id, "us-east-1", "")
		org.Accounts = append(org.Accounts, aws)
	}
	front := httptest.NewServer(org)
	ts.Defer(front.Close)
	ts.Setenv("AWS_ENDPOINT_URL", front.URL)
	ts.Setenv("CDKD_STATE_BUCKET", "")
}

// cloudformation-has DIR gives CloudFormation the templates of an assembly's stacks, without resources.
func cloudFormationHas(ts *testscript.TestScript, _ bool, args []string) {
	app, err := assembly.ReadAsWritten(ts.MkAbs(args[0]))
	ts.Check(err)
	awsOf(ts).CloudFormation.Declare(app.Stacks...)
}
