package lifecycle_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
)

func TestEveryRenamedStackIsFoundBesideAnUnrelatedOne(t *testing.T) {
	t.Parallel()
	queue := func(id string) string { return `"` + id + `": {"Type": "AWS::SQS::Queue"}` }
	s := enginetest.StartStack(t, "{}")
	enginetest.WriteApp(t, s.Dir, map[string]string{"Ci": queue("Builds"), "Prod-Api": queue("Calls"), "Prod-Data": queue("Jobs")})
	enginetest.Must(s.Process().Engine.Deploy(t.Context(), enginetest.DeployAll(t, s.Dir)))

	enginetest.WriteApp(t, s.Dir, map[string]string{"Live-Api": queue("Calls"), "Live-Data": queue("Jobs")})
	options := engine.DiffOptions{Selection: enginetest.DeployAll(t, s.Dir).Selection, FindRenames: true}
	got := map[string]string{}
	for _, st := range enginetest.Must(s.Process().Engine.Diff(t.Context(), options)).Stacks {
		got[st.Name] = st.PossibleRename.From
	}
	if diff := cmp.Diff(map[string]string{"Live-Api": "Prod-Api", "Live-Data": "Prod-Data"}, got); diff != "" {
		t.Errorf("former names:\n%s", diff)
	}
}
