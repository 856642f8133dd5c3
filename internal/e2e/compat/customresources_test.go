package compat

import (
	"fmt"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/internal/testutil/crossregion"
)

// State has a mask in place of the token, so only the stored hash shows whether it has changed.
func TestUnchangedNoEchoValueIsNotResentToAHandlerAfterUpgrade(t *testing.T) {
	const deploy = "deploy --app token --parameters Token="
	scenario{name: "event-hash", marker: `"cdkd-action:eventHashed"`, write: func(a *account) {
		a.installHandler()
		a.wantExit(0, deploy+"the-first-token")
	}}.forEachBucket(t, func(a *account) {
		h := a.installHandler()
		a.wantExit(0, deploy+"the-first-token")
		h.wantEvents()
		a.wantExit(0, deploy+"the-second-token")
		h.wantEvents("Update Register the-second-token")
	})
}

// The deployment's Delete would empty a bucket that is older than the stack.
func TestDeploymentOfAnEarlierFailedDeploySparesOlderObjects(t *testing.T) {
	prepare := func(a *account) *handler {
		a.S3.AddBucket("site", region, "")
		a.S3.PutObject("site", "photo", []byte("data"))
		return a.installHandler()
	}
	tentative := scenario{name: "tentative", marker: `"cdkd-action:tentative"`, write: func(a *account) {
		prepare(a)
		a.wantExit(1, "deploy --app site --no-rollback --parameters Value=REJECT")
	}}
	t.Run("removed at once", func(t *testing.T) {
		tentative.forEachBucket(t, func(a *account) {
			h := prepare(a)
			a.wantExit(0, "deploy --app queue")
			h.wantEvents()
		})
	})
	t.Run("removed after a successful deploy", func(t *testing.T) {
		tentative.forEachBucket(t, func(a *account) {
			h := prepare(a)
			a.wantExit(0, "deploy --app site --parameters Value=added")
			a.wantExit(0, "deploy --app queue")
			h.wantEvents("Delete Files")
		})
	})
}

// The deployment has left the app. Only the objects from before then are the app's.
func TestDestinationThatAnEarlierReleasePrunedIsStillTheApps(t *testing.T) {
	prepare := func(a *account) {
		a.consent = false
		a.S3.AddBucket("site", region, "")
		a.editFile("site/App.json", `"RetainOnDelete": false, "Prune": false`, `"Prune": true`)
		a.installHandler()
	}
	forBuckets(t, "pruned", `"departed": true`, func(a *account) {
		prepare(a)
		a.wantExit(0, "deploy --app site")
		a.wantExit(0, "deploy --app queue")
	}, func(a *account) {
		prepare(a)
		a.S3.PutObject("site", "index.html", []byte("data"))
		const deploy = "deploy --app site --override-file delete.json" // the file allows only the queue's deletion
		a.wantOutput(1, deploy, "the app did not upload")

		const key = "cdkd/App/" + region + "/retained.json"
		list, _ := a.S3.Object(bucket, key)
		a.S3.PutObject(bucket, key, unixMillis.ReplaceAll(list.Body, fmt.Appendf(nil, `": %d`, time.Now().UnixMilli())))
		a.wantExit(0, deploy)
	})
}

// The stack Web, in another region, still has the name of the replaced queue.
func TestResourceThatAnEarlierReleaseKeptForAnotherRegionStays(t *testing.T) {
	const replaced = " --all --app regions --parameters App:Name=new"
	const export = "/cdk/exports/Web/Queue"
	scenario{name: "kept-for-import", marker: `"keptForImports"`, write: func(a *account) {
		crossregion.Install(a.t, a.Sandbox)
		a.wantExit(0, "deploy --all --app regions")
		a.wantExit(0, "deploy"+replaced)
	}}.forEachBucket(t, func(a *account) {
		a.consent = false
		crossregion.Install(a.t, a.Sandbox)
		client := ssm.NewFromConfig(a.Config(), func(o *ssm.Options) { o.Region = crossregion.ConsumerRegion })
		_, err := client.PutParameter(a.t.Context(), &ssm.PutParameterInput{Name: new(export), Type: "String", Value: new(queueARN + "old")})
		check(a.t, err)

		a.wantExit(0, "diff --fail-on destructive"+replaced)
		a.wantExit(0, "deploy"+replaced)
		a.wantResources(export+"="+queueARN+"old", "new", "old")
	})
}
