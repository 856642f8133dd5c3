package advice

// Warnings about an older default recommend the newest behavior version, whichever version changed
// that default, so that a user upgrades only once.
const (
	NewestVersion = "behavior-version 4"
	// CDKDefaults names the inputs that select the defaults of the cdk CLI.
	CDKDefaults = NewestVersion + " or cdk-compat"
)
