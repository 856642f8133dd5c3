package awsconfig

import (
	"crypto/sha1"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"

	"github.com/org/cdkd-action/internal/awserror"
)

// A memoryAWS is an HTTP client without a network, so that a wrong endpoint reaches nothing.
type memoryAWS struct {
	hosts, bodies []string
	deny          bool
}

func (m *memoryAWS) Do(r *http.Request) (*http.Response, error) {
	if r.Body != nil {
		if err := r.ParseForm(); err != nil {
			return nil, err
		}
	}
	m.hosts, m.bodies = append(m.hosts, r.URL.Host), append(m.bodies, r.Form.Encode())
	status, body := http.StatusOK, `{"accessToken": "t", "expiresIn": 3600, "roleCredentials": {"accessKeyId": "A", "secretAccessKey": "s", "expiration": 4102444800000}}`
	if action := r.Form.Get("Action"); m.deny {
		status, body = http.StatusForbidden, "<ErrorResponse><Error><Code>AccessDenied</Code><Message>no</Message></Error></ErrorResponse>"
	} else if action != "" {
		body = fmt.Sprintf("<%[1]sResponse><%[1]sResult><Credentials><AccessKeyId>A</AccessKeyId><SecretAccessKey>s</SecretAccessKey>"+
			"<SessionToken>t</SessionToken><Expiration>2100-01-01T00:00:00Z</Expiration></Credentials></%[1]sResult></%[1]sResponse>", action)
	}
	return &http.Response{StatusCode: status, Header: http.Header{}, Request: r, Body: io.NopCloser(strings.NewReader(body))}, nil
}

const profiles = `
[profile keys]
aws_access_key_id = K
aws_secret_access_key = s
[profile role]
role_arn = arn:aws:iam::111122223333:role/one
source_profile = keys
[profile chain]
role_arn = arn:aws:iam::111122223333:role/two
source_profile = role
[profile endpoint]
role_arn = arn:aws:iam::111122223333:role/one
source_profile = keys
endpoint_url = http://localhost:3
[profile mfa]
role_arn = arn:aws:iam::111122223333:role/one
source_profile = keys
mfa_serial = arn:aws:iam::111122223333:mfa/phone
[profile web]
role_arn = arn:aws:iam::111122223333:role/one
web_identity_token_file = token
[profile sso]
sso_session = work
sso_account_id = 111122223333
sso_role_name = admin
[sso-session work]
sso_region = eu-west-1
sso_start_url = https://example.com/start
[profile signed-out]
sso_region = eu-west-1
sso_start_url = https://example.com/start
sso_account_id = 111122223333
sso_role_name = admin
[profile via-sso]
role_arn = arn:aws:iam::111122223333:role/one
source_profile = signed-out
[profile console]
login_session = arn:aws:iam::111122223333:user/dev
[profile process]
credential_process = false
`

// load returns the credentials of a machine that has only the profiles above and the variables in env.
func load(t *testing.T, l Loader, client *memoryAWS, env string) aws.CredentialsProvider {
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "") // restores it after the test
			os.Unsetenv(name)
		}
	}
	home := t.TempDir()
	t.Chdir(home)
	t.Setenv("HOME", home)
	expiredToken := fmt.Sprintf(".aws/sso/cache/%x.json", sha1.Sum([]byte("work")))
	if err := os.CopyFS(home, fstest.MapFS{
		"config": {Data: []byte(profiles)}, "token": {Data: []byte("a.b.c")},
		expiredToken: {Data: []byte(`{"accessToken": "t", "expiresAt": "2020-01-01T00:00:00Z", "refreshToken": "r", "clientId": "c", "clientSecret": "s"}`)},
	}); err != nil {
		t.Fatal(err)
	}
	for v := range strings.FieldsSeq("AWS_EC2_METADATA_DISABLED=true AWS_CONFIG_FILE=config AWS_SHARED_CREDENTIALS_FILE=none AWS_REGION=eu-west-1 AWS_ENDPOINT_URL=http://localhost:1 " + env) {
		name, value, _ := strings.Cut(v, "=")
		t.Setenv(name, value)
	}
	cfg, err := l.Load(t.Context(), config.WithHTTPClient(client))
	if err != nil {
		t.Fatal(err)
	}
	return cfg.Credentials
}

