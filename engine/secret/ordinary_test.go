package secret_test

import (
	"slices"
	"testing"

	"github.com/org/cdkd-action/engine/secret"
)

func keyReference(key string) string {
	return "{{resolve:secretsmanager:db:SecretString:" + key + "::}}"
}

func TestOrdinaryWordIsRedactedOnlyAtItsOwnPath(t *testing.T) {
	for _, tt := range []struct {
		expression, plaintext string
		searched              bool
	}{
		{keyReference("username"), "postgres", false},
		{keyReference("username"), "sixteen_letters1", false},
		{keyReference("engine"), "aurora-mysql", false},
		{keyReference("host"), "shop.cluster-abcdefghijkl.us-east-1.rds.amazonaws.com", false},
		{keyReference("port"), "5432", false},
		{keyReference("dbname"), "shop", false},
		{"{{resolve:secretsmanager:arn:aws:secretsmanager:us-east-1:123456789012:secret:db-AbCdEf:SecretString:username::}}", "admin", false},

		{keyReference("username"), "seventeen_letters", true},
		{keyReference("username"), "me@example.com", true},
		{keyReference("host"), "user:pass@host", true},
		{keyReference("password"), "postgres", true},
		{"{{resolve:secretsmanager:username}}", "postgres", true},
		{"{{resolve:ssm-secure:username}}", "postgres", true},
	} {
		var announced []string
		set := secret.NewSet(func(text string) { announced = append(announced, text) })
		set.Add(tt.plaintext, tt.expression)
		if masked := set.Contains("x " + tt.plaintext + " y"); masked != tt.searched || slices.Contains(announced, tt.plaintext) != tt.searched {
			t.Errorf("%s = %s: masked %v, announced %q; want %v", tt.expression, tt.plaintext, masked, announced, tt.searched)
		}
		if got, _ := set.Redact(tt.plaintext, tt.expression); got != tt.expression {
			t.Errorf("%s is stored as %v", tt.expression, got)
		}
	}
}

func TestOrdinaryWordThatIsAlsoPasswordIsMasked(t *testing.T) {
	for _, keys := range [][]string{{"username", "password"}, {"password", "username"}} {
		set := &secret.Set{}
		for _, key := range keys {
			set.Add("postgres", keyReference(key))
		}
		if got := set.Mask("login postgres"); got != "login ***" {
			t.Errorf("after %v: got %q", keys, got)
		}
	}
}

func TestStoredTextNeverHasMaskInside(t *testing.T) {
	set := &secret.Set{}
	set.Add("correct-horse", keyReference("password"))
	set.Add("correct-horse", keyReference("other"))
	set.AddDerived("a-derived-value")
	for _, text := range []string{"db://correct-horse@host", "x a-derived-value y"} {
		if got, paths := set.Redact(text, nil); got != secret.Masked || len(paths) != 1 {
			t.Errorf("%s is stored as %v with the masked paths %v; want a whole mask", text, got, paths)
		}
	}
}

func TestResourceNameIsNotMistakenForAKey(t *testing.T) {
	const key, role = "aB3dE6gH9jK2mN5pQ8sT1vW4yZ7bC0eF3hI6kL9n", "arn:aws:iam::123456789012:role/Shop-"
	for text, hides := range map[string]bool{
		role + key: false,
		"targetgroup/Shop-LbHttpsApiGroup1A2B3C4D/1a2b3c4d5e6f7a8b": false,
		role + "Job," + key: true,
		role + "Job:" + key: true,
		role + "Job " + key: true,
	} {
		if got := secret.Discreet(text); (got != text) != hides {
			t.Errorf("%s became %s", text, got)
		}
	}
}
