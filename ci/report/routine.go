package report

import (
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/exposure"
	"github.com/org/cdkd-action/engine/graph"
	"github.com/org/cdkd-action/engine/loss"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/internal/stackname"
)

// This file decides what is routine. Reports count routine changes and may fold them. Apart from
// long values and the properties of new resources, they fold nothing else.

// isRoutineGain reports whether the CDK gives this access to every new function or security group.
func isRoutineGain(e exposure.Effect) bool {
	switch e.Form {
	case exposure.Policy:
		return isAWSPolicy(e, "service-role/AWSLambdaBasicExecutionRole", "service-role/AWSLambdaVPCAccessExecutionRole")
	case exposure.Outbound:
		newGroup := e.Change.Action == plan.Create && e.Change.Type == "AWS::EC2::SecurityGroup"
		anywhere := e.On == "0.0.0.0/0" || e.On == "::/0"
		return newGroup && anywhere && e.Operand == exposure.AllTraffic
	}
	return assumesNewRole(e) && e.Who == "lambda.amazonaws.com"
}

func assumesNewRole(e exposure.Effect) bool {
	return e.Change.Action == plan.Create && slices.Equal(e.Actions(), []string{"sts:AssumeRole"})
}

// codePaths holds the paths at which a type names its code or image. Other assets, such as an API's
// definition, are configuration.
var codePaths = map[string][]string{
	"AWS::AppRunner::Service":     {"SourceConfiguration.ImageRepository.ImageIdentifier"},
	"AWS::Batch::JobDefinition":   {"ContainerProperties.Image"},
	"AWS::ECS::TaskDefinition":    {"ContainerDefinitions.Image"},
	"AWS::Lambda::Function":       {"Code.S3Key", "Code.ImageUri", inlineCode},
	"AWS::Lambda::LayerVersion":   {"Content.S3Key"},
	"Custom::CDKBucketDeployment": {"SourceObjectKeys"},
}

const inlineCode = "Code.ZipFile"

var contentHash = regexp.MustCompile(`[0-9a-f]{64}`)

// isNewCode reports whether an edit changes only inline code or the hash of code. Another bucket,
// repository or version tag is not routine.
func isNewCode(resourceType string, e edit) bool {
	paths := codePaths[resourceType]
	if paths == nil || !slices.Contains(paths, listIndex.ReplaceAllString(e.path, "")) {
		return false
	}
	unhashed := func(text string) string {
		return contentHash.ReplaceAllString(strings.TrimSuffix(text, " "+knownAfterDeploy), "#")
	}
	onlyHash := e.old != "" && unhashed(e.old) == unhashed(e.new)
	return onlyHash || e.path == inlineCode
}

// childPlan returns the complete plan of the nested stack that c updates, or nil.
func childPlan(p *plan.Plan, c *plan.Change) *plan.Plan {
	if c.Action != plan.Update || c.Untold {
		return nil
	}
	for _, child := range p.Children {
		if stackname.LogicalID(child.Stack) == c.LogicalID {
			return child
		}
	}
	return nil
}

const templateURL = "TemplateURL"

// repeatsChild reports whether a nested stack's plan says all that there is to say about its resource c.
func repeatsChild(p *plan.Plan, c *plan.Change) bool {
	child := childPlan(p, c)
	return child != nil && child.Changed() && len(c.Attributes) == 0 && annotation(c) == "" &&
		!slices.ContainsFunc(c.Properties, func(p plan.PropertyChange) bool { return p.Path != templateURL })
}

// revisions maps each change that makes a new revision of an immutable resource to the change that
// removes the previous one. A replacement maps to itself.
type revisions map[*plan.Change]*plan.Change

// revisionID matches a logical ID to which the CDK appended a hash of the content.
var revisionID = regexp.MustCompile(`^(.+)[0-9a-f]{32}$`)

func revisionsOf(p *plan.Plan) revisions {
	var candidates []*plan.Change
	construct := func(c *plan.Change) string { return c.Type + " " + revisionID.ReplaceAllString(c.LogicalID, "$1") }
	created := map[string]*plan.Change{}
	for _, c := range p.Changes {
		if !plan.IsRevision(c.Type) || c.Refused != "" {
			continue
		}
		candidates = append(candidates, c)
		if c.Action == plan.Create {
			created[construct(c)] = c
		}
	}
	all, destructive := revisions{}, loss.Destructive(&plan.Plan{Changes: candidates}, loss.ForAlert)
	for _, c := range candidates {
		switch _, harms := destructive[c]; {
		case harms:
		case c.Action == plan.Replace, c.Action == plan.MayReplace:
			all[c] = c
		case c.Action == plan.Delete && created[construct(c)] != nil:
			all[created[construct(c)]] = c
		}
	}
	return all
}

// followsRevision reports whether a property only moves from a revision to its successor.
func (in *scope) followsRevision(p plan.PropertyChange) bool {
	if len(in.revisions) == 0 {
		return false
	}
	if p.Propagated {
		causes := in.causes(p)
		return causes != nil && !slices.ContainsFunc(causes, func(c *plan.Change) bool { return in.revisions[c] == nil })
	}
	ids := graph.Mentioned(p.New)
	if len(ids) != 1 || in.revisions[in.changes[ids[0]]] == nil {
		return false
	}
	id, previous := ids[0], in.revisions[in.changes[ids[0]]]
	version := previous.PhysicalID[strings.LastIndexByte(previous.PhysicalID, ':')+1:]
	before := strings.NewReplacer("${"+id+"}", previous.PhysicalID, "${"+id+".Version}", version)
	if in.plan.FromTemplates {
		before = strings.NewReplacer(id, previous.LogicalID)
	}
	return before.Replace(plan.Readable(p.New)) == plan.Readable(p.Old)
}
