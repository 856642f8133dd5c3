package strict

import (
	"net/url"
	"strings"

	"github.com/org/cdkd-action/internal/sandbox/observed"
)

// blockedDeletes lists the deletes that AWS rejects because something would be lost with the resource.
var blockedDeletes = []struct {
	deletes operations
	blocked func(*Layer, Call) bool
	with    Rejection
}{
	{"sns: DeleteTopic", (*Layer).hasArchive,
		answer(observed.TopicHasArchive)},
	{"iam: DeletePolicy", (*Layer).isAttached,
		answer(observed.PolicyStillAttached)},
}

func (l *Layer) checkDeletes(c Call) *Rejection {
	for _, row := range blockedDeletes {
		if row.deletes.match(c) && row.blocked(l, c) {
			return &row.with
		}
	}
	return nil
}

func (*Layer) isAttached(c Call) bool {
	if c.Emulator == nil {
		return false
	}
	entities := c.Emulator.Query(url.Values{"Action": {"ListEntitiesForPolicy"}, "Version": {c.Body.Value("Version")}, "PolicyArn": {c.Body.Value("PolicyArn")}})
	return entities.Has("ListEntitiesForPolicyResult.*.member")
}

// A topicKey identifies an SNS topic.
type topicKey struct{ region, name string }

func topicOf(c Call) topicKey {
	nameOrARN := c.Body.Value("Name") + c.Body.Value("TopicArn")
	return topicKey{c.Region, nameOrARN[strings.LastIndex(nameOrARN, ":")+1:]}
}

func (l *Layer) hasArchive(c Call) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.archives[topicOf(c)]
}

// trackArchive records whether a topic has an archive after a successful call, which the emulators do not
// report. The policy {} turns an archive off.
func (l *Layer) trackArchive(c Call) {
	if !operations("sns: CreateTopic SetTopicAttributes DeleteTopic").match(c) {
		return
	}
	on := c.Body.ContainsFunc(func(text string) bool { return strings.Contains(text, "MessageRetentionPeriod") })
	if on || c.Action == "DeleteTopic" || c.Body.Value("AttributeName") == "ArchivePolicy" {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.archives[topicOf(c)] = on
	}
}
