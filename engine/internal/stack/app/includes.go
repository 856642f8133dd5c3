package app

import (
	"context"
	"fmt"
	"net/url"
	"slices"

	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/aws/asset"
	"github.com/org/cdkd-action/internal/aws/macro"
	"github.com/org/cdkd-action/internal/cfn/template"
)

// includedCopies holds temporary copies, in the state bucket, of the file assets that AWS::Include
// reads. Macros are expanded before any asset is published, and a plan publishes none. The copies are
// made only after an expansion failed, because published files need no state bucket and no write.
// CloudFormation still inserts the files, so it alone decides how their YAML is read.
type includedCopies struct {
	env   *run.Env
	store *state.Store
	warn  func(string)

	removals []func()
}

// lend copies the file assets that t includes, and returns t's template with the copies' locations.
// It returns nil if there are none.
func (c *includedCopies) lend(ctx context.Context, t *Target) (*template.Template, error) {
	account, err := c.env.Account(ctx)
	if err != nil {
		return nil, err
	}
	place := asset.Environment{Stack: t.Name, AccountID: account, Region: t.Region}
	files, err := asset.Files(t.Assets, place)
	if err != nil {
		return nil, err
	}
	body := t.Template.Body.Clone()
	for _, include := range macro.Includes(body) {
		i := slices.IndexFunc(files, func(f *asset.File) bool { return f.IsAt(include.Value("Location"), place) })
		if i < 0 {
			continue
		}
		location, err := c.lendFile(ctx, files[i])
		if err != nil {
			return nil, fmt.Errorf("could not copy %s to the state bucket for AWS::Include, so it must already be published: %w", files[i], err)
		}
		if location != "" {
			include.Set("Location", location)
		}
	}
	if c.removals == nil {
		return nil, nil
	}
	return template.Parse(t.Template.Name, []byte(value.JSON(body)))
}

// lendFile returns the S3 URI of a new copy of f, or "" if CloudFormation has to read the published file.
func (c *includedCopies) lendFile(ctx context.Context, f *asset.File) (string, error) {
	content, err := f.Source()
	if content == nil || err != nil {
		return "", err
	}
	address, remove, err := c.env.Lender(c.store, c.warn)(ctx, macro.TemporaryName(), content)
	if err != nil {
		return "", err
	}
	c.removals = append(c.removals, remove)
	object, err := url.Parse(address)
	if err != nil {
		return "", err
	}
	return "s3://" + c.store.Bucket() + object.Path, nil
}

// remove deletes the copies, even if the run was cancelled.
func (c *includedCopies) remove() {
	for _, remove := range c.removals {
		remove()
	}
}
