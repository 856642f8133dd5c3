package strict

import (
	"regexp"
	"strings"
	"time"

	"github.com/org/cdkd-action/internal/sandbox/observed"
)

// Lambda creates the network interfaces of a function in a VPC, and optimizes an image, after CreateFunction has
// returned. Such a function stays Pending for longer than one read, and invocations fail meanwhile.
var functionPending = answer(observed.FunctionNotInvocableYet)

// pendingRequests is the number of reads and invocations for which such a function is Pending.
const pendingRequests = 3

const (
	functionCreates     operations = "lambda: CreateFunction"
	functionReads       operations = "lambda: GetFunction GetFunctionConfiguration"
	functionInvocations operations = "lambda: Invoke*"
)

type functionKey struct{ region, name string }

type pendingFunction struct {
	remaining int
	created   time.Time
}

func (l *Layer) checkPending(c Call) *Rejection {
	if functionInvocations.match(c) && l.stillPending(c) {
		return functionPending.about("")
	}
	return nil
}

var functionState = regexp.MustCompile(`("State":\s*")[^"]*`)

// trackPending notes a new function that starts slowly, and edits the state in its descriptions.
func (l *Layer) trackPending(c Call, response []byte) []byte {
	if functionReads.match(c) && l.stillPending(c) {
		return functionState.ReplaceAll(response, []byte("${1}Pending"))
	}
	if functionCreates.match(c) && c.Body.Value("VpcConfig.SubnetIds.*")+c.Body.Value("Code.ImageUri") != "" {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.pending[functionKey{c.Region, c.Body.Value("FunctionName")}] = &pendingFunction{pendingRequests, time.Now()}
	}
	return response
}

// stillPending reports whether the function of a call is Pending. The call counts toward the end of that state.
func (l *Layer) stillPending(c Call) bool {
	name := c.Resource
	if _, rest, isARN := strings.Cut(name, "function:"); isARN {
		name = rest
	}
	name, _, _ = strings.Cut(name, ":")
	l.mu.Lock()
	defer l.mu.Unlock()
	f := l.pending[functionKey{c.Region, name}]
	if f == nil || f.remaining == 0 || time.Since(f.created) > maxLag {
		return false
	}
	f.remaining--
	return true
}
