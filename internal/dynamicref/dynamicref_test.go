package dynamicref

import (
	"slices"
	"testing"
)

func TestFindParsesEveryFormOfReference(t *testing.T) {
	const secret = "arn:aws:secretsmanager:eu-west-1:111122223333:secret:db-AbCdEf"
	const parameter = "arn:aws:ssm:eu-west-1:111122223333:parameter/a/b"
	for _, c := range []struct {
		inner, name, key string
		selectors        int
		valid, literal   bool
	}{
		{"ssm:/a/b", "/a/b", "", 0, true, true},
		{"ssm:/a/b:3", "/a/b", "", 1, true, true},
		{"ssm-secure:" + parameter + ":3", parameter, "", 1, true, true},
		{"secretsmanager:rds!db-1", "rds!db-1", "", 0, true, true},
		{"secretsmanager:db:SecretString:::", "db", "", 4, true, true},
		{"secretsmanager:" + secret + ":SecretString:a key::", secret, "a key", 4, true, true},
		{"secretsmanager:arn:aws", "arn:aws", "", 0, true, true},
		{"ssm:/${Name", "/${Name", "", 0, true, false},
		{"secretsmanager:db:SecretString:${Key", "db", "${Key", 2, true, false},
		{"ssm:", "", "", 0, false, false},
		{"ssm", "", "", 0, false, false},
		{"vault:x", "x", "", 0, false, false},
	} {
		text := "{{resolve:" + c.inner + "}}"
		found := Find("a" + text + "b" + text)
		if len(found) != 2 {
			t.Fatalf("%s: found %+v, want it twice", text, found)
		}
		r := found[0]
		if r.Text != text || r.Name != c.name || r.JSONKey() != c.key || len(r.Selectors) != c.selectors {
			t.Errorf("%s: got %+v with key %q, want %+v", text, r, r.JSONKey(), c)
		}
		if r.Valid() != c.valid || r.Literal() != c.literal {
			t.Errorf("%s: valid %v, literal %v; want %v, %v", text, r.Valid(), r.Literal(), c.valid, c.literal)
		}
		if got := Split("a" + text + "b" + text); !slices.Equal(got, []string{"a", "b", ""}) {
			t.Errorf("%s: split into %q", text, got)
		}
	}
}

func TestAnUnfinishedReferenceIsText(t *testing.T) {
	for _, text := range []string{"", "{{resolve:ssm:/a", "{{resolve:ssm:/a}", "{{ssm:/a}}"} {
		if Contains(text) || Find(text) != nil {
			t.Errorf("%q is read as a reference", text)
		}
	}
}
