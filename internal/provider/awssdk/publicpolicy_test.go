package awssdk

import (
	"strings"
	"testing"
	"time"
)

// The messages are those of S3's guide to "Access Denied" errors, and of earlier public reports.
func TestBucketPolicyIsRetriedOnlyWhileBlockPublicAccessRejectsIt(t *testing.T) {
	const denied = `AccessDenied: User: arn:aws:iam::123456789012:user/u is not authorized to perform: s3:PutBucketPolicy on resource: "arn:aws:s3:::b" because `
	const (
		prevented = denied + "public policies are prevented by the BlockPublicPolicy setting in S3 Block Public Access."
		blocked   = denied + "public policies are blocked by the BlockPublicPolicy block public access setting."
	)
	for name, c := range map[string]struct {
		script []string
		err    string
		within time.Duration
	}{
		"the block is lifted":       {script: failing(3, prevented, `{}`), within: 4 * time.Second},
		"the earlier message":       {script: failing(3, blocked, `{}`), within: 4 * time.Second},
		"the block stays":           {script: failing(4, prevented, "!"+prevented), err: "BlockPublicPolicy", within: 31 * time.Second},
		"the permission is missing": {script: []string{"!" + denied + "no identity-based policy allows the s3:PutBucketPolicy action"}, err: "no identity-based policy", within: 200 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			withFakeAWS(t, emptyXML(), func(f *fakeAWS) {
				start := time.Now()
				exchange{
					typ: "S3::BucketPolicy", before: `{"Bucket": "b", "PolicyDocument": {}}`, after: `{"Bucket": "b", "PolicyDocument": {"Statement": []}}`,
					responses: responses{"PutBucketPolicy": c.script}, err: c.err, calls: strings.TrimSpace(strings.Repeat("PutBucketPolicy ", len(c.script))),
				}.run(f)
				if took := time.Since(start); took > c.within {
					f.t.Errorf("took %s of virtual time; want at most %s", took, c.within)
				}
			})
		})
	}
}
