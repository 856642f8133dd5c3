package report

import (
	"regexp"
	"strings"
)

// ANSI graphic renditions.
const (
	bold      = "1"
	faint     = "2"
	red       = "31"
	green     = "32"
	yellow    = "33"
	boldRed   = "1;31"
	boldAmber = "1;33"
)

// palette gives the color of the submatch of the first pattern that a line matches.
var palette = []struct {
	pattern *regexp.Regexp
	color   string
}{
	{regexp.MustCompile(`^(?:  )?(Refused:|Destructive changes:|(?:A deploy|Deploy|Destroy|Rollback|Diff|Check) of .*|\S+(?: stacks were| was) not destroyed.*)`), boldRed},
	{regexp.MustCompile(`^(?:  )?(Likely to fail:|Not checked:)`), boldAmber},
	{regexp.MustCompile(`^((?:Stack|Nested stack:) .*:$|Access changes:|Already merged but not deployed:|Awaits release to .*:$|(?:Plan:|A rollback would|No (?:new )?changes in|Deployed|Destroyed|Rolled back) .*)`), bold},
	{regexp.MustCompile(`^ *(Next:)`), bold},
	{regexp.MustCompile(`^\S.*?: (warning:)`), yellow},
	{regexp.MustCompile(`^  (delete|replace|may replace|\[-\]) `), boldRed},
	{regexp.MustCompile(`^  (update|new revision|retain|move|\[~\]) `), yellow},
	{regexp.MustCompile(`^  (create|\[\+\]) `), green},
	{regexp.MustCompile(`^ {4,}.*(\[(?:requires|may require) replacement\])`), red},
	{regexp.MustCompile(`^ {4,}(\+ .*)`), green},
	{regexp.MustCompile(`^ {4,}(- .*)`), red},
	{regexp.MustCompile(`^ {4,}(! .*)`), boldRed},
	{regexp.MustCompile(`^(See: https://.*|Not shown: .*)`), faint},
	// Drift
	{regexp.MustCompile(`^(Security settings changed:)`), boldRed},
	{regexp.MustCompile(`^(\d+ resources? ha(?:s|ve) drifted in .*|No drift .*|Drift .*)`), bold},
	{regexp.MustCompile(`^  (deleted|not reverted|not accepted)  `), boldRed},
	{regexp.MustCompile(`^  (changed|partly reverted|partly accepted)  `), yellow},
	{regexp.MustCompile(`^  (reverted|accepted)  `), green},
	{regexp.MustCompile(`^ {4,}(physical ID: .*)`), faint},
}

// Colored adds terminal colors to a text report. Call it last, after secrets are masked and control
// characters escaped.
func Colored(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		for _, entry := range palette {
			if at := entry.pattern.FindStringSubmatchIndex(strings.TrimSuffix(line, "\n")); at != nil {
				line = line[:at[2]] + "\x1b[" + entry.color + "m" + line[at[2]:at[3]] + "\x1b[0m" + line[at[3]:]
				break
			}
		}
		b.WriteString(line)
	}
	return b.String()
}
