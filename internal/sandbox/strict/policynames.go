package strict

import (
	"io"
	"net/url"
	"regexp"
	"strings"
)

// inlinePolicyCall captures the kind of principal in a call that names an inline policy.
var inlinePolicyCall = regexp.MustCompile(`^(?:Put|Get|Delete)(Role|User|Group)Policy$`)

// respellPolicyName gives the emulator the name under which a principal already has an inline policy.
// IAM keeps one policy for each name, whatever its case, under the first spelling (cdkd issues 6874 and 4152).
func respellPolicyName(c Call) {
	match := inlinePolicyCall.FindStringSubmatch(c.Action)
	if c.Service != "iam" || match == nil || c.Emulator == nil {
		return
	}
	form, _ := url.ParseQuery(string(c.Raw))
	list, principal := "List"+match[1]+"Policies", match[1]+"Name"
	listed := c.Emulator.Query(url.Values{"Action": {list}, "Version": form["Version"], principal: form[principal]})
	for _, name := range listed.Values(list + "Result.PolicyNames.member") {
		if strings.EqualFold(name, form.Get("PolicyName")) {
			form.Set("PolicyName", name)
			body := form.Encode()
			c.HTTP.Body, c.HTTP.ContentLength = io.NopCloser(strings.NewReader(body)), int64(len(body))
		}
	}
}
