package living_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox"
)

// AWS does not return a principal as it was written. An origin access identity's canonical user reads as
// a unique ID for some seconds, and then as an ARN (cdkd issues 872 and 6854). A new role can read as its
// unique ID at first, and a deleted one does for good (cdkd issue 1515).
const (
	readerARN    = "arn:aws:iam::123456789012:role/reader"
	readerID     = "AROAEXAMPLE1234567890"
	byReader     = `{"AWS": "` + readerARN + `"}`
	byReaderID   = `{"AWS": "` + readerID + `"}`
	byIdentityID = `{"AWS": "AIDAEXAMPLE1234567890"}`
	identityID   = "E1SITE"
	identityUser = "79a59df900b949e5"
	byUser       = `{"CanonicalUser": "` + identityUser + `"}`
)

func byIdentity(id string) string {
	return `{"AWS": "arn:aws:iam::cloudfront:user/CloudFront Origin Access Identity ` + id + `"}`
}

func allows(principal string) string {
	return `{"Effect": "Allow", "Principal": ` + principal + `, "Action": "s3:GetObject", "Resource": "*"}`
}

func policyOf(statements ...string) string {
	return `{"Statement": [` + strings.Join(statements, ", ") + `]}`
}

// holdsPolicy has, by type, the properties of a resource whose policy is POLICY. The first one has the policy.
var holdsPolicy = map[string]string{
	"S3::BucketPolicy":               `"PolicyDocument": POLICY, "Bucket": "logs"`,
	"SQS::QueueInlinePolicy":         `"PolicyDocument": POLICY, "Queue": "https://sqs.us-east-1.amazonaws.com/123456789012/inbox"`,
	"KMS::Key":                       `"KeyPolicy": POLICY`,
	"IAM::Role":                      `"AssumeRolePolicyDocument": POLICY`,
	"ECR::Repository":                `"RepositoryPolicyText": POLICY`,
	"SecretsManager::ResourcePolicy": `"ResourcePolicy": POLICY, "SecretId": "db"`,
	"DynamoDB::Table":                `"ResourcePolicy": {"PolicyDocument": POLICY}, ` + table,
}

func (a *account) wantInModel(text string) {
	a.t.Helper()
	if model := string(enginetest.Must(json.Marshal(a.model("It")))); !strings.Contains(model, text) {
		a.t.Fatalf("AWS has %s, which lacks %s", model, text)
	}
}

func TestBaselineWithAUniqueIDIsComparedWithTheDeclaredPolicy(t *testing.T) {
	t.Parallel()
	for typ, properties := range holdsPolicy {
		t.Run(typ, func(t *testing.T) {
			t.Parallel()
			a := newAccount(t, sandbox.None)
			with := func(statements ...string) string {
				return strings.Replace(properties, "POLICY", policyOf(statements...), 1)
			}
			property := strings.Split(properties, `"`)[1]
			a.deployIt(typ, with(denyHTTP, allows(byReader)), with(denyHTTP, allows(byReaderID)))

			// The role is deleted, or was made again, and has lost its access.
			a.wantDrift("It." + property)

			a.change("It", "{"+with(denyHTTP, allows(byReader))+"}")
			a.wantDrift()

			for _, byHand := range []string{
				with(denyHTTP),
				with(denyHTTP, allows(byReader), public),
				with(denyHTTP, allows(`{"AWS": "arn:aws:iam::123456789012:role/other"}`)),
				`"` + property + `": null`,
			} {
				a.change("It", "{"+byHand+"}")
				a.wantDrift("It." + property)
				a.drift(cautious, 0)
				a.wantInModel(readerARN)
			}

			a.change("It", "{"+with(denyHTTP, allows(byReaderID))+"}")
			a.drift(accept, 0)
			a.wantDrift()
		})
	}
}

// addIdentity puts an origin access identity in a stack's state. The emulators cannot create one.
func (a *account) addIdentity(stack string) {
	const typ = "AWS::CloudFront::CloudFrontOriginAccessIdentity"
	enginetest.Must(a.CloudControl.Put("us-east-1", typ, map[string]any{"Id": identityID}))
	key := strings.Replace(enginetest.ShopKey, "Shop", stack, 1) + "state.json"
	stored, _ := a.S3.Object(enginetest.Bucket, key)
	record := enginetest.ParseObject(a.t, string(stored.Body))
	record.Object("resources").Set("Identity", value.NewObject("physicalId", identityID, "resourceType", typ, "provisionedBy", state.ByCloudControl,
		"properties", value.NewObject(), "attributes", value.NewObject("S3CanonicalUserId", identityUser)))
	a.S3.PutObject(enginetest.Bucket, key, enginetest.Must(value.MarshalIndent(record)))
}

