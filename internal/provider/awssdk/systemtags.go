package awssdk

import (
	"fmt"
	"maps"
	"strings"
)

// keepingSystemTags sends an update that replaces a resource's whole tag set. AWS refuses a set that lacks
// the aws: tags which CloudFormation left, so the update is then sent again with them. send adds the given
// tags to the declared ones.
func keepingSystemTags(send func(system map[string]string) error, liveTags func() (map[string]string, error)) error {
	refusal := send(nil)
	if refusal == nil || !strings.Contains(refusal.Error(), "not allowed to mutate system tags") {
		return refusal
	}
	system, err := liveTags()
	if err != nil {
		return fmt.Errorf("%w; read the resource's tags: %w", refusal, err)
	}
	maps.DeleteFunc(system, func(key, _ string) bool { return !strings.HasPrefix(key, "aws:") })
	if len(system) == 0 {
		return refusal
	}
	return send(system)
}
