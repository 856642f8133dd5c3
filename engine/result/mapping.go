package result

// A Mapping describes the mapping file of a run. The zero value means the default file, without entries.
type Mapping struct {
	File       string
	HasEntries bool   // the file's "environments" list is not empty
	Command    string // the command that adds the run's possible moves to the file
	Withheld   string // the flags that Command lacks because their values may be secret, separated by commas
	Disposable bool   // the user allows all data loss, as for a preview
}
