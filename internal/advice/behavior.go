package advice

// Warnings about an older default recommend the newest behavior version, whichever version changed
// that default, so that a user upgrades only once.
const (
	NewestVersion = "behavior-version 4"
	// CDKDefaults names the inputs that select the defaults of the cdk CLI.
	CDKDefaults = NewestVersion + " or cdk-compat"
)

// AllowExportChanges is the setting that lets a deploy change exports that other stacks import.
const AllowExportChanges = "--exports-in-use warn (in a workflow, exports-in-use: warn)"
