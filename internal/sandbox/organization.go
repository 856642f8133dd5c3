package sandbox

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/arn"
)

// An Organization serves several accounts at one endpoint, as AWS does. A request that is signed
// with an assumed role's credentials goes to the sandbox of that role's account.
type Organization struct {
	Caller   *Sandbox   // serves requests that do not use an assumed role
	Accounts []*Sandbox // accounts whose roles can be assumed
	// Trusts reports whether the caller may assume a role; nil allows all.
	Trusts func(roleARN string) bool
}

// sessionKey is the prefix of an assumed role's access key ID. The rest of the key is the role's
// account ID.
const sessionKey = "ASIAROLE"

func (o *Organization) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		panic(http.ErrAbortHandler) // the client is gone
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	if c := identify(r, body); c.Action == "AssumeRole" || c.Action == "AssumeRoleWithWebIdentity" {
		o.assumeRole(w, c)
		return
	}
	credential := r.Header.Get("Authorization") + r.URL.Query().Get("X-Amz-Credential")
	for _, s := range o.Accounts {
		if strings.Contains(credential, sessionKey+s.account) {
			s.ServeHTTP(w, r)
			return
		}
	}
	o.Caller.ServeHTTP(w, r)
}

func (o *Organization) assumeRole(w http.ResponseWriter, c *call) {
	role := c.form.Get("RoleArn")
	parsed, _ := arn.Parse(role) // an invalid ARN matches no account
	for _, s := range o.Accounts {
		if s.account == parsed.AccountID && (o.Trusts == nil || o.Trusts(role)) {
			fmt.Fprintf(w, `<%[1]sResponse><%[1]sResult><Credentials><AccessKeyId>%[2]s</AccessKeyId>`+
				`<SecretAccessKey>session-secret</SecretAccessKey><SessionToken>session-token</SessionToken>`+
				`<Expiration>%[3]s</Expiration></Credentials></%[1]sResult></%[1]sResponse>`,
				c.Action, sessionKey+s.account, time.Now().Add(time.Hour).UTC().Format(time.RFC3339))
			return
		}
	}
	refuse(w, c, http.StatusForbidden, "AccessDenied", "not authorized to perform: sts:"+c.Action+" on resource: "+role)
}
