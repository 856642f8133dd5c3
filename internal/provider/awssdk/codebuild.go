package awssdk

import (
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/codebuild"
	"github.com/aws/aws-sdk-go-v2/service/codebuild/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
)

func codeBuildClient(s *provider.Session) *codebuild.Client {
	return provider.Client(s, codebuild.NewFromConfig)
}

func codeBuildOnce(s *provider.Session) *codebuild.Client {
	return provider.OnceClient(s, codebuild.NewFromConfig)
}

func codeBuildResources() []provider.Resource { return []provider.Resource{buildProject()} }

var (
	createProjectInput = provider.Bind[codebuild.CreateProjectInput]()
	updateProjectInput = provider.Bind[codebuild.UpdateProjectInput](
		provider.Sparse("Name", "Tags"),
		provider.Together("Source", "Artifacts"),
		defaults("AWS::CodeBuild::Project"))
	createWebhookInput = provider.Bind[codebuild.CreateWebhookInput](provider.Only("Triggers"), provider.Rename{"Triggers": "."}, provider.Skip("Triggers.Webhook"), provider.ID("ProjectName"))
	updateWebhookInput = provider.Bind[codebuild.UpdateWebhookInput](provider.Only("Triggers"), provider.Rename{"Triggers": "."}, provider.Skip("Triggers.Webhook"), provider.ID("ProjectName"),
		defaults("AWS::CodeBuild::Project"))
)

// A project is identified by its name. Its tags are set by the create and update calls.
func buildProject() provider.Resource {
	return provider.Resource{
		Type:    "AWS::CodeBuild::Project",
		Name:    "Name",
		Inputs:  []provider.Input{createProjectInput, createWebhookInput},
		Updates: []provider.Input{updateProjectInput},
		Handled: []string{"Triggers.Webhook"},
		Tags:    provider.Tags{Property: "Tags", AtCreate: true},
		SDKOnly: "Cloud Control does not manage it",
		Satellites: []provider.Satellite{
			{Properties: []string{"Triggers"}, Input: createWebhookInput, Put: putWebhook},
			{Properties: []string{"Visibility", "ResourceAccessRole"}, Put: func(ctx context.Context, r *provider.Request) error {
				visibility := types.ProjectVisibilityType(text(r.Properties, "Visibility"))
				if visibility == "" {
					visibility = types.ProjectVisibilityTypePrivate
				}
				_, err := codeBuildClient(r.Session).UpdateProjectVisibility(ctx, &codebuild.UpdateProjectVisibilityInput{
					ProjectArn: aws.String(arn(r, "codebuild", "project/"+r.PhysicalID)), ProjectVisibility: visibility,
					ResourceAccessRole: optional(text(r.Properties, "ResourceAccessRole")),
				})
				return err
			}},
		},
		Create: createBy(codeBuildOnce, (*codebuild.Client).CreateProject, createProjectInput, func(o *codebuild.CreateProjectOutput) *string { return o.Project.Name }),
		Update: updateProject,
		Delete: provider.Call(codeBuildClient, (*codebuild.Client).DeleteProject, byID[codebuild.DeleteProjectInput]("Name")),
		Gone:   []string{"ResourceNotFoundException"},
		Lookup: provider.OneByOne(func(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
			p, err := describeProject(ctx, r, text(r.Properties, "Name"))
			if err == provider.ErrNotFound {
				return nil, nil
			} else if err != nil {
				return nil, err
			}
			return &provider.Holder{PhysicalID: *p.Name, Created: aws.ToTime(p.Created), Tags: projectTags(p)}, nil
		}),
		LookupProves: true,
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			p, err := describeProject(ctx, r, r.PhysicalID)
			if err != nil {
				return nil, err
			}
			shape, _ := schema.Lookup(r.Type)
			props := provider.Unbind(p, shape, provider.Rename{"Triggers": "Webhook", "Visibility": "ProjectVisibility"})
			if p.Webhook != nil {
				props.Object("Triggers").Set("Webhook", true)
			}
			return props, nil
		},
		Known: func(r *provider.Request) *value.Object {
			name := r.PhysicalID
			if name == "" {
				name = r.Name
			}
			return value.NewObject("Arn", arn(r, "codebuild", "project/"+name))
		},
	}
}

func describeProject(ctx context.Context, r *provider.Request, name string) (*types.Project, error) {
	out, err := codeBuildClient(r.Session).BatchGetProjects(ctx, &codebuild.BatchGetProjectsInput{Names: []string{name}})
	if err != nil {
		return nil, err
	}
	return singleResult(out.Projects, nil, nil)
}

func projectTags(p *types.Project) map[string]string {
	return tagMap(p.Tags, func(t types.Tag) (k, v *string) { return t.Key, t.Value })
}

func updateProject(ctx context.Context, r *provider.Request, _ provider.Diff) (provider.Updated, error) {
	in, err := updateProjectInput.Input(r)
	if err != nil {
		return provider.Updated{}, err
	}
	send := func(system map[string]string) error {
		in.Tags = slices.DeleteFunc(in.Tags, func(t types.Tag) bool { return system[aws.ToString(t.Key)] != "" })
		in.Tags = append(in.Tags, tagSlice(system, func(k, v *string) types.Tag { return types.Tag{Key: k, Value: v} })...)
		_, err := codeBuildClient(r.Session).UpdateProject(ctx, in)
		return err
	}
	return provider.Updated{}, keepingSystemTags(send, func() (map[string]string, error) {
		p, err := describeProject(ctx, r, r.PhysicalID)
		if err != nil {
			return nil, err
		}
		return projectTags(p), nil
	})
}

// putWebhook creates, updates or deletes the project's webhook to match Triggers.
func putWebhook(ctx context.Context, r *provider.Request) error {
	wanted, had := isTrue(r.Properties.Object("Triggers"), "Webhook"), isTrue(r.Previous.Object("Triggers"), "Webhook")
	var err error
	switch {
	case wanted && had:
		_, err = provider.Invoke(ctx, r, codeBuildClient, (*codebuild.Client).UpdateWebhook, updateWebhookInput)
	case wanted:
		_, err = provider.Invoke(ctx, r, codeBuildClient, (*codebuild.Client).CreateWebhook, createWebhookInput)
	case had:
		_, err = codeBuildClient(r.Session).DeleteWebhook(ctx, &codebuild.DeleteWebhookInput{ProjectName: &r.PhysicalID})
		err = ignoreNotFound(err, []string{"ResourceNotFoundException"})
	}
	return err
}
