package app

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	cfntypes "github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/aws/asset"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/cfnstack"
	"github.com/org/cdkd-action/internal/routine"
	"github.com/org/cdkd-action/internal/stackname"
)

// CheckTypes rejects resource types that no provider can manage.
func (s *Stacks) CheckTypes(ctx context.Context, options provider.RouterOptions) error {
	if err := s.CheckViaCloudControl(options.ViaCloudControl); err != nil {
		return err
	}
	return s.EachAccount(func(a *AccountStacks) error { return a.checkTypes(ctx, options) })
}

// ReadRegistry reads the stacks' resource types from the CloudFormation registry and keeps them, so
// that every command chooses the same providers. The returned router can choose providers but not
// call them.
func (a *AccountStacks) ReadRegistry(ctx context.Context, options provider.RouterOptions) *provider.Router {
	router := provider.NewRouter(options, nil, nil, map[string]provider.Provider{stackname.NestedType: restype.NestedPlaceholder{}}, a.Env.Types())
	router.CloudFormation = &cfnstack.Provider{}
	a.described = a.DescribeTypes(ctx, router)
	return router
}

func (a *AccountStacks) checkTypes(ctx context.Context, options provider.RouterOptions) error {
	var faults []error
	router := a.ReadRegistry(ctx, options)
	// Do not enforce NoCloudFormation here. It forbids the CloudFormation provider only for new
	// resources, and only the plan knows which resources are new.
	router.NoCloudFormation = false
	for _, t := range a.Targets {
		router.Described = a.described[t.Region]
		for where, r := range t.Declared() {
			if r.Condition != "" {
				// Skip a conditional resource, which may never be created. The plan evaluates the
				// condition and checks the type then.
				continue
			}
			want := provider.Want{LogicalID: where + r.LogicalID, Type: r.Type}
			// If the registry is unreadable, only the plan knows whether the resource already uses
			// Cloud Control.
			if where == "" && router.Described[r.Type] != (provider.Description{}) {
				want.ViaCloudControl = t.ViaCloudControl(options, r.LogicalID, r.Type)
			}
			if _, err := router.Route(want); err != nil {
				faults = append(faults, fmt.Errorf("stack %s: %w", t.Name, err))
			}
		}
	}
	if faults != nil {
		return &provider.PreflightError{Faults: faults}
	}
	return nil
}

// Described returns the types that ReadRegistry read, by region.
func (a *AccountStacks) Described() map[string]map[string]provider.Description { return a.described }

// DescribeTypes calls DescribeType for each of the stacks' resource types whose route depends on
// the registry. It returns the results by region and type.
func (a *AccountStacks) DescribeTypes(ctx context.Context, router *provider.Router) map[string]map[string]provider.Description {
	described := map[string]map[string]provider.Description{}
	asked := map[[2]string]bool{}
	var mu sync.Mutex
	var wg routine.Group
	ctx, cancel := a.Env.Config.Window.Interruptible(ctx)
	defer cancel()
	for _, t := range withNested(a.Targets) {
		for _, r := range t.Template.Resources {
			key := [2]string{t.Region, r.Type}
			if asked[key] || !router.NeedsRegistry(t.Want(router.RouterOptions, r)) {
				continue
			}
			asked[key] = true
			wg.Go(func() {
				d := describeType(ctx, a.Env, t.Region, r.Type)
				mu.Lock()
				defer mu.Unlock()
				if described[t.Region] == nil {
					described[t.Region] = map[string]provider.Description{}
				}
				described[t.Region][r.Type] = d
			})
		}
	}
	wg.Wait()
	return described
}

// AddStoredTypes adds to router the types whose deployed properties only the registry knows. The
// template may no longer have such a property, and its removal may replace the resource.
func AddStoredTypes(ctx context.Context, env *run.Env, router *provider.Router, record *state.Record) {
	for _, id := range record.LogicalIDs() {
		row := record.Row(id)
		_, asked := router.Described[row.ResourceType]
		if asked || row.ProvisionedBy != state.ByCloudControl || router.Driver(row.ResourceType) == nil {
			continue
		}
		if router.NeedsRegistry(provider.Want{Type: row.ResourceType, Properties: row.Properties}) {
			// Other stacks share the map.
			described := map[string]provider.Description{row.ResourceType: describeType(ctx, env, record.Region, row.ResourceType)}
			maps.Copy(described, router.Described)
			router.Described = described
		}
	}
}

