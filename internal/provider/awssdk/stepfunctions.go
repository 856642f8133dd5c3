package awssdk

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sfn"
	"github.com/aws/aws-sdk-go-v2/service/sfn/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

func sfnClient(s *provider.Session) *sfn.Client { return provider.Client(s, sfn.NewFromConfig) }

func stepFunctionsResources() []provider.Resource { return []provider.Resource{stateMachine()} }

// definitionProperties lists the three forms of a definition, and its substitutions.
var definitionProperties = []string{"Definition", "DefinitionString", "DefinitionS3Location", "DefinitionSubstitutions"}

var (
	createMachineInput = provider.Bind[sfn.CreateStateMachineInput](
		provider.Rename{"StateMachineName": "Name", "StateMachineType": "Type"}, provider.Skip("Definition"))
	updateMachineInput = provider.Bind[sfn.UpdateStateMachineInput](
		provider.Sparse("RoleArn"),
		provider.ID("StateMachineArn"), provider.Skip("Definition"),
		defaults("AWS::StepFunctions::StateMachine"))
)

// A state machine is identified by its ARN. If one with the same name and definition already
// exists, CreateStateMachine returns it instead of failing.
func stateMachine() provider.Resource {
	return provider.Resource{
		Type:    "AWS::StepFunctions::StateMachine",
		Name:    "StateMachineName",
		Inputs:  []provider.Input{createMachineInput},
		Updates: []provider.Input{updateMachineInput},
		Handled: definitionProperties,
		Tags: provider.Tags{
			Property: "Tags", AtCreate: true,
			Add: tagMachine,
			Remove: func(ctx context.Context, r *provider.Request, keys []string) error {
				_, err := sfnClient(r.Session).UntagResource(ctx, &sfn.UntagResourceInput{ResourceArn: &r.PhysicalID, TagKeys: keys})
				return err
			},
		},
		Adopts: true,
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			in, err := createMachineInput.Input(r)
			if err != nil {
				return provider.Created{}, err
			}
			if in.Definition, err = definition(ctx, r); err != nil {
				return provider.Created{}, err
			}
			out, err := sfnClient(r.Session).CreateStateMachine(ctx, in)
			if provider.HasCode(err, "StateMachineAlreadyExists") {
				return reuseStateMachine(ctx, r, err)
			}
			if err != nil {
				return provider.Created{}, err
			}
			// The API reports no revision before the first update; CloudFormation reports INITIAL.
			return provider.Created{PhysicalID: *out.StateMachineArn, Attributes: value.NewObject("StateMachineRevisionId", "INITIAL")}, nil
		},
		Update: updateMachine,
		Delete: deleteMachine,
		Gone:   []string{"StateMachineDoesNotExist"},
		Lookup: provider.OneByOne(lookupMachine),
		Known: func(r *provider.Request) *value.Object {
			id := r.PhysicalID
			if id == "" {
				id = arn(r, "states", "stateMachine:"+r.Name)
			}
			return value.NewObject("Arn", id, "Name", lastSegment(id, ":"))
		},
	}
}

func tagMachine(ctx context.Context, r *provider.Request, tags map[string]string) error {
	in := &sfn.TagResourceInput{ResourceArn: &r.PhysicalID}
	for k, v := range tags {
		in.Tags = append(in.Tags, types.Tag{Key: aws.String(k), Value: aws.String(v)})
	}
	_, err := sfnClient(r.Session).TagResource(ctx, in)
	return err
}

func updateMachine(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
	in, err := updateMachineInput.Input(r)
	if err != nil {
		return provider.Updated{}, err
	}
	// AWS rejects an encryption configuration without a definition.
	if d.Changed(definitionProperties...) || in.EncryptionConfiguration != nil {
		if in.Definition, err = definition(ctx, r); err != nil {
			return provider.Updated{}, err
		}
	}
	out, err := sfnClient(r.Session).UpdateStateMachine(ctx, in)
	if err != nil || out.RevisionId == nil {
		return provider.Updated{}, err
	}
	return provider.Updated{Attributes: value.NewObject("StateMachineRevisionId", *out.RevisionId)}, nil
}

func lookupMachine(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
	id := arn(r, "states", "stateMachine:"+r.Name)
	out, err := sfnClient(r.Session).DescribeStateMachine(ctx, &sfn.DescribeStateMachineInput{StateMachineArn: &id})
	if provider.HasCode(err, "StateMachineDoesNotExist") || (err == nil && out.Status == types.StateMachineStatusDeleting) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	h := &provider.Holder{PhysicalID: id, Created: aws.ToTime(out.CreationDate)}
	tags, err := sfnClient(r.Session).ListTagsForResource(ctx, &sfn.ListTagsForResourceInput{ResourceArn: &id})
	if err != nil {
		return withTags(h, nil, err)
	}
	return withTags(h, tagMap(tags.Tags, func(t types.Tag) (k, v *string) { return t.Key, t.Value }), nil)
}

// reuseStateMachine handles StateMachineAlreadyExists. If the state machine has an ownership tag
// and belongs to the stack, for example because an interrupted run created it, reuseStateMachine
// applies the desired properties.
func reuseStateMachine(ctx context.Context, r *provider.Request, refusal error) (provider.Created, error) {
	named := *r
	named.Name = text(r.Properties, "StateMachineName")
	h, err := lookupMachine(ctx, &named)
	if err != nil || !mayReconfigure(ctx, r, h) {
		return provider.Created{}, refusal
	}
	return reconfigure(ctx, r, stateMachine(), h.PhysicalID)
}
