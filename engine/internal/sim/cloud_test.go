package sim

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/org/cdkd-action/internal/sandbox/cloudcontrol"
	"github.com/org/cdkd-action/internal/sandbox/s3"
)

const (
	accountID  = "123456789012"
	region     = "us-east-1"
	bucketName = "state"
	stackName  = "App"
	handlerARN = "arn:aws:lambda:" + region + ":" + accountID + ":function:handler"
)

// A resource is a resource that exists in the simulated account, whether or not it is in state.
type resource struct {
	typ, id   string
	props     properties
	tags      map[string]string
	items     int    // what the application has written to a stream or queue
	requestID string // for a custom resource, the ID of the request that created it
	// replaced is the custom resource whose Update created this one, or nil.
	replaced  *resource
	created   time.Time
	busyUntil time.Time
	status    string // the status that AWS reports until busyUntil
	foreign   bool   // the stack did not create it
	// changeable is set if the stack may change the resource although it is foreign.
	changeable bool
	// retained is set if the resource was removed from state on purpose and left in the account.
	retained bool
	creator  *process
	// intendedAs lists the logical IDs under which the engine recorded the create in the state
	// bucket before the create took effect.
	intendedAs []string
}

func (r *resource) uses(other *resource) bool {
	return r.props["VpcId"] == other.id || slices.Contains(strings.Fields(r.props["Value"]), other.id)
}

// A cloud is one AWS account. It is not safe for concurrent use.
type cloud struct {
	s3          *s3.Server
	control     *cloudcontrol.Server
	resources   []*resource
	deleting    []*resource // deleted, but visible until busyUntil
	serial      int
	streamDelay time.Duration // how long each change to a stream takes
	handlers    handlers
	observe     func(effect, *resource)
}

type effect string

const (
	created effect = "created"
	updated effect = "updated"
	deleted effect = "deleted"
)

func newCloud(observe func(effect, *resource)) *cloud {
	c := &cloud{s3: s3.New(s3.Options{}), observe: observe, streamDelay: 4 * time.Second}
	c.s3.AddBucket(bucketName, region, "")
	c.control = cloudcontrol.New(cloudcontrol.Options{Delay: 600 * time.Millisecond, Elsewhere: func(_, typ, id string) map[string]any {
		if r := c.find(typ, id); r != nil && typ == parameterType {
			return r.props.object()
		}
		return nil
	}})
	return c
}

func (c *cloud) find(typ, id string) *resource {
	return c.first(func(r *resource) bool { return r.typ == typ && r.id == id })
}

func (c *cloud) first(matches func(*resource) bool) *resource {
	if i := slices.IndexFunc(c.resources, matches); i >= 0 {
		return c.resources[i]
	}
	return nil
}

func (c *cloud) newID(prefix string) string {
	c.serial++
	return fmt.Sprintf("%s-%08x", prefix, c.serial)
}

func (c *cloud) create(r *resource) *resource {
	if r.created = time.Now(); r.tags == nil {
		r.tags = map[string]string{}
	}
	c.resources = append(c.resources, r)
	c.observe(created, r)
	return r
}

func (c *cloud) update(r *resource, props properties) {
	maps.Copy(r.props, props)
	c.observe(updated, r)
}

func (c *cloud) delete(r *resource) {
	c.remove(r)
	c.observe(deleted, r)
}

// remove deletes a resource as a person would, without the engine.
func (c *cloud) remove(r *resource) {
	c.resources = slices.DeleteFunc(slices.Clone(c.resources), func(other *resource) bool { return other == r })
	c.control.Remove(region, r.typ, r.id)
}

// syncCloudControl brings c.resources up to date with the operations that the fake Cloud Control
// has completed.
func (c *cloud) syncCloudControl() {
	exists := map[string]bool{}
	for _, found := range c.control.Resources() {
		exists[found.Identifier] = true
		props, tags := properties{}, map[string]string{}
		for name, v := range found.Model {
			props[name] = fmt.Sprint(v)
		}
		list, _ := found.Model["Tags"].([]any)
		for _, tag := range list {
			tags[tag.(object)["Key"].(string)] = tag.(object)["Value"].(string)
		}
		if r := c.find(found.TypeName, found.Identifier); r == nil {
			c.create(&resource{typ: found.TypeName, id: found.Identifier, props: props, tags: tags})
		} else if !maps.Equal(r.props, props) {
			clear(r.props)
			c.update(r, props)
		}
	}
	for _, r := range c.resources {
		if r.typ == strategyType && !exists[r.id] {
			c.delete(r)
		}
	}
}

func apiError(status int, code, message string) error {
	return &awshttp.ResponseError{ResponseError: &smithyhttp.ResponseError{
		Response: &smithyhttp.Response{Response: &http.Response{StatusCode: status}},
		Err:      &smithy.GenericAPIError{Code: code, Message: message},
	}}
}

func badRequest(code, format string, args ...any) error {
	return apiError(http.StatusBadRequest, code, fmt.Sprintf(format, args...))
}

func errorCode(err error) string {
	if api, ok := errors.AsType[smithy.APIError](err); ok {
		return api.ErrorCode()
	}
	return fmt.Sprint(err)
}