// describeType reads a type's schema from the CloudFormation registry. If the schema of an AWS::
// type cannot be read, describeType only warns. The deploy then tries the type anyway, and assumes
// that all its properties update in place.
func describeType(ctx context.Context, env *run.Env, region, typ string) (d provider.Description) {
	client := provider.Client(env.Session(region), cloudformation.NewFromConfig)
	out, err := client.DescribeType(ctx, &cloudformation.DescribeTypeInput{Type: cfntypes.RegistryTypeResource, TypeName: &typ})
	firstParty := strings.HasPrefix(typ, "AWS::")
	switch {
	case errors.As(err, new(*cfntypes.TypeNotFoundException)):
		d.Refuse = fmt.Sprintf("the type does not exist in %s; check its spelling", region)
		if !firstParty {
			d.Refuse = fmt.Sprintf("it is not an AWS type and is not registered in %s; activate the extension in that region", region)
		}
		return d
	case err == nil && out.ProvisioningType == cfntypes.ProvisioningTypeNonProvisionable:
		d.Refuse, d.CloudFormationOnly = "Cloud Control cannot manage it", true
		fallthrough
	case err == nil:
		d.Schema, err = schema.Parse(typ, []byte(aws.ToString(out.Schema)), true)
	}
	switch _, embedded := schema.Lookup(typ); {
	case err == nil:
	case catalog.Of(typ).MayLackHandlers:
		env.Observe(run.Event{Kind: run.Warning, Region: region, Text: fmt.Sprintf(
			"could not check whether Cloud Control supports %s (cloudformation:DescribeType), so it is assumed to: %v", typ, err)})
	case embedded:
		env.Observe(run.Event{Kind: run.Warning, Region: region, Text: fmt.Sprintf(
			"could not read the current schema of %s, so this release's copy applies; allow cloudformation:DescribeType: %v", typ, err)})
	case firstParty:
		env.Observe(run.Event{Kind: run.Warning, Omission: true, Region: region, Text: fmt.Sprintf(
			"type %s is newer than this release and its schema cannot be read (cloudformation:DescribeType), so replacements cannot be predicted: %v", typ, err)})
	default:
		d.Refuse = fmt.Sprintf("it is not an AWS type, and its registration cannot be read (cloudformation:DescribeType); check that the role allows that action, then try again: %v", err)
	}
	return d
}

// CheckAssets rejects assets whose source is missing from the assembly.
func (s *Stacks) CheckAssets() error {
	var faults []error
	checked := map[*assembly.AssetManifest]bool{}
	for _, t := range s.targets {
		if t.Assets != nil && !checked[t.Assets] {
			checked[t.Assets] = true
			faults = append(faults, asset.Check(t.Assets, t.Name)...)
		}
	}
	if faults == nil {
		return nil
	}
	return &asset.SourcesError{Faults: faults}
}

// CheckTemplates validates all templates and parameter values without calling AWS.
func (s *Stacks) CheckTemplates(ctx context.Context) error {
	var faults []error
	for _, t := range s.targets {
		faults = append(faults, t.TemplateErrors(ctx)...)
		if err := t.Template.CheckParameters(t.Parameters, t.ReachesNoEcho); err != nil {
			faults = append(faults, fmt.Errorf("stack %s: %w", t.Name, err))
		}
	}
	return run.Join(faults)
}

// TemplateErrors validates the templates of a stack and its nested stacks without
// calling AWS.
func (t *Target) TemplateErrors(ctx context.Context) (faults []error) {
	for _, stack := range t.tree() {
		name := stack.Name
		if stack.Parent != nil {
			name = "" // unknown, because it depends on the stack's state
		}
		scope, err := stack.Template.Offline(ctx, name, t.Region, t.Account)
		if err == nil && scope != nil {
			_, _, err = Order(scope, false)
		}
		if err != nil {
			faults = append(faults, fmt.Errorf("stack %s: %w", stack.Name, err))
		}
	}
	return faults
}