func TestOriginAccessIdentityEqualsItsCanonicalUser(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		stack   string
		settled bool // when the baseline is read
	}{
		"an early baseline":                 {"Shop", false},
		"a settled baseline":                {"Shop", true},
		"another stack, early baseline":     {"Cdn", false},
		"another stack, a settled baseline": {"Cdn", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := newAccount(t, sandbox.None)
			a.deploy("Cdn", resource("Queue", "SQS::Queue", ""))
			a.deployIt("S3::BucketPolicy", `"Bucket": "site", "PolicyDocument": `+policyOf(denyHTTP, allows(byUser)), "")
			a.addIdentity(tt.stack)
			reads := func(statements ...string) { a.change("It", `{"PolicyDocument": `+policyOf(statements...)+`}`) }
			granted := allows(byIdentity(identityID))

			reads(denyHTTP, allows(byIdentityID))
			spelling := identityUser
			if tt.settled {
				spelling = identityID
				reads(denyHTTP, granted)
			}
			a.refresh()
			reads(denyHTTP, granted)
			a.wantDrift()

			reads(denyHTTP, granted, public)
			a.drift(revert, 0)
			a.wantInModel(spelling)

			reads(denyHTTP, allows(byIdentity("E2OTHER")))
			a.wantDrift("It.PolicyDocument")

			reads(denyHTTP)
			a.wantDrift("It.PolicyDocument")
			a.drift(cautious, 0)
			a.wantInModel("s3:GetObject")
		})
	}
}

func TestDeletedStatementOfAnUnknownCanonicalUserIsDrift(t *testing.T) {
	t.Parallel()
	a := newAccount(t, sandbox.None)
	a.deployIt("S3::BucketPolicy", `"Bucket": "site", "PolicyDocument": `+policyOf(denyHTTP, allows(byUser)),
		`"PolicyDocument": `+policyOf(denyHTTP, allows(byIdentity("E2OTHER"))))
	a.wantDrift()
	a.change("It", `{"PolicyDocument": `+policyOf(denyHTTP)+`}`)
	a.wantDrift("It.PolicyDocument")
}

func TestRevertKeepsADeclaredStatementThatTheBaselineLacks(t *testing.T) {
	t.Parallel()
	for typ, properties := range holdsPolicy {
		t.Run(typ, func(t *testing.T) {
			t.Parallel()
			a := newAccount(t, sandbox.None)
			with := func(statements ...string) string {
				return strings.Replace(properties, "POLICY", policyOf(statements...), 1)
			}
			a.deployIt(typ, with(denyHTTP, allows(byReader)), with(denyHTTP))
			a.change("It", "{"+with(denyHTTP, allows(byReader), public)+"}")
			a.drift(revert, 0)
			a.wantInModel(readerARN)
			a.wantDrift()
		})
	}
}

func TestRevertKeepsADeclaredPolicyThatTheBaselineLacks(t *testing.T) {
	t.Parallel()
	const (
		replica = `"Replicas": [{"Region": "us-east-1"`
		first   = `"Policies": [{"PolicyName": "first", "PolicyDocument": {"Statement": [` + denyHTTP + `]}}`
	)
	policy := `"PolicyDocument": ` + policyOf(allows(byReader))
	for typ, tt := range map[string]struct{ others, declared, baseline string }{
		"DynamoDB::GlobalTable": {table, replica + `, "ResourcePolicy": {` + policy + `}}]`, replica + `}]`},
		"IAM::Role":             {trust, first + `, {"PolicyName": "second", ` + policy + `}]`, first + `]`},
	} {
		t.Run(typ, func(t *testing.T) {
			t.Parallel()
			a := newAccount(t, sandbox.None)
			a.deployIt(typ, tt.others+", "+tt.declared, tt.baseline)
			a.wantDrift()
			a.change("It", "{"+tt.declared+"}")
			a.drift(revert, 0)
			a.wantInModel(readerARN)
		})
	}
}

func TestRevertWaitsForAPrincipalToSettle(t *testing.T) {
	t.Parallel()
	a := newAccount(t, sandbox.None)
	a.deployIt("S3::BucketPolicy", `"Bucket": "site", "PolicyDocument": `+policyOf(denyHTTP, allows(byReader)), "")
	a.change("It", `{"PolicyDocument": `+policyOf(denyHTTP)+`}`)
	a.AddFault(sandbox.Fault{Action: "GetResource", Count: 4, Replace: [2]string{readerARN, readerID}})
	a.drift(revert, 0)
}
