package scaffold

import (
	"archive/zip"
	"encoding/base64"
	"fmt"
	"io"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

const (
	partnerKey   = "9fQ2xL7mZp4Rt8Vw1Yb6"
	exampleKey   = "EXAMPLE0123456789KEY"
	keyReference = "{{resolve:secretsmanager:shop/API_KEY}}"
)

func TestTheActionJudgesVariablesAsTheProgramDoes(t *testing.T) {
	tier.Require(t, tier.Integration) // needs Node.js
	run(t, "../..", "node", "-e", `
		const assert = require('node:assert');
		const { isSecretVariable, isSecretVariableName } = require('./synth/secret-variables.cjs');
		for (const c of require('./engine/secret/testdata/variables.json')) {
			assert.deepEqual({ ...c, secretName: isSecretVariableName(c.name), secret: isSecretVariable(c.name, c.value) }, c);
		}`)

	// No table of cases would notice a word that only one list has.
	lists, word := regexp.MustCompile(`(?s)(?:secretWords|notSecret|environmentWords|SECRET_WORDS|NOT_SECRET|ENVIRONMENT_WORDS) = \[(?:\]string\{)?([^}\]]*)`), regexp.MustCompile(`\w+`)
	wordsIn := func(source string) string {
		var all []string
		for _, list := range lists.FindAllStringSubmatch(source, -1) {
			all = append(all, fmt.Sprint(word.FindAllString(list[1], -1)))
		}
		return fmt.Sprint(all)
	}
	program := wordsIn(readText(t, "../../engine/secret/sensitive.go") + readText(t, "../../engine/secret/variable.go"))
	action := wordsIn(readText(t, "../../synth/secret-variables.cjs"))
	if program != action || program == "[]" {
		t.Errorf("the program has the words\n%s\nand the action\n%s", program, action)
	}
}

// zipped returns an archive with a file that has text, after one that has the signature of a file's header.
func zipped(t *testing.T, name, text string) string {
	var out strings.Builder
	archive := zip.NewWriter(&out)
	for _, file := range []struct {
		header zip.FileHeader
		text   string
	}{
		{zip.FileHeader{Name: "data"}, "PK\x03\x04\x00\x00\x00\x00\x08\x00" + strings.Repeat("\xff", 40)},
		{zip.FileHeader{Name: name, Method: zip.Deflate}, strings.Repeat("key="+text+"\n", 50)},
	} {
		w, err := archive.CreateHeader(&file.header)
		check(t, err)
		_, err = io.WriteString(w, file.text)
		check(t, err)
	}
	check(t, archive.Close())
	wantText(t, out.String(), text, false)
	return out.String()
}

func TestAnAssemblyWithAJobsSecretIsNotUploaded(t *testing.T) {
	const template, code, library = "Shop.template.json", "asset.1/index.js", "asset.1/node_modules/a/index.js"
	const leak, unresolved = "The value of the variable API_KEY is in cdk.out/", "The variable API_KEY is a dynamic reference"
	const encoded, secretName = "is a dynamic reference, and the app encoded it", "prod/shop/database"
	const databaseURL, token = "postgres://shop:" + partnerKey + "@db.example.com/shop", "ghp_" + partnerKey
	basicAuth := base64.StdEncoding.EncodeToString([]byte("user:" + keyReference))
	for _, c := range []struct{ name, variable, inputs, file, text, want string }{
		{"named for an environment", "API_TOKEN_PROD=" + partnerKey, "", template, partnerKey, "The value of the variable API_TOKEN_PROD"},
		{"a URL with a password", "DATABASE_URL=" + databaseURL, "", template, databaseURL, "The value of the variable DATABASE_URL"},
		{"a secret's name for an environment", "DB_SECRET_NAME_PROD=" + secretName, "", template, secretName, ""},
		{"a secret's name in a reference", "API_KEY=" + secretName, "", template, "{{resolve:secretsmanager:" + secretName + ":SecretString:::}}", ""},
		{"a secret's name in an ARN", "API_KEY=" + secretName, "", template, "arn:aws:secretsmanager:eu-west-1:111111111111:secret:" + secretName, ""},
		{"a secret's name in an ARN after the partition", "API_KEY=" + secretName, "", template, `},":secretsmanager:eu-west-1:111111111111:secret:` + secretName, ""},
		{"a secret's name in an ARN after the account", "API_KEY=" + secretName, "", template, `{"Ref":"AWS::AccountId"},":secret:` + secretName + "-??????", ""},
		{"a secret's name in an ARN across two chunks", "API_KEY=" + secretName, "", code, strings.Repeat(" ", 4<<20-10) + "{{resolve:secretsmanager:" + secretName + strings.Repeat(" ", 1<<16), ""},
		{"in a reference and elsewhere", "API_KEY=" + secretName, "", template, "{{resolve:secretsmanager:" + secretName + "}}" + secretName, leak},
		{"after an ARN", "API_KEY=" + partnerKey, "", template, "arn:aws:sns:eu-west-1:111111111111:jobs," + partnerKey, leak},
		{"after a reference to a user's name", "API_KEY=" + partnerKey, "", template, `{"Ref":"User"},":` + partnerKey, leak},
		{"a token in place of a secret's name", "API_KEY=" + token, "", template, "{{resolve:secretsmanager:" + token + "}}", leak},
		{"a reference in Base64", "API_KEY=" + keyReference, "", template, basicAuth, encoded},
		{"a reference in Base64 in a bundle", "API_KEY=" + keyReference, "", code, basicAuth, encoded},
		{"a reference in a URL's encoding", "API_KEY=" + keyReference, "", template, url.QueryEscape(keyReference), encoded},
		{"an intended reference in Base64", "API_KEY=" + keyReference, "public-variables: API_KEY", template, basicAuth, ""},
		{"a reference that only another environment uses", "API_KEY=" + keyReference, "", template, "{}", ""},
		{"in a template", "API_KEY=" + partnerKey, "", template, partnerKey, leak + template},
		{"in a Stage", "API_KEY=" + partnerKey + "\n", "", "assembly-Prod/" + template, partnerKey, leak},
		{"in a bundle", "API_KEY=" + partnerKey, "", code, partnerKey, leak},
		{"across two chunks of a large file", "API_KEY=" + partnerKey, "", code, strings.Repeat("\x00", 8<<20-5) + partnerKey, leak},
		{"in a JAR file", "API_KEY=" + partnerKey, "", "asset.1.jar", zipped(t, "app.properties", partnerKey), leak + "asset.1.jar/app.properties"},
		{"a placeholder that an archive has too", "API_KEY=password123", "", "asset.1.zip", zipped(t, "sdk/examples.json", "password123"), ""},
		{"a weak password in an archive's settings", "API_KEY=password123", "", "asset.1.war", zipped(t, "application.yml", "password123"), leak},
		{"in a JAR file in an archive", "API_KEY=" + partnerKey, "", "asset.1.zip", zipped(t, "lib/a.jar", zipped(t, "A.class", partnerKey)), leak + "asset.1.zip/lib/a.jar/A.class"},
		{"an example that an archive has too", "API_KEY=" + exampleKey, "", "asset.1.zip", zipped(t, "sts.json", exampleKey), ""},
		{"in a package", "API_KEY=" + partnerKey, "", library, partnerKey, leak},
		{"in a file's name too", "API_KEY=" + partnerKey, "", "asset.1/" + partnerKey, partnerKey, leak + "asset.1/***"},
		{"in JSON within JSON", "API_KEY=line \"1\"\nline 2", "", template, `"{\"key\":\"line \\\"1\\\"\\nline 2\"}"`, leak},
		{"in a URL", "API_KEY=a/b+c=12345", "", template, "?key=a%2Fb%2Bc%3D12345", leak},
		{"in Base64", "API_KEY=" + partnerKey, "", template, base64.StdEncoding.EncodeToString([]byte("user:" + partnerKey)), leak},
		{"from the context input", "A=", "context: apiKey=" + partnerKey, template, partnerKey, "The value of the context key apiKey"},
		{"listed as public", "API_KEY=" + partnerKey, `public-variables: "A_KEY, B_KEY\nAPI_KEY # for maps"`, template, partnerKey, ""},
		{"another is listed as public", "API_KEY=" + partnerKey, "public-variables: MAPS_API_KEY", template, partnerKey, leak},
		{"named as public", "NEXT_PUBLIC_API_KEY=" + partnerKey, "", code, partnerKey, ""},
		{"a token that only the installation uses", "NPM_TOKEN=" + partnerKey, "", template, "{}", ""},
		{"an account ID", "AWS_ACCOUNT_ID=111111111111", "", template, "111111111111", ""},
		{"a placeholder that a package has too", "API_KEY=password123", "", library, "password123", ""},
		{"a weak password in the app's code", "API_KEY=password123", "", code, "password123", leak},
		{"a reference in a template", "API_KEY=" + keyReference, "", template, keyReference, ""},
		{"a reference in a bundle", "API_KEY=" + keyReference, "", code, keyReference, unresolved},
		{"a reference in a Docker build", "API_KEY=" + keyReference, "", "Shop.assets.json", keyReference, unresolved},
		{"an intended reference in a bundle", "API_KEY=" + keyReference, "public-variables: API_KEY", code, keyReference, ""},
		{"a reference that no variable has", "API_KEY=" + keyReference, "", code, "{{resolve:ssm:other}}", ""},
		{"a reference in a copy of the workflow", "API_KEY=" + keyReference, "", "asset.1/.github/workflows/synth.yml", keyReference, ""},
		{"a reference in a copy of the environments", "API_KEY=" + keyReference, "", "asset.1/" + environments.File, keyReference, ""},
		{"a reference in a product's template", "API_KEY=" + keyReference, "", "asset.1.json", `{"Resources": {"A": {"Type": "AWS::SSM::Parameter", "Value": "` + keyReference, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := withApp(t, "cp -R written/. cdk.out", "written/"+c.file, c.text)
			r.Env = append(r.Env, c.variable)
			result := r.try(synthJob("install: false, "+c.inputs), "push")
			_, message, _ := strings.Cut(result.Log, "::error")
			wantText(t, message, c.want, true)
			wantText(t, message, partnerKey, false)
			if passes := c.want == ""; passes != (result.Err == nil) || passes != (r.uploaded() != nil) {
				t.Errorf("got %v", result.Err)
			}
		})
	}
}

