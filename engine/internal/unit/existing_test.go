package unit

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/aws/probe"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/awssdk"
	"github.com/org/cdkd-action/internal/testutil/collision"
)

const existingFile = "testdata/existing.txt"

// The answers in this table decide what a deploy adopts, what a rollback deletes and what a
// policy allows. A change to the entry of an existing type changes all of those.
func TestHowEveryTypeTreatsExistingResources(t *testing.T) {
	router := provider.NewRouter(provider.RouterOptions{}, nil, nil, nil, awssdk.Resources())
	var entries []string
	for _, res := range awssdk.Resources() {
		lines := slices.Concat([]string{fmt.Sprint(res.Type, " ", collision.Of(res.Type))}, answersOf(router, res.Type), lookupsOf(t, router, res.Type))
		entries = append(entries, strings.Join(lines, "\n\t")+"\n")
	}
	slices.Sort(entries)
	got := strings.Join(entries, "")
	if *update {
		err := os.WriteFile(existingFile, []byte(got), 0o644)
		if err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(existingFile)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("%s differs (-want +got). If the change is intended, rewrite it with -update:\n%s", existingFile, diff)
	}
}

// A create that can succeed on an existing resource needs the facts with which the engine tells that
// resource from its own.
func TestEveryTypeDeclaresWhatItsCreateDoesIfTheNameIsTaken(t *testing.T) {
	unguarded := map[string]string{
		"AWS::ApiGateway::Account":    "the setting is shared by every stack in a region, and is never deleted",
		"AWS::AppSync::GraphQLSchema": "the schema is deleted only with its API",
	}
	for _, res := range awssdk.Resources() {
		driver, entry := provider.Drive(res, nil), catalog.Of(res.Type)
		repeats := driver.IsAttachment() || entry.Identical.Host.Type != ""
		allowed := []collision.Kind{collision.Fails, collision.Duplicates}
		switch {
		case entry.Slot.Defined(), unguarded[res.Type] != "":
			allowed = []collision.Kind{collision.Overwrites}
		case repeats:
			allowed = []collision.Kind{collision.Repeats}
		case driver.Adopts():
			allowed = []collision.Kind{collision.Adopts}
		case res.Lookup != nil, entry.Keys != nil:
			allowed = []collision.Kind{collision.Fails}
		}
		kind := collision.Of(res.Type)
		if !slices.Contains(allowed, kind) || driver.Adopts() != (kind == collision.Adopts) {
			t.Errorf("%s: package collision lists it as %q, but its Adopts, PutOn, Lookup and catalog entry allow only %q", res.Type, kind, allowed)
		}
		if driver.FoundByName() != (res.Lookup != nil) {
			t.Errorf("%s: a type has a Lookup if, and only if, it adopts or sets LookupProves", res.Type)
		}
	}
}

// answersOf returns a line with the questions to which the type's answer is yes, if there are any.
func answersOf(router *provider.Router, typ string) []string {
	driver := router.Driver(typ)
	res := driver.Resource()
	var yes []string
	for question, answer := range map[string]bool{
		"adopts":              driver.Adopts(),
		"attachment":          driver.IsAttachment(),
		"batches":             driver.LooksUpInBatches(),
		"candidates":          driver.ListsCandidates(),
		"finds":               driver.CanFind(),
		"finds-tagged":        driver.CanFindTagged(),
		"found-by-name":       driver.FoundByName(),
		"found-by-properties": restype.FoundByProperties(driver),
		"idempotent":          res.Idempotent,
		"latest":              driver.ReturnsLatest(),
		"lookup-proves":       res.LookupProves,
		"marked":              driver.Marked(&provider.Request{OwnerTag: "tag"}) != "",
		"read-by-plans":       isReadByPlans(res),
		"upsert":              staterow.IsUpsert(router, &state.Resource{ResourceType: typ}),
	} {
		if answer {
			yes = append(yes, question)
		}
	}
	if yes == nil {
		return nil
	}
	slices.Sort(yes)
	return []string{strings.Join(yes, " ")}
}

// lookupsOf returns a line for each way of looking the type up, with the first request that it sends.
func lookupsOf(t *testing.T, router *provider.Router, typ string) (lines []string) {
	ctx, driver, client := t.Context(), router.Driver(typ), &denyingClient{}
	key, _ := probe.KeyOf(router, typ, state.BySDK, nil)
	properties := value.NewObject()
	for _, name := range key.Scope {
		// These properties turn off the lookup of an event source mapping.
		if !slices.Contains([]string{"Topics", "Queues", "DocumentDBEventSourceConfig"}, name) {
			properties.Set(name, "scope")
		}
	}
	if outer, inner, nested := strings.Cut(key.Property, "."); nested {
		properties.Set(outer, value.NewObject(inner, nameInProperty))
	} else if outer != "" {
		properties.Set(outer, nameInProperty)
	}
	config := aws.Config{Region: "us-east-1", Credentials: aws.AnonymousCredentials{}, HTTPClient: client, RetryMaxAttempts: 1}
	req := &provider.Request{
		Session: provider.NewSession(config, nil), Stack: provider.Stack{Name: "Shop", Region: "us-east-1", AccountID: "123456789012", Partition: "aws"},
		LogicalID: "Res", Type: typ, Name: nameInRequest, Properties: properties, OwnerTag: "tag",
	}
	// Every lookup fails, so only the requests matter.
	note := func(lookup string) {
		if client.first != "" {
			lines = append(lines, lookup+": "+client.first)
		}
		client.first = ""
	}
	_, _ = driver.Lookup(ctx, req)
	note("lookup")
	if size := driver.Resource().Batch; size > 1 {
		_, _ = driver.Lookups(ctx, []*provider.Request{req, req})
		note(fmt.Sprint("batch of ", size))
	}
	_, _ = driver.Holder(ctx, req)
	note("holder")
	if driver.Resource().LookupProves {
		_, _ = driver.Find(ctx, req)
		note("find")
	}
	if key.Property == "" {
		return lines
	}
	_, _ = key.Holder(ctx, driver, *req)
	note("key lookup")
	actions, _ := probe.Actions(router, typ, state.BySDK, properties)
	slices.Sort(actions)
	return append(lines, fmt.Sprintf("key: %s name=%t adopts=%t %v", key.Property, key.IsName, key.Adopts, slices.Compact(actions)))
}

// A request has its name in two places. The table shows which one each lookup sends.
const (
	nameInRequest  = "request-name"
	nameInProperty = "property-name"
)

// A denyingClient denies every request without sending it, and describes the first one.
type denyingClient struct{ first string }

func (c *denyingClient) Do(r *http.Request) (*http.Response, error) {
	var body []byte
	var err error
	if r.Body != nil {
		body, err = io.ReadAll(r.Body)
	}
	words := []string{awsmiddleware.GetOperationName(r.Context())}
	for _, name := range []string{nameInRequest, nameInProperty} {
		if strings.Contains(r.URL.String()+string(body), name) {
			words = append(words, name)
		}
	}
	if c.first == "" {
		c.first = strings.Join(words, " ")
	}
	return &http.Response{StatusCode: http.StatusForbidden, Header: http.Header{}, Body: http.NoBody, Request: r}, err
}
