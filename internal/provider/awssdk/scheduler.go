package awssdk

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	"github.com/aws/aws-sdk-go-v2/service/scheduler/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/paging"
	"github.com/org/cdkd-action/internal/provider"
)

func schedulerClient(s *provider.Session) *scheduler.Client {
	return provider.Client(s, scheduler.NewFromConfig)
}

func schedulerResources() []provider.Resource {
	return []provider.Resource{schedule(), scheduleGroup()}
}

var (
	createScheduleInput = provider.Bind[scheduler.CreateScheduleInput](provider.Token("ClientToken"))
	// An update replaces all settings.
	updateScheduleInput = provider.Bind[scheduler.UpdateScheduleInput](provider.ID("Name"))
)

// A schedule is identified by its name, which is unique within its group. Every call needs the name
// and the group, and Cloud Control does not support groups.
func schedule() provider.Resource {
	group := func(r *provider.Request) *string { return optional(text(r.Properties, "GroupName")) }
	get := func(ctx context.Context, r *provider.Request) (*scheduler.GetScheduleOutput, error) {
		return schedulerClient(r.Session).GetSchedule(ctx, &scheduler.GetScheduleInput{Name: &r.PhysicalID, GroupName: group(r)})
	}
	state := func(ctx context.Context, r *provider.Request) (string, error) {
		out, err := get(ctx, r)
		if err != nil {
			return "", err
		}
		return string(out.State), nil
	}
	update := preserving(state, "ENABLED", updateBy(schedulerClient, (*scheduler.Client).UpdateSchedule, updateScheduleInput))
	return provider.Resource{
		Type:    "AWS::Scheduler::Schedule",
		Inputs:  []provider.Input{createScheduleInput},
		Updates: []provider.Input{updateScheduleInput},
		SDKOnly: "Cloud Control does not find schedules that are in a group",
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			in, err := createScheduleInput.Input(r)
			if err != nil {
				return provider.Created{}, err
			}
			if in.Name == nil { // generate a name specific to this stack
				in.Name = aws.String(generateName(r, 64))
			}
			out, err := schedulerClient(r.Session).CreateSchedule(ctx, in)
			if err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: *in.Name, Attributes: value.NewObject("Arn", aws.ToString(out.ScheduleArn))}, nil
		},
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			if cmp.Or(text(r.Previous, "GroupName"), "default") != cmp.Or(text(r.Properties, "GroupName"), "default") {
				return provider.Updated{}, &provider.UnsupportedUpdateError{Type: r.Type, LogicalID: r.LogicalID, Properties: []string{"GroupName"}}
			}
			return update(ctx, r, d)
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := schedulerClient(r.Session).DeleteSchedule(ctx, &scheduler.DeleteScheduleInput{Name: &r.PhysicalID, GroupName: group(r)})
			return err
		},
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			return value.NewObject("Arn", arn(r, "scheduler", "schedule/"+cmp.Or(text(r.Properties, "GroupName"), "default")+"/"+r.PhysicalID))
		},
		Candidates: schedules,
		KnownBy:    []string{"Name", "GroupName=default"},
		Gone:       []string{"ResourceNotFoundException"},
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			out, err := get(ctx, r)
			if err != nil {
				return nil, err
			}
			shape, _ := schema.Lookup(r.Type)
			return provider.Unbind(out, shape), nil
		},
	}
}

var createScheduleGroupInput = provider.Bind[scheduler.CreateScheduleGroupInput](provider.Token("ClientToken"))

