package cli

import (
	"testing"

	"github.com/org/cdkd-action/internal/environments"
)

// forgetOwner leaves a stack, as NAME/REGION, as if only a terminal had deployed it.
func (w *selectionWorld) forgetOwner(stack string) { delete(w.objects, "cdkd/"+stack+"/deployed.json") }

func TestOnlyTheLikelyOwnerRepairsAStackWithoutOne(t *testing.T) {
	const dev, web = "Api-dev/us-east-1", "Web/us-east-1"
	w := newSelectionWorld(t)
	for name, tt := range map[string]struct {
		deployed, declared string
		unrecorded         []string
		owner              string // of Api, or "" if only a terminal reaches it
	}{
		"renamed":                              {deployed: "dev=Web prod=Api", declared: "dev=Web live=Api", owner: "live"},
		"renamed, and dev has a name":          {deployed: sharedRegion, declared: "dev=Api~Api-dev live=Api", unrecorded: []string{dev}, owner: "live"},
		"renamed with its context":             {deployed: "prod=Api", declared: "dev=Web live:prod=Api", owner: "live"},
		"renamed beside a new environment":     {deployed: "prod=Api", declared: "dev=Web live=Api"},
		"removed":                              {deployed: "dev=Web prod=Api", declared: "dev=Web"},
		"removed, and dev has a name":          {deployed: sharedRegion, declared: "dev=Api~Api-dev", unrecorded: []string{dev}},
		"unrecorded, and dev has a record":     {deployed: "dev=Web prod=Api", unrecorded: []string{prodsApi}, owner: "prod"},
		"unrecorded, and dev has a name":       {deployed: "dev=Api~Api-dev prod=Api,ProdDb", unrecorded: []string{prodsApi, dev, "ProdDb/us-east-1"}, owner: "prod"},
		"unrecorded, and dev marks its names":  {deployed: "dev=Web~Web-dev prod=Api,Db", unrecorded: []string{prodsApi}, owner: "prod"},
		"unrecorded, and both have records":    {deployed: "dev=Web prod=Api,Db", unrecorded: []string{prodsApi}},
		"unrecorded, and neither has a record": {deployed: "dev=Web prod=Api", unrecorded: []string{prodsApi, web}},
	} {
		t.Log(name)
		clear(w.objects)
		w.deploy(tt.deployed)
		if tt.declared != "" {
			w.declare(tt.declared)
		}
		for _, stack := range tt.unrecorded {
			w.forgetOwner(stack)
		}
		w.remove("cdk.out", "source")
		w.lock(prodsApi)
		declared, err := readEnvironments(w.dir + "/" + environments.File)
		w.must(err)
		for _, e := range declared {
			for _, command := range []string{"force-unlock", "rollback"} {
				job := w.manual("dev", command, "Api").and("allowed-stacks", e.Name+"/**")
				switch {
				case e.Name != tt.owner:
					w.wantRefused(job, "in a terminal.*cdkd-action "+command+" Api --stack-region us-east-1")
				case command == "force-unlock":
					w.wantWritten(job, prodsApi)
				}
			}
			if tt.owner != "" {
				listed := map[bool]string{true: `\nApi `, false: `!\nApi `}[e.Name == tt.owner]
				w.want(true, w.manual("dev", "state list", "").and("allowed-stacks", e.Name+"/**"), listed)
			}
		}
		w.wantWritten(inTerminal("force-unlock", "Api stack-region=us-east-1"), prodsApi)
	}
}

func TestRenamedEnvironmentRepairsTheStacksThatItsFirstDeployDidNotReach(t *testing.T) {
	w := newSelectionWorld(t)
	w.deploy(sharedRegion)
	w.deploy("dev=Api~Api-dev live=Api")
	const portal = "DevPortal/us-east-1"
	w.lock(portal)
	job := w.manual("dev", "force-unlock", "DevPortal")
	w.wantRefused(job, "may belong to the environment live")
	w.wantWritten(job.and("allowed-stacks", "live/**"), portal)
}

func TestRenamedEnvironmentsStackIsNotOfferedForDestruction(t *testing.T) {
	w := newSelectionWorld(t)
	w.deploy(sharedRegion)
	w.declare("dev=Web~Api-dev live=Api")
	w.want(false, inTerminal("state destroy", "dev/Api"), "may belong to the environment live", "!state destroy Api")
}