// The CDK's stack traces have the workspace's path, which has the repository's name.
func TestAValueInTheWorkspacesPathIsNoSecret(t *testing.T) {
	r := withApp(t, `echo "at $GITHUB_WORKSPACE/app.js" >cdk.out/Shop.metadata.json`)
	r.Env = append(r.Env, "SONAR_PROJECT_KEY="+t.Name()) // a temporary directory is named for its test
	r.run(synthJob("install: false"), "push")
	wantText(t, r.uploaded()["Shop.metadata.json"], t.Name(), true)
}

func TestAnEnvironmentsSecretIsNotUploadedUntilItIsAReference(t *testing.T) {
	file := func(value string) string {
		return `{"environments": [{"name": "dev"}, {"name": "prod", "variables": {"API_KEY": "` + value + `"}}]}`
	}
	r := withApp(t, `echo "$API_KEY" >cdk.out/Shop.template.json`, environments.File, file("${PARTNER}"))
	r.Env = append(r.Env, "PARTNER="+partnerKey)
	log := r.try(synthJob("install: false"), "push").Log
	wantText(t, log, "set API_KEY to a reference such as {{resolve:secretsmanager:NAME}}", true)
	wantText(t, log, "The environment prod was not synthesized", true)
	wantText(t, log, partnerKey, false)
	if files := r.uploaded(); files != nil {
		t.Errorf("uploaded %q", files)
	}

	writeFiles(t, r.source, environments.File, file(keyReference))
	r.run(synthJob("install: false"), "push")
	wantFiles(t, r.uploaded(), map[string]string{"prod/Shop.template.json": keyReference + "\n"})
}
