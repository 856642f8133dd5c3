package cli

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
)

// appFlags returns the flags that a suggested command needs to read the same app and account.
func (s *step) appFlags() (flags [][2]string) {
	add := func(flag, value string, wanted bool) {
		if wanted && value != "" {
			flags = append(flags, [2]string{flag, value})
		}
	}
	in, app := s.in, s.in.App
	if s.surface.InStep() && strings.Contains(app, " ") {
		app = secret.Masked // a command line may contain a secret, and GitHub does not mask comments
	}
	// The file gives a synthesis its environment's settings, and the cdk CLI's output would be refused.
	add("--app", app, s.stacks.Chosen == nil || !s.readerLacksAssembly())
	add("--working-directory", in.WorkingDirectory, in.WorkingDirectory != ".")
	add("--context", secret.Masked, len(s.stacks.Context) > 0)
	add("--parameters", secret.Masked, len(in.Parameters) > 0)
	add("--override-file", in.OverrideFile, true)
	add("--region", in.Region, in.Region != s.projectRegion) // the flag would permit a second copy of a stack
	add("--profile", os.Getenv("AWS_PROFILE"), s.explicit("profile"))
	return flags
}

// readerLacksAssembly reports whether the app input is the project's output, and advice is read on another
// machine, as that of a workflow or a comment is. Any other directory may be another app.
func (s *step) readerLacksAssembly() bool {
	readElsewhere := s.surface.InStep() || (s.commenting() && s.in.PRNumber != 0)
	given := s.givenAssembly()
	if !readElsewhere || given == "" || s.project == nil {
		return false
	}
	configured, _ := s.project.OutputFolder("")
	usual, _ := s.project.OutputFolder("cdk.out") // the assembly action ignores cdk.json
	dir, _ := filepath.Abs(given)
	isOutput := dir == configured || dir == usual
	return s.project.App != "" && (isOutput || filepath.IsAbs(s.expandAssemblyOutput(s.in.App)))
}

// omitsRole reports whether advice leaves out a workflow's role, which a person cannot assume. With
// several accounts the role stays, because nothing else selects the account, except that the role
// of a drift check may be read-only, and that an environment's prefix checks the account.
func (s *step) omitsRole() bool {
	selectsAccount := len(s.in.RoleARNs) > 1 && s.in.Command != ci.Drift && s.stacks.Chosen == nil
	return s.surface.InStep() && !selectsAccount
}

// adviceInputs returns the run's settings for commands about one account. An empty account means the
// caller's.
func (s *step) adviceInputs(account string) advice.Inputs {
	flags := s.appFlags()
	if roles := s.in.RoleARNs; len(roles) > 0 && !s.omitsRole() {
		inAccount := func(role string) bool { return account != "" && strings.Contains(role, ":"+account+":") }
		flags = append(flags, [2]string{"--role-arn", roles[max(0, slices.IndexFunc(roles, inAccount))]})
	}
	var bucket string
	if account == "" {
		bucket = s.in.StateBucket
	}
	if len(s.in.RoleARNs) > 0 && s.omitsRole() { // the bucket then identifies the account
		bucket = cmp.Or(bucket, s.engine.StateBucket(account))
	}
	if bucket != "" {
		flags = append(flags, [2]string{"--state-bucket", bucket})
	}
	if s.in.StatePrefix != state.DefaultPrefix {
		flags = append(flags, [2]string{"--state-prefix", s.in.StatePrefix})
	}
	in := advice.Inputs{Flags: flags, Repeated: s.repeatedFlags(), Mask: s.secrets.MaskName, ReaderLacksAssembly: s.readerLacksAssembly()}
	if s.stacks.Chosen != nil && s.engine != nil {
		in.StackArgument, in.Account = s.stacks.Argument, cmp.Or(account, s.engine.KnownAccount())
	}
	return in
}

// remedy returns the advice for an error that belongs to no stack.
func (s *step) remedy(err error) string {
	if s.engine == nil { // the inputs are not resolved yet
		return engine.Remedy(err)
	}
	in := s.adviceInputs("")
	if len(s.in.RoleARNs) > 1 { // the account that failed is unknown
		in.Flags, in.Account = s.appFlags(), ""
	}
	return manualWorkflow{s}.inRemedy(in.Complete(engine.Remedy(err)))
}
