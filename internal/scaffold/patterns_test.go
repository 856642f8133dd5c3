package scaffold

import (
	"fmt"
	"path"
	"regexp"
	"strings"
	"testing"
)

// appOf returns a synthesized app with stacks at the given construct paths. "Api>Db" is a stack that depends
// on Db. The parent of a stack is a Stage, unless its name is Group. Each template is t.json in the
// directory of its Stage, or NAME.json outside Stages.
func appOf(t *testing.T, stacks string) Options {
	root := checkout(t, "package.json")
	id := func(path string) string { return regexp.MustCompile(`[/:]`).ReplaceAllString(path, "-") }
	artifacts := map[string][]string{} // by directory
	for stack := range strings.FieldsSeq(stacks) {
		name, needs, _ := strings.Cut(stack, ">")
		dir, file := id(strings.TrimSuffix(path.Dir(name), "/Group")), "t.json"
		if dir == "." || dir == "Group" {
			dir, file = ".", id(name)+".json"
		} else if artifacts[dir] == nil {
			artifacts["."] = append(artifacts["."], fmt.Sprintf(`"assembly-%s": {"type": "cdk:cloud-assembly", "properties": {"directoryName": %[1]q}}`, dir))
		}
		writeFiles(t, root, path.Join("cdk.out", dir, file), `{"Resources": {"Queue": {"Type": "AWS::SQS::Queue"}}}`)
		artifacts[dir] = append(artifacts[dir], fmt.Sprintf(`%q: {"type": "aws:cloudformation:stack", "displayName": %q, "dependencies": [%s],
			"environment": "aws://unknown-account/unknown-region", "properties": {"templateFile": %q}}`,
			id(name), name, regexp.MustCompile(`[^,]+`).ReplaceAllString(id(needs), `"$0"`), file))
	}
	for dir, list := range artifacts {
		writeFiles(t, root, path.Join("cdk.out", dir, "manifest.json"), `{"version": "48.0.0", "artifacts": {`+strings.Join(list, ",")+`}}`)
	}
	return Options{Dir: root, App: "node app.js", Region: "eu-west-1", Accounts: []string{devAccount}}
}

func TestInitAsksForAnAssemblyToCompleteTheStacksValues(t *testing.T) {
	const note = "Run cdk synth, delete cdkd-environments.json and run init --update with the same --stacks."
	for _, tt := range []struct {
		app, stacks, want string
		noted             bool
	}{
		{"", "Dev", "aws: Dev (", true},
		{"Dev/Api", "Dev", "dev: Dev/** (", false},
		{"", "**", "aws: ** (", false},
	} {
		opt := appOf(t, tt.app)
		opt.Stacks = []string{tt.stacks}
		printed := initPipeline(t, opt)
		wantText(t, printed, tt.want, true)
		wantText(t, printed, note, tt.noted)
	}
}