func TestCredentialSourcesUseTheConfiguredEndpoint(t *testing.T) {
	for env, want := range map[string][]string{
		"AWS_PROFILE=role":  {"localhost:1"},
		"AWS_PROFILE=chain": {"localhost:1", "localhost:1"},
		"AWS_PROFILE=web":   {"localhost:1"},
		"AWS_PROFILE=sso":   {"localhost:1", "localhost:1"},

		"AWS_WEB_IDENTITY_TOKEN_FILE=token AWS_ROLE_ARN=arn:aws:iam::111122223333:role/one": {"localhost:1"},

		"AWS_PROFILE=endpoint AWS_ENDPOINT_URL=":                                     {"localhost:3"},
		"AWS_PROFILE=role AWS_ENDPOINT_URL_STS=http://localhost:2":                   {"localhost:2"},
		"AWS_PROFILE=role AWS_ENDPOINT_URL_STS=http://localhost:2 AWS_ENDPOINT_URL=": {"localhost:2"},
		"AWS_PROFILE=sso AWS_ENDPOINT_URL_SSO_OIDC=http://localhost:2":               {"localhost:2", "localhost:1"},
	} {
		t.Run(env, func(t *testing.T) {
			client := &memoryAWS{}
			if _, err := load(t, Loader{}, client, env).Retrieve(t.Context()); err != nil || !slices.Equal(client.hosts, want) {
				t.Errorf("got requests to %v (%v), want %v", client.hosts, err, want)
			}
		})
	}
}

func TestMFAProfileAsksOnceForASessionOfAnHour(t *testing.T) {
	var asked []string
	client := &memoryAWS{}
	credentials := load(t, Loader{AskMFA: func(device string) string {
		asked = append(asked, device)
		return "123456"
	}}, client, "AWS_PROFILE=mfa")
	for range 2 {
		if _, err := credentials.Retrieve(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if !slices.Equal(asked, []string{"arn:aws:iam::111122223333:mfa/phone"}) {
		t.Errorf("asked for %v, want the profile's device once", asked)
	}
	if sent := client.bodies[0]; !strings.Contains(sent, "TokenCode=123456") || !strings.Contains(sent, "DurationSeconds=3600") {
		t.Errorf("sent %s, want the code and one hour", sent)
	}
}

func TestFailedSourceHasItsOwnRemedy(t *testing.T) {
	for _, tt := range []struct {
		loader        Loader
		profile, want string
	}{
		{Loader{}, "", "--profile or AWS_PROFILE"},
		{Loader{InWorkflow: true}, "", "id-token: write"},
		{Loader{}, "signed-out", "`aws sso login --profile signed-out`"},
		{Loader{}, "via-sso", "`aws sso login --profile signed-out`"},
		{Loader{}, "sso", "`aws sso login --profile sso`"},
		{Loader{}, "console", "`aws login --profile console`"},
		{Loader{}, "process", "credential_process of profile process"},
		{Loader{}, "role", "trust policy"},
		{Loader{}, "web", "trust policy"},
		{Loader{}, "mfa", "in a terminal"},
		{Loader{AskMFA: func(string) string { return "000000" }}, "mfa", "a new MFA code"},
	} {
		t.Run(tt.profile, func(t *testing.T) {
			_, err := load(t, tt.loader, &memoryAWS{deny: true}, "AWS_PROFILE="+tt.profile).Retrieve(t.Context())
			if source, ok := errors.AsType[*awserror.SourceError](err); !ok || !strings.Contains(source.Remedy(), tt.want) {
				t.Errorf("got %v (%#v), want a remedy with %q", err, source, tt.want)
			}
		})
	}
}
