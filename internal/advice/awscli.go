package advice

import (
	"regexp"
	"slices"
	"strings"
)

// awsCommand matches the name and the options of a suggested AWS CLI command, which stands alone or
// follows a colon, a backtick or a parenthesis.
var awsCommand = regexp.MustCompile("((?:^|: |[`(])aws [a-z0-9]+ (?:wait )?[a-z-]+)( --[^`;\n]+)")

// completeAWS adds the run's profile and region to the AWS CLI commands in text. Without them, a
// command would act on a resource of the same name in the user's default account and region.
func (in Inputs) completeAWS(text string) string {
	if !strings.Contains(text, "aws ") {
		return text
	}
	return awsCommand.ReplaceAllStringFunc(text, func(command string) string {
		var flags [][2]string
		// The state bucket and the SSO portal may be in another region than the stack.
		findsItsRegion := strings.Contains(command, "aws s3api ") || strings.Contains(command, "aws sso ")
		if in.Region != "" && !findsItsRegion {
			flags = append(flags, [2]string{"--region", in.Region})
		}
		if i := slices.IndexFunc(in.App, func(flag [2]string) bool { return flag[0] == "--profile" }); i >= 0 {
			flags = append(flags, in.App[i])
		}
		// Insert the flags first, because the end of the last argument cannot be told from prose.
		m := awsCommand.FindStringSubmatch(command)
		return m[1] + missing(flags, strings.Fields(m[2])) + m[2]
	})
}
