// Package macro uses CloudFormation to expand a template's transforms, such as SAM, and custom
// macros.
//
// CloudFormation expands a template only for a change set, so the package creates one on a
// temporary stack and always deletes the stack afterwards. The change set is never executed and
// creates no resources. The result is an ordinary template.
package macro

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/smithy-go"

	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/retry"
)

// CloudFormation's template size limits in bytes: inline, and from S3.
const (
	maxInlineBytes   = 51200
	maxTemplateBytes = 1_000_000
)

const (
	firstPoll, maxPoll = 2 * time.Second, 5 * time.Second // initial and maximum polling intervals
	maxWait            = 10 * time.Minute
	// Expansion is attempted several times, because CloudFormation's early validation can fail
	// intermittently.
	attempts = 3
)

// An Expander expands templates in one region.
type Expander struct {
	Client *cloudformation.Client
	// Upload uploads a template that is too large to send inline. It returns the URL and a function
	// that deletes the upload.
	Upload func(ctx context.Context, stack string, body []byte) (url string, remove func(), err error)
	// Wait sleeps between polls.
	Wait func(context.Context, time.Duration) error
	// Cleanup returns the context for deleting the temporary stack.
	Cleanup func(time.Duration) (context.Context, context.CancelFunc)
	// Warn receives warnings, such as a cleanup that the user must do manually.
	Warn func(text string)
}

// An Error means that a template could not be expanded.
type Error struct {
	Template string
	Macros   []string
	Err      error
}

func (e *Error) Error() string {
	return fmt.Sprintf("expand template %s (%s) with CloudFormation: %v", e.Template, strings.Join(e.Macros, ", "), e.Err)
}

func (e *Error) Unwrap() error { return e.Err }

// Remedy returns advice for the user.
func (e *Error) Remedy() string {
	if api, ok := errors.AsType[smithy.APIError](e.Err); ok && strings.HasPrefix(api.ErrorCode(), "AccessDenied") {
		return "allow cloudformation:CreateChangeSet, DescribeChangeSet, GetTemplate and DeleteStack on stacks that are named cdkd-macro-expand-*, " +
			"and for a template over 51,200 bytes s3:GetObject, PutObject and DeleteObject on cdkd-migrate-tmp/cdkd-macro-expand-* in the state bucket"
	}
	return "fix the error that CloudFormation reports, or declare the resources without a macro"
}

// Expand returns the template as CloudFormation expands it. The given map holds parameter values. A
// parameter that is not in the map gets its default, or else a placeholder that is valid for its
// type. The given value of a NoEcho parameter is never sent.
func (x *Expander) Expand(ctx context.Context, t *template.Template, body []byte, given map[string]string) (*template.Template, error) {
	expanded, err := x.expand(ctx, t, body, given)
	if err != nil {
		return nil, &Error{Template: t.Name, Macros: t.Macros(), Err: err}
	}
	return expanded, nil
}

func (x *Expander) expand(ctx context.Context, t *template.Template, body []byte, given map[string]string) (*template.Template, error) {
	if len(body) > maxTemplateBytes {
		return nil, fmt.Errorf("it is %d bytes; the CloudFormation limit is %d", len(body), maxTemplateBytes)
	}
	body = unconstrained(t, body)
	var text string
	for attempt := 1; ; attempt++ {
		var err error
		text, err = x.roundTrip(ctx, body, values(t, given, x.Warn))
		if err == nil {
			break
		}
		if attempt == attempts || !strings.Contains(err.Error(), "AWS::EarlyValidation::") {
			return nil, err
		}
		if err := x.Wait(ctx, firstPoll<<(attempt-1)); err != nil {
			return nil, err
		}
	}
	expanded, err := template.Parse(t.Name, []byte(text))
	if err != nil {
		return nil, fmt.Errorf("expanded template: %w", err)
	}
	if expanded, err = x.restore(t, expanded, given); err != nil {
		return nil, err
	}
	if len(expanded.Resources) == 0 && len(t.Resources) > 0 {
		return nil, errors.New("the expanded template has no resources")
	}
	if left := expanded.Macros(); len(left) > 0 {
		return nil, fmt.Errorf("the expanded template still uses %s", strings.Join(left, ", "))
	}
	return expanded, nil
}

// TemporaryName returns a new name for a stack or upload that exists only during an expansion. The
// printed policies allow names of this form.
func TemporaryName() string { return "cdkd-macro-expand-" + retry.Token(8) }

// roundTrip creates a change set and returns its processed template.
func (x *Expander) roundTrip(ctx context.Context, body []byte, parameters []types.Parameter) (text string, err error) {
	stack := TemporaryName()
	set := stack + "-changeset"
	in := &cloudformation.CreateChangeSetInput{
		StackName: &stack, ChangeSetName: &set, ChangeSetType: types.ChangeSetTypeCreate, Parameters: parameters,
		Capabilities: []types.Capability{types.CapabilityCapabilityAutoExpand, types.CapabilityCapabilityNamedIam, types.CapabilityCapabilityIam},
	}
	if len(body) <= maxInlineBytes {
		in.TemplateBody = new(string(body))
	} else {
		url, remove, err := x.Upload(ctx, stack, body)
		if err != nil {
			return "", err
		}
		defer remove()
		in.TemplateURL = &url
	}
	_, err = x.Client.CreateChangeSet(ctx, in)
	if !provider.AccessDenied(err) {
		defer x.discard(stack)
	}
	if err != nil {
		return "", err
	}
	if err := x.await(ctx, stack, set); err != nil {
		return "", err
	}
	out, err := x.Client.GetTemplate(ctx, &cloudformation.GetTemplateInput{StackName: &stack, ChangeSetName: &set, TemplateStage: types.TemplateStageProcessed})
	if err != nil {
		return "", err
	}
	if out.TemplateBody == nil {
		return "", errors.New("CloudFormation returned no template")
	}
	return *out.TemplateBody, nil
}

// await waits until the change set is created. Its changes are ignored.
func (x *Expander) await(ctx context.Context, stack, set string) error {
	pause, waited := firstPoll, time.Duration(0)
	for {
		out, err := x.Client.DescribeChangeSet(ctx, &cloudformation.DescribeChangeSetInput{StackName: &stack, ChangeSetName: &set})
		switch {
		case err != nil:
			return err
		case out.Status == types.ChangeSetStatusCreateComplete:
			return nil
		case out.Status == types.ChangeSetStatusFailed:
			reason := "no reason given"
			if out.StatusReason != nil {
				reason = *out.StatusReason
			}
			return fmt.Errorf("the change set failed: %s", reason)
		case waited >= maxWait:
			return fmt.Errorf("the change set is not ready after %s (status %s)", maxWait, out.Status)
		}
		if err := x.Wait(ctx, pause); err != nil {
			return err
		}
		waited += pause
		pause = min(pause+time.Second, maxPoll)
	}
}

// discard deletes the temporary stack, even if the run was cancelled.
func (x *Expander) discard(stack string) {
	ctx, cancel := x.Cleanup(10 * time.Second)
	defer cancel()
	_, err := x.Client.DeleteStack(ctx, &cloudformation.DeleteStackInput{StackName: &stack})
	if err != nil {
		x.Warn(fmt.Sprintf("could not delete the empty macro expansion stack %s: %v; delete it with `aws cloudformation delete-stack --stack-name %s`", stack, err, stack))
	}
}