// A schedule group is identified by its name. Deleting it deletes its schedules asynchronously.
func scheduleGroup() provider.Resource {
	get := func(ctx context.Context, r *provider.Request) (*scheduler.GetScheduleGroupOutput, error) {
		return schedulerClient(r.Session).GetScheduleGroup(ctx, &scheduler.GetScheduleGroupInput{Name: &r.PhysicalID})
	}
	groupARN := func(r *provider.Request) *string {
		return aws.String(arn(r, "scheduler", "schedule-group/"+r.PhysicalID))
	}
	k := composite{"Name"}
	return keyed(k, provider.Resource{
		Type:   "AWS::Scheduler::ScheduleGroup",
		Name:   "Name",
		Inputs: []provider.Input{createScheduleGroupInput},
		Tags: provider.Tags{
			Property: "Tags", AtCreate: true,
			Add: func(ctx context.Context, r *provider.Request, tags map[string]string) error {
				_, err := schedulerClient(r.Session).TagResource(ctx, &scheduler.TagResourceInput{
					ResourceArn: groupARN(r), Tags: tagSlice(tags, func(k, v *string) types.Tag { return types.Tag{Key: k, Value: v} }),
				})
				return err
			},
			Remove: func(ctx context.Context, r *provider.Request, keys []string) error {
				_, err := schedulerClient(r.Session).UntagResource(ctx, &scheduler.UntagResourceInput{ResourceArn: groupARN(r), TagKeys: keys})
				return err
			},
		},
		Create: k.creator(provider.Call(schedulerClient, (*scheduler.Client).CreateScheduleGroup, createScheduleGroupInput)),
		Delete: deleteScheduleGroup,
		DeleteWait: &provider.Waiter{What: "the schedule group to be deleted", Read: func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
			out, err := get(ctx, r)
			if err != nil {
				return "", "", err
			}
			return string(out.State), "", nil
		}},
		Candidates: scheduleGroups,
		Gone:       []string{"ResourceNotFoundException"},
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			return value.NewObject("Arn", *groupARN(r))
		},
		Attributes: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			out, err := get(ctx, r)
			if err != nil {
				return nil, err
			}
			return value.NewObject("Arn", aws.ToString(out.Arn), "State", string(out.State),
				"CreationDate", aws.ToTime(out.CreationDate).UTC().Format(time.RFC3339), "LastModificationDate", aws.ToTime(out.LastModificationDate).UTC().Format(time.RFC3339)), nil
		},
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			out, err := get(ctx, r)
			if err != nil {
				return nil, err
			}
			labels, err := schedulerClient(r.Session).ListTagsForResource(ctx, &scheduler.ListTagsForResourceInput{ResourceArn: out.Arn})
			if err != nil {
				return nil, err
			}
			props := value.NewObject("Name", aws.ToString(out.Name))
			if tags := tagList(tagMap(labels.Tags, func(t types.Tag) (k, v *string) { return t.Key, t.Value })); len(tags) > 0 {
				props.Set("Tags", tags)
			}
			return props, nil
		},
	})
}

func deleteScheduleGroup(ctx context.Context, r *provider.Request) error {
	if err := refuseOthersMembers(ctx, r, "schedules", othersSchedules); provider.AccessDenied(err) {
		warn(r, fmt.Sprintf("could not check for schedules that others added, which are deleted with the group: %v", err))
	} else if err != nil {
		return err
	}
	_, err := schedulerClient(r.Session).DeleteScheduleGroup(ctx, &scheduler.DeleteScheduleGroupInput{Name: &r.PhysicalID})
	return err
}

// othersSchedules returns the first schedules of a group that the stack does not declare. An app may have added millions.
func othersSchedules(ctx context.Context, r *provider.Request) (others []string, _ error) {
	declared := trackedIn(r, "AWS::Scheduler::Schedule", "GroupName")
	pages := scheduler.NewListSchedulesPaginator(schedulerClient(r.Session), &scheduler.ListSchedulesInput{GroupName: &r.PhysicalID})
	for page, err := range paging.All(ctx, pages) {
		if err != nil {
			return nil, err
		}
		for _, s := range page.Schedules {
			if name := aws.ToString(s.Name); !slices.ContainsFunc(declared, func(own *provider.Request) bool { return own.PhysicalID == name }) {
				others = append(others, name)
			}
		}
		if others != nil {
			break
		}
	}
	return others, nil
}
