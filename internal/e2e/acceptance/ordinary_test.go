package acceptance

import (
	_ "embed"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/apigateway"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/internal/sandbox"
)

//go:embed testdata/ordinary-app.js
var ordinarySource []byte

// A strictAccount is an account that refuses the requests that AWS refuses.
type strictAccount struct {
	*Cloud
	box *sandbox.Sandbox
}

func startStrictAccount(t *testing.T) strictAccount {
	return startStrictAccountWith(t, sandbox.Options{Stock: &stock})
}

func startStrictAccountWith(t *testing.T, o sandbox.Options) strictAccount {
	o.Upstream, o.Strict = sandbox.Moto, true
	box, err := sandbox.StartFor(t, o)
	check(t, err)
	t.Cleanup(func() { box.Close() })
	box.S3.AddBucket("cdkd-state-"+DevAccount, EdgeRegion, "")
	box.S3.AddBucket("cdk-hnb659fds-assets-"+DevAccount+"-"+EdgeRegion, EdgeRegion, "")
	c := &Cloud{Dir: t.TempDir(), t: t, plans: newPlanCheck(t)}
	c.Env = append(box.Env(), "PATH="+os.Getenv("PATH"), "HOME="+c.Dir, c.plans.variable())
	return strictAccount{c, box}
}

// ordinaryResources describes what AWS holds for ordinary-app.js.
type ordinaryResources struct {
	AccessLogs []string // the construct ID of each stage's log group
	OnFailure  []string // the construct ID of each mapping's destination, or ""
	Queues     []string // without the hashes of logical IDs
	// Secrets has the construct ID of the secret that each variable SECRET_* names, or the error of its lookup.
	Secrets map[string]string
}

var (
	logicalIDHash = regexp.MustCompile(`[0-9A-F]{8}`)
	constructID   = regexp.MustCompile(`([A-Za-z]+)[0-9A-F]{8}[^A-Z]*$`)
)

func constructOf(name string) string {
	if match := constructID.FindStringSubmatch(name); match != nil {
		return match[1]
	}
	return name
}

func (a strictAccount) want(want ordinaryResources) {
	a.t.Helper()
	got := ordinaryResources{AccessLogs: a.accessLogs(), OnFailure: a.destinations(), Queues: a.queues(), Secrets: a.secretsOfFunctions()}
	if diff := cmp.Diff(want, got); diff != "" {
		a.t.Fatalf("resources (-want +got):\n%s", diff)
	}
}

func (a strictAccount) accessLogs() (groups []string) {
	ctx, client := a.t.Context(), apigateway.NewFromConfig(a.box.LenientConfig())
	apis, err := client.GetRestApis(ctx, nil)
	check(a.t, err)
	for _, api := range apis.Items {
		stage, err := client.GetStage(ctx, &apigateway.GetStageInput{RestApiId: api.Id, StageName: new("prod")})
		check(a.t, err)
		if stage.AccessLogSettings == nil {
			continue
		}
		_, name, _ := strings.Cut(aws.ToString(stage.AccessLogSettings.DestinationArn), ":log-group:")
		_, err = cloudwatchlogs.NewFromConfig(a.box.LenientConfig()).DescribeLogStreams(ctx, &cloudwatchlogs.DescribeLogStreamsInput{LogGroupName: &name})
		check(a.t, err)
		groups = append(groups, constructOf(name))
	}
	return groups
}

func (a strictAccount) destinations() (queues []string) {
	out, err := lambda.NewFromConfig(a.box.LenientConfig()).ListEventSourceMappings(a.t.Context(), nil)
	check(a.t, err)
	for _, mapping := range out.EventSourceMappings {
		var arn string
		if config := mapping.DestinationConfig; config != nil && config.OnFailure != nil {
			arn = aws.ToString(config.OnFailure.Destination)
		}
		queues = append(queues, constructOf(arn))
	}
	return queues
}

// queues returns the queues that the app names.
func (a strictAccount) queues() (names []string) {
	out, err := sqs.NewFromConfig(a.box.LenientConfig()).ListQueues(a.t.Context(), nil)
	check(a.t, err)
	for _, url := range out.QueueUrls {
		if strings.HasSuffix(url, "-jobs") {
			names = append(names, logicalIDHash.ReplaceAllString(path.Base(url), ""))
		}
	}
	return names
}

func (a strictAccount) secretsOfFunctions() map[string]string {
	functions, err := lambda.NewFromConfig(a.box.LenientConfig()).ListFunctions(a.t.Context(), nil)
	check(a.t, err)
	client, found := secretsmanager.NewFromConfig(a.box.LenientConfig()), map[string]string{}
	for _, function := range functions.Functions {
		if function.Environment == nil {
			continue
		}
		for variable, name := range function.Environment.Variables {
			if !strings.HasPrefix(variable, "SECRET_") {
				continue
			}
			secret, err := client.GetSecretValue(a.t.Context(), &secretsmanager.GetSecretValueInput{SecretId: &name})
			if err != nil {
				found[variable] = name + ": " + err.Error()
			} else {
				found[variable] = constructOf(*secret.Name)
			}
		}
	}
	return found
}

func TestOrdinaryAppInAStageDeploysUpdatesRollsBackAndIsDestroyed(t *testing.T) {
	t.Parallel()
	apps := variantAssemblies(t, ordinarySource, []string{"first", "second", "broken"})
	a := startStrictAccount(t)
	resources := ordinaryResources{
		AccessLogs: []string{"AccessLogs"},
		OnFailure:  []string{"Failures"},
		Queues:     []string{"Prod-Shop-WorkNestedStackWorkNestedStackResource-jobs"},
		Secrets:    map[string]string{"SECRET_TOKEN": "Token"},
	}
	a.Run(0, "deploy", "Prod/*", "--yes", "--app", apps["first"])
	a.want(resources)

	a.Run(0, "deploy", "Prod/*", "--yes", "--app", apps["second"], "--force-stateful-recreation", "true")
	resources.AccessLogs, resources.OnFailure = []string{"NewAccessLogs"}, []string{""}
	a.want(resources)

	a.box.AddFault(sandbox.Fault{Action: "PutParameter", Code: "ValidationException"})
	output := a.Run(1, "deploy", "Prod/*", "--yes", "--app", apps["broken"])
	if !strings.Contains(output, "rolled back") {
		t.Error("the deploy was not rolled back")
	}
	a.want(resources)
	a.Run(0, "diff", "Prod/*", "--fail", "--app", apps["second"])
	a.Run(0, "drift", "Prod-Shop")

	a.Run(0, "destroy", "Prod/*", "--yes", "--app", apps["second"])
	a.want(ordinaryResources{Secrets: map[string]string{}})
}

func TestSecretNameReachesOtherStacksAndNestedStacks(t *testing.T) {
	t.Parallel()
	const variant = "first+distantSecrets"
	app := variantAssemblies(t, ordinarySource, []string{variant})[variant]
	a := startStrictAccount(t)
	a.Run(0, "deploy", "Prod/*", "--yes", "--app", app)
	a.want(ordinaryResources{Secrets: map[string]string{
		"SECRET_OWN": "Signing", "SECRET_NESTED": "Signing", "SECRET_PARENT": "Token", "SECRET_OTHER_STACK": "Shared", "SECRET_DATABASE": "PostgresSecret",
	}})
	a.Run(0, "diff", "Prod/*", "--fail", "--app", app)
}
