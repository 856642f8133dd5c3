package smoke

import (
	"context"
	"errors"
	"slices"

	"github.com/aws/aws-sdk-go-v2/service/ecs"
	"github.com/aws/aws-sdk-go-v2/service/ecs/types"
)

// taskRevisions lists the revisions of this run's task definition that have a status.
func (s *run) taskRevisions(ctx context.Context, status types.TaskDefinitionStatus) ([]string, error) {
	in := &ecs.ListTaskDefinitionsInput{FamilyPrefix: new(s.name + taskStack), Status: status}
	return pages("TaskDefinitionArns.*", ecs.NewListTaskDefinitionsPaginator(ecs.NewFromConfig(s.AWS), in))(ctx)
}

func (s *run) listTaskDefinitions(ctx context.Context) ([]string, error) {
	active, activeErr := s.taskRevisions(ctx, types.TaskDefinitionStatusActive)
	inactive, err := s.taskRevisions(ctx, types.TaskDefinitionStatusInactive)
	return slices.Concat(active, inactive), errors.Join(activeErr, err)
}

// deleteTaskDefinitions deletes the revisions that a destroy has deregistered, which ECS would keep
// forever. It repeats, because the listing may not show a revision's new status yet.
func (s *run) deleteTaskDefinitions(ctx context.Context) error {
	return expect(ctx, 0, func() (int, error) {
		inactive, err := s.taskRevisions(ctx, types.TaskDefinitionStatusInactive)
		if err == nil && len(inactive) > 0 {
			_, err = ecs.NewFromConfig(s.AWS).DeleteTaskDefinitions(ctx, &ecs.DeleteTaskDefinitionsInput{TaskDefinitions: inactive})
		}
		if err != nil {
			return 0, err
		}
		left, err := s.listTaskDefinitions(ctx)
		return len(left), err
	})
}
