// Package guide names the documentation that the program links to, and builds every such URL. A
// release links to its own tag, so the links in old logs and comments keep working.
//
// A [Page] is one of the pages in docs/errors, one per kind of failure. A [Link] is any other place.
// Page names appear in logs, comments and links, so a name is never reused for another failure.
// engine.Page maps error types to pages.
package guide

// A Page is the name of a page, "" for none.
type Page string

// The pages about inputs and credentials.
const (
	Inputs           Page = "inputs"
	Consent          Page = "consent"
	Credentials      Page = "credentials"
	Network          Page = "network"
	WrongAccount     Page = "wrong-account"
	WrongRegion      Page = "wrong-region"
	GitHub           Page = "github"
	StackSelection   Page = "stack-selection"
	RemovedStack     Page = "removed-stack"
	StackName        Page = "stack-name"
	SecretInName     Page = "secret-in-name"
	UnknownParameter Page = "unknown-parameter"
	UnknownStack     Page = "unknown-stack"
	UnknownResource  Page = "unknown-resource"
	MoveRejected     Page = "move-rejected"
	SeveralRegions   Page = "several-regions"
)

// The pages about the app and its assembly.
const (
	NoApp              Page = "no-app"
	NoProgram          Page = "no-program"
	AppFailed          Page = "app-failed"
	AppTimeout         Page = "app-timeout"
	AppErrors          Page = "app-errors"
	NoAssembly         Page = "no-assembly"
	AssemblyUnreadable Page = "assembly-unreadable"
	LookupFailed       Page = "lookup-failed"
	MissingContext     Page = "missing-context"
)

// The pages about templates.
const (
	Template           Page = "template"
	Reference          Page = "reference"
	MaskedValue        Page = "masked-value"
	Macro              Page = "macro"
	CircularDependency Page = "circular-dependency"
	UnsupportedType    Page = "unsupported-type"
	UnknownProperty    Page = "unknown-property"
	PropertyValue      Page = "property-value"
	SameName           Page = "same-name"
	ImportMissing      Page = "import-missing"
	ImportWithdrawn    Page = "import-withdrawn"
	ExportInUse        Page = "export-in-use"
	ExportTaken        Page = "export-taken"
	OutputsIncomplete  Page = "outputs-incomplete"
)

// The pages about assets and their storage.
const (
	AssetSource        Page = "asset-source"
	AssetBucket        Page = "asset-bucket"
	AssetStorage       Page = "asset-storage"
	ImageBuild         Page = "image-build"
	NoContainerBuilder Page = "no-container-builder"
)

// The pages about state and locks.
const (
	NoStateBucket       Page = "no-state-bucket"
	StateBucketDenied   Page = "state-bucket-denied"
	StateBucketFailed   Page = "state-bucket-failed"
	StateBucketForeign  Page = "state-bucket-foreign"
	StateBucketSettings Page = "state-bucket-settings"
	BucketsDiffer       Page = "buckets-differ"
	InUse               Page = "in-use"
	LockHeld            Page = "lock-held"
	LocksInTheWay       Page = "locks-in-the-way"
	LockLost            Page = "lock-lost"
	StateConflict       Page = "state-conflict"
	MoveIncomplete      Page = "move-incomplete"
	RegisteredElsewhere Page = "registered-elsewhere"
	StateMissing        Page = "state-missing"
	OtherRepository     Page = "other-repository"
	RecordMalformed     Page = "record-malformed"
	ResponseKey         Page = "response-key"
	RecordNewer         Page = "record-newer"
	RecordNotSaved      Page = "record-not-saved"
	OperationOpen       Page = "operation-open"
	OperationUnresolved Page = "operation-unresolved"
)

// The pages about approval.
const (
	ApprovalRequired Page = "approval-required"
	PlanChanged      Page = "plan-changed"
	OlderCommit      Page = "older-commit"
)

// The pages about resource operations.
const (
	AccessDenied          Page = "access-denied"
	AlreadyExists         Page = "already-exists"
	AWSRefused            Page = "aws-refused"
	Throttled             Page = "throttled"
	Quota                 Page = "quota"
	NameHeld              Page = "name-held"
	NameTaken             Page = "name-taken"
	NotStable             Page = "not-stable"
	CustomResource        Page = "custom-resource"
	RollbackTrigger       Page = "rollback-trigger"
	CustomResourceTimeout Page = "custom-resource-timeout"
	ResourceGone          Page = "resource-gone"
	ResourceFailed        Page = "resource-failed"
	FailedEarlier         Page = "failed-earlier"
	DeletionRefused       Page = "deletion-refused"
	PruningRefused        Page = "pruning-refused"
	PreviewLogging        Page = "preview-logging"
	ReplacementRefused    Page = "replacement-refused"
	UpdateNotSupported    Page = "update-not-supported"
	FinalSnapshot         Page = "final-snapshot"
	NoEchoNotGiven        Page = "noecho-not-given"
	NoEchoNotComparable   Page = "noecho-not-comparable"
	Interrupted           Page = "interrupted"
	LeftOver              Page = "left-over"
	RollbackIncomplete    Page = "rollback-incomplete"
	NothingToRollBack     Page = "nothing-to-roll-back"
	Internal              Page = "internal"
)

// The pages about maintenance and migration.
const (
	TerminationProtection Page = "termination-protection"
	Drifted               Page = "drifted"
	RecordedAlready       Page = "recorded-already"
	ImportRefused         Page = "import-refused"
	ExportRefused         Page = "export-refused"
	AppDiffers            Page = "app-differs"
	CloudFormationStack   Page = "cloudformation-stack"
	CloudFormationFailed  Page = "cloudformation-failed"
	CloudFormationRefused Page = "cloudformation-refused"
	HandoverUnfinished    Page = "handover-unfinished"
	ReferencesUnread      Page = "references-unread"
	NotReadable           Page = "not-readable"
	PermissionsUnchecked  Page = "permissions-unchecked"
	PermissionsMissing    Page = "permissions-missing"
	SecretsRecorded       Page = "secrets-recorded"
	ChecksFailed          Page = "checks-failed"
)

// URL is like [Link.URL]. It returns "" for the empty page.
func (p Page) URL(version string) string {
	if p == "" {
		return ""
	}
	return Link("docs/errors/" + p + ".md").URL(version)
}
