package awssdk

import "testing"

func TestInlinePolicyNamesIgnoreCase(t *testing.T) {
	const document = `"PolicyDocument": {"Statement": []}`
	inline := func(name string) string { return `{"Policies": [{"PolicyName": "` + name + `", ` + document + `}]}` }
	standalone := func(name string) string { return `{"PolicyName": "` + name + `", "Roles": ["r"], ` + document + `}` }
	deletes := []string{"Delete"}
	cases := map[string]exchange{
		"an interrupted rename": {
			typ: "IAM::Policy", id: "S3Access", before: standalone("s3Access"), after: standalone("S3Access"), unsure: true, lacks: deletes,
		},
		"an interrupted rename to another name": {
			typ: "IAM::Policy", id: "Old", before: standalone("s3Access"), after: standalone("S3Access"), unsure: true, lacks: deletes,
		},
	}
	for _, kind := range []string{"Role", "User", "Group"} {
		typ := "IAM::" + kind
		cases[kind+" with another spelling"] = exchange{typ: typ, before: inline("S3Access"), after: inline("s3Access"), lacks: deletes}
		cases[kind+" with another name"] = exchange{
			typ: typ, before: inline("S3Access"), after: inline("Reads"), calls: "Put" + kind + "Policy Delete" + kind + "Policy",
		}
	}
	runExchanges(t, cases)
}
