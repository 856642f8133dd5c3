package copies

import (
	"cmp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/value"
)

// appWide reports the settings that all of the original stacks have and the copy lacks. The CDK's
// aspects, which apply them, stop at a Stage.
func (a *App) appWide() (all []Obstacle) {
	for _, setting := range cmp.Or(a.original, a).commonSettings() {
		if a.Stage == "" || a.lacks(setting) {
			all = append(all, Obstacle{Kind: AppWide, Detail: setting})
		}
	}
	return all
}

const boundary = "the roles' permissions boundary"

func (a *App) lacks(setting string) bool {
	if key, isTag := strings.CutPrefix(setting, "tag "); isTag {
		return !slices.ContainsFunc(a.resources, func(r resource) bool { return slices.Contains(r.tagKeys(), key) })
	}
	return slices.ContainsFunc(a.resources, func(r resource) bool { return r.Type == "AWS::IAM::Role" && r.at("PermissionsBoundary") == nil })
}

// commonSettings names the tags of all tagged resources, and the boundary if all roles have one.
func (a *App) commonSettings() (settings []string) {
	var common []string
	first := true
	for _, r := range a.resources {
		switch keys := r.tagKeys(); {
		case len(keys) == 0:
		case first:
			common, first = keys, false
		default:
			common = slices.DeleteFunc(common, func(key string) bool { return !slices.Contains(keys, key) })
		}
	}
	for _, key := range common {
		if key != "Name" && !strings.HasPrefix(key, "aws-cdk:") {
			settings = append(settings, "tag "+key)
		}
	}
	if a.Has("AWS::IAM::Role") && !a.lacks(boundary) {
		settings = append(settings, boundary)
	}
	return settings
}

func (r resource) tagKeys() []string {
	keys := slices.Clone(r.Properties.Object("Tags").Keys())
	for _, tag := range r.Properties.List("Tags") {
		if tag, _ := tag.(*value.Object); tag.String("Key") != "" {
			keys = append(keys, tag.String("Key"))
		}
	}
	return keys
}

// kept reports the resources of an existing copy that are not disposable.
func (a *App) kept() (all []Obstacle) {
	if a.Stage == "" {
		return nil
	}
	for _, r := range a.resources {
		switch {
		case strings.HasPrefix(r.DeletionPolicy, "Retain"):
			all = append(all, r.obstacle(Kept, "DeletionPolicy "+r.DeletionPolicy)...)
		case r.Type == "AWS::S3::Bucket" && !slices.Contains(r.tagKeys(), "aws-cdk:auto-delete-objects"):
			all = append(all, r.obstacle(Kept, "its objects are not deleted")...)
		case r.Type == "AWS::ECR::Repository" && r.at("EmptyOnDelete") != true && !slices.Contains(r.tagKeys(), "aws-cdk:auto-delete-images"):
			all = append(all, r.obstacle(Kept, "its images are not deleted")...)
		}
	}
	return all
}
