package containertest

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/testutil/tier"
)

// This test runs the unedited diff workflow of init, for two deployed environments. With -host-build, it needs no base images.
func TestGeneratedCheckRunsUnderAct(t *testing.T) {
	tier.Require(t, tier.Full)
	requireSlimImage(t)
	w := newWorkflows(t)
	table := func(name string) string {
		return fmt.Sprintf(`%q: {"Type": "AWS::DynamoDB::Table", "Properties": {"BillingMode": "PAY_PER_REQUEST",
			"KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}], "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]}}`, name)
	}
	const topic, queue = `"News": {"Type": "AWS::SNS::Topic"}`, `"Jobs": {"Type": "AWS::SQS::Queue"}`
	mail := func(seconds int) string {
		return fmt.Sprintf(`"Mail": {"Type": "AWS::SQS::Queue", "Properties": {"MessageRetentionPeriod": %d}}`, seconds)
	}
	for name, resources := range map[string][]string{
		"base":     {topic, mail(1209600), table("Orders")},
		"harmless": {topic, mail(1209600), table("Orders"), queue},
		"expiring": {topic, mail(60), table("Orders")},
		"deleting": {topic, mail(1209600)},
		"renaming": {topic, mail(1209600), table("Sales")},
	} {
		w.assembly(t, name, "Shop")
		w.write(t, "assemblies/"+name+"/stack0.json", `{"Resources": {`+strings.Join(resources, ",")+`}}`)
	}
	w.write(t, "app/package-lock.json", "{}")
	w.write(t, "app/cdk.json", `{"app": "node app.js"}`)
	w.write(t, "app/assembly", "base")
	w.addAccount(t, otherAccount)
	repo := newCheckout(t, filepath.Join(w.home, "app"))
	w.initializeForPushes(t, repo, "--context-key", "env", "--environments", "dev,prod="+otherAccount)
	repo.commitAll(t, "Add the app")
	w.run(t, repo, "cdkd-deploy.yml", "push", "{}")

	const advice, fork = "add the label accept-data-loss", "someone/shop"
	const broken = "missing" // the stub of the CDK finds no such assembly
	const rename = `{"resources": {"Shop.Orders": "Shop.Sales"}}`
	verdict := regexp.MustCompile(`/cdk-check *\].*Job (succeeded|failed)`)
	for i, tt := range []struct {
		name, base, head, moves, from string
		labeled, pushedAgain, fails   bool
		logs                          string
	}{
		{name: "a harmless change", base: "base", head: "harmless", logs: "Jobs"},
		{name: "a loss", base: "base", head: "expiring", fails: true, logs: "MessageRetentionPeriod"},
		{name: "a loss with the label", base: "base", head: "expiring", labeled: true, logs: "MessageRetentionPeriod"},
		{name: "a push after the label", base: "base", head: "expiring", labeled: true, pushedAgain: true, fails: true, logs: "MessageRetentionPeriod"},
		{name: "a recorded rename", base: "base", head: "renaming", moves: rename, logs: "Sales"},
		{name: "a base that cannot synthesize", base: broken, head: "harmless", fails: true, logs: "was not synthesized"},
		{name: "such a base with the label", base: broken, head: "harmless", labeled: true, logs: "was not synthesized"},
		{name: "a harmless fork", base: "base", head: "harmless", from: fork, logs: "Jobs"},
		{name: "a loss from a fork", base: "base", head: "deleting", from: fork, fails: true, logs: "Orders"},
		{name: "a fork that cannot synthesize, with the label", base: "base", head: broken, from: fork, labeled: true, logs: "Cannot download"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			for _, commit := range []struct{ assembly, moves string }{{tt.base, ""}, {tt.head, tt.moves}} {
				w.write(t, "app/assembly", commit.assembly)
				w.write(t, "app/cdkd-moves.json", `{"environments": [`+commit.moves+`]}`)
				w.write(t, "app/case", tt.name) // a commit needs a change
				repo.commitAll(t, commit.assembly)
			}
			number, from := 7+i, cmp.Or(tt.from, repository)
			// The event has no labels, as in a rerun after one was added.
			event := w.push(number, from, fmt.Sprintf("a%039d", number))
			if tt.labeled {
				w.hub.Label(repository, number, "accept-data-loss")
			}
			if tt.pushedAgain {
				event = w.push(number, from, fmt.Sprintf("b%039d", number))
			}
			log, err := w.act(t, repo, "cdkd-diff.yml", "pull_request", event)

			job := strings.Join(regexp.MustCompile(`(?m)^.*/cdk-check *\].*$`).FindAllString(log, -1), "\n")
			m := verdict.FindStringSubmatch(job)
			if m == nil || (m[1] == "failed") != tt.fails || (err != nil) != tt.fails {
				t.Fatalf("want a failed check: %t; got error %v in:\n%s", tt.fails, err, log)
			}
			if !strings.Contains(job, tt.logs) || strings.Contains(job, advice) != tt.fails {
				t.Errorf("want %q, and advice on the label: %t, in:\n%s", tt.logs, tt.fails, job)
			}
			want := 1
			if tt.from == fork {
				want = 0
			}
			if got := len(w.hub.Comments(repository, number)); got != want {
				t.Errorf("got %d comments, want %d, after:\n%s", got, want, log)
			}
		})
	}
}
