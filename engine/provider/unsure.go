package provider

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/aws/smithy-go"

	"github.com/org/cdkd-action/engine/value"
)

// An update that follows one without an answer may ask for what is so already. Most calls
// take that. Of those that do not, some say so by their code; for the others it is read first.

// isSo tells whether an update that is not sure of what is there was refused with a code
// that holds one of some words.
func isSo(r *Request, err error, words ...string) bool {
	api, ok := errors.AsType[smithy.APIError](err)
	return ok && r.Unsure && slices.ContainsFunc(words, func(word string) bool { return strings.Contains(api.ErrorCode(), word) })
}

// Removed is the error of a call that takes something off a resource; nil where an update
// that is not sure of what is there finds that it is not.
func Removed(r *Request, err error) error {
	if isSo(r, err, "NotFound", "NoSuch") {
		return nil
	}
	return err
}

// sure is a request whose previous properties are what AWS has, as far as it takes no change twice.
// What cannot be read stays as it was.
func (d *Driver) sure(ctx context.Context, r *Request) *Request {
	if !r.Unsure || !Compare(r.Previous, r.Properties).Changed(d.res.ReadFirst...) {
		return r
	}
	there, err := d.Read(ctx, r)
	if err != nil {
		return r
	}
	known := *r
	known.Previous = merge(r.Previous, &value.Object{})
	for _, name := range d.res.ReadFirst {
		had, wanted, read := r.Previous.Value(name), r.Properties.Value(name), there.Value(name)
		switch members := slices.Concat(r.Properties.List(name), r.Previous.List(name)); {
		case value.Equal(had, wanted):
		case len(members) > 0: // what somebody else has added is not this update's to remove
			var present []any
			for _, m := range there.List(name) {
				if declared := shown(m, members...); declared != nil {
					present = append(present, declared)
				}
			}
			known.Previous.Set(name, present)
		case read == nil:
			known.Previous.Delete(name)
		default:
			if declared := shown(read, wanted, had); declared != nil {
				read = declared
			}
			known.Previous.Set(name, read)
		}
	}
	return &known
}

// shown is that of some declared values which what was read shows, nil for none. Of several it
// is the one that says most: the others lack what an update would take away.
func shown(read any, declared ...any) (most any) {
	for _, v := range declared {
		if v != nil && shows(read, v) && (most == nil || len(value.JSON(v)) > len(value.JSON(most))) {
			most = v
		}
	}
	return most
}

// shows tells whether what was read has all that is declared. AWS adds defaults, and a template may quote a number.
func shows(read, declared any) bool {
	if object, ok := declared.(*value.Object); ok {
		o, _ := read.(*value.Object)
		return o != nil && !slices.ContainsFunc(object.Keys(), func(name string) bool { return !shows(o.Value(name), object.Value(name)) })
	}
	a, isText := value.Text(read)
	b, _ := value.Text(declared)
	return isText && a == b || value.Equal(read, declared)
}

// busy matches the services' words for states that pass by themselves, and in which they
// refuse a change. In others, such as stopped, the change may be what is waited for.
var busy = regexp.MustCompile(`(?i)^(creating|modifying|updating|upgrading|backing-up|configuring|rebooting|resetting|renaming|snapshotting|provisioning|starting|pending$)`)

// busyCode matches the codes of these refusals, such as InvalidDBInstanceState.
var busyCode = regexp.MustCompile(`^(Invalid\w+State|ResourceInUse)`)

func refusedAsBusy(err error) bool {
	api, ok := errors.AsType[smithy.APIError](err)
	return ok && busyCode.MatchString(api.ErrorCode())
}

// AwaitIdle lets AWS finish what an earlier request began, whatever the wait mode.
// What cannot be read, or takes too long, is left to the next call to tell.
func (d *Driver) AwaitIdle(ctx context.Context, r *Request) error {
	if d.res.Wait == nil {
		return nil
	}
	idle := *d.res.Wait
	idle.OK, idle.TimeoutWarns = []string{""}, true
	idle.Read = func(ctx context.Context, r *Request) (string, string, error) {
		state, detail, err := d.res.Wait.Read(ctx, r)
		if err != nil || !busy.MatchString(state) || slices.Contains(slices.Concat(d.res.Wait.OK, d.res.Wait.Failed), state) {
			return "", "", nil
		}
		return state, detail, nil
	}
	return idle.Wait(ctx, d.prepare(r))
}
