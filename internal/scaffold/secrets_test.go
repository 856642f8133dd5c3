package scaffold

import (
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

func TestEveryModeNamesWhatTheAppReadsAndOffersReferences(t *testing.T) {
	const code = "require('aws-cdk-lib'); const { API_KEY, DOMAIN, PUBLIC_KEY, AWS_SECRET_ACCESS_KEY, CDK_DEFAULT_ACCOUNT } = process.env;\n" +
		"use(app.node.tryGetContext('dbPassword'), app.node.tryGetContext('preview'))"
	for workflow, prefix := range map[string]string{"synth": "shop/", "comments": "shop/", "previews": "shop/preview/"} {
		t.Run(workflow, func(t *testing.T) {
			opt := environmentsApp(t)
			opt.Accounts, opt.Comments, opt.Previews = []string{devAccount}, workflow == "comments", workflow == "previews"
			writeFiles(t, opt.Dir, "app.js", code)
			printed := initPipeline(t, opt)
			wantText(t, printed, "Variables: API_KEY, AWS_SECRET_ACCESS_KEY, DOMAIN, PUBLIC_KEY\n     Context: dbPassword\n", true)
			const create = "     aws secretsmanager create-secret --region eu-west-1 --name "
			wantText(t, printed, "\n\n"+create+prefix+`API_KEY --secret-string "$API_KEY"`+"\n"+create+prefix+`dbPassword --secret-string "$DBPASSWORD"`+"\n\n", true)

			// A reference that was set unasked could change an app that is already deployed.
			text := readWorkflow(t, opt.Dir, workflow)
			if set := regexp.MustCompile(`(?m)^[^#\n]*resolve:.*`).FindString(text); set != "" {
				t.Errorf("the workflow sets %s", set)
			}
			text = regexp.MustCompile(`(?m)^( +)# (env:|context:|  \w+[:=].*resolve:)`).ReplaceAllString(text, "$1$2")
			var enabled struct {
				Jobs map[string]struct{ Env map[string]string }
			}
			check(t, yaml.Unmarshal([]byte(text), &enabled))
			if env := enabled.Jobs["synth"].Env; len(env) != 1 || env["API_KEY"] != "{{resolve:secretsmanager:"+prefix+"API_KEY}}" {
				t.Errorf("with the lines enabled, the job has the variables %q", env)
			}
			writeFiles(t, opt.Dir, ".github/workflows/cdkd-"+workflow+".yml", text)
			steps := readJobs(t, opt.Dir, workflow).Jobs["synth"].Steps
			wantText(t, steps[len(steps)-1].With["context"], "dbPassword={{resolve:secretsmanager:"+prefix+"dbPassword}}", true)
			printed = initPipeline(t, opt)
			wantText(t, printed, "Variables: AWS_SECRET_ACCESS_KEY, DOMAIN, PUBLIC_KEY\n\n", true)
			wantText(t, printed, "create-secret", false)
		})
	}
}

func TestSecretsAreCreatedInTheRegionOfEachEnvironment(t *testing.T) {
	opt := environmentsApp(t, "dev="+devAccount, "test="+devAccount+"/us-east-1", "prod="+prodAccount)
	writeFiles(t, opt.Dir, "app.js", "require('aws-cdk-lib'); use(process.env.API_KEY)")
	regions := regexp.MustCompile(`create-secret --region (\S+)`)
	printed := initPipeline(t, opt)
	if got := strings.Join(captures(regions, printed), " "); got != "eu-west-1 us-east-1" || strings.Count(printed, "create-secret") != 2 {
		t.Errorf("want one command for each region in:\n%s", printed)
	}
}
