package catalog

import "time"

func init() {
	register(entries{
		"AWS::IAM::AccessKey": {
			IDAttribute:      "Id",
			SearchProperties: []string{"UserName"},
			Removals: Removals{
				"Status": resetTo(`"Active"`, Unverified),
			},
			SecretAttributes: []string{"SecretAccessKey"},
			SecretHint:       "AWS returns it only for a new key, so increase Serial; if the user already has two keys, delete the unused one first",
			Handover:         Duplicate,
		},
		"AWS::IAM::Group": {
			Keys:             []Key{{Property: "GroupName", IsName: true}},
			Name:             Name{Property: "GroupName", Max: 128},
			GlobalName:       true,
			AttributeSources: map[string][]string{"Arn": {"Path"}},
			Removals: Removals{
				"ManagedPolicyArns": cleared(cdkd(8040)),
				"Path":              resetTo(`"/"`, cdkd(8040)).differs(),
				"Policies":          cleared(cdkd(8040)),
			},
		},
		"AWS::IAM::InstanceProfile": {
			Name:           Name{Property: "InstanceProfileName", Max: 128},
			GlobalName:     true,
			CreateDefaults: map[string]string{"Path": "/"},
			PassedRoles:    []string{"Roles"},
			// The create adds a tag that marks the profile as owned by the stack.
			Permissions: []Permission{{Actions: "iam:TagInstanceProfile"}},
		},
		"AWS::IAM::ManagedPolicy": {
			Keys:                []Key{{Property: "ManagedPolicyName", IsName: true}},
			Name:                Name{Property: "ManagedPolicyName", Max: 128},
			GlobalName:          true,
			CreateDefaults:      map[string]string{"Path": "/"},
			SearchProperties:    []string{"Path"},
			UncheckedUniqueName: true,
			Removals: Removals{
				"Groups": cleared(cdkd(8040)),
				"Roles":  cleared(cdkd(8040)),
				"Users":  cleared(cdkd(8040)),
			},
			// The create adds a tag that marks the policy as owned by the stack.
			Permissions: []Permission{{Actions: "iam:TagPolicy"}},
		},
		"AWS::IAM::OIDCProvider": {
			Keys: []Key{{Property: "Url", IsName: true, Dictated: true}},
			Removals: Removals{
				"ClientIdList":   cleared(cdkd(8040)),
				"ThumbprintList": omitted(Unverified),
			},
		},
		"AWS::IAM::Policy": {
			Slot:          Slot{ID: []string{"PolicyName"}, Exclusive: true},
			Name:          Name{Property: "PolicyName", Max: 64},
			Resend:        "the request overwrites the policy of that name",
			Part:          true,
			Spread:        Spread{Key: "PolicyName", Targets: []string{"Roles", "Users", "Groups"}},
			NeedsNoRoutes: true,
			Removals: Removals{
				"Groups": cleared(Unverified),
				"Roles":  cleared(Unverified),
				"Users":  cleared(Unverified),
			},
			Handover: CopyFirst,
		},
		"AWS::IAM::Role": {
			Name:           Name{Property: "RoleName", Max: 64},
			GlobalName:     true,
			CreateDefaults: map[string]string{"Path": "/"},
			NeedsNoRoutes:  true,
			// Duration here is the time that a new role takes to become usable by other services.
			Duration: 10 * time.Second,
			Removals: Removals{
				"Description":         clearWith(`""`, cdkd(8040)),
				"ManagedPolicyArns":   cleared(cdkd(8040)),
				"MaxSessionDuration":  resetTo(`3600`, cdkd(8040)).differs(),
				"PermissionsBoundary": cleared(cdkd(8040)),
				"Policies":            cleared(cdkd(8040)),
			},
			Replacement: Replacement{Always: []string{"RoleName"}},
			Harmless:    []string{"MaxSessionDuration"},
		},
		"AWS::IAM::ServiceLinkedRole": {
			Unfindable: "service-linked roles have no ownership tag, and the service may have created this one",
			Removals: Removals{
				"Description": cleared(cdkd(8040)).differs(),
			},
		},
		"AWS::IAM::User": {
			Name:             Name{Property: "UserName", Max: 64},
			GlobalName:       true,
			AttributeSources: map[string][]string{"Arn": {"Path"}},
			Removals: Removals{
				"Groups":                             cleared(cdkd(8040)),
				"LoginProfile":                       cleared(Unverified),
				"LoginProfile.PasswordResetRequired": resetTo(`false`, cdkd(7898)).differs(),
				"ManagedPolicyArns":                  cleared(cdkd(8040)),
				"Path":                               resetTo(`"/"`, cdkd(8040)).differs(),
				"PermissionsBoundary":                cleared(cdkd(8040)),
				"Policies":                           cleared(cdkd(8040)),
			},
			Credentials: []string{"LoginProfile"},
		},
		"AWS::IAM::UserToGroupAddition": {
			Resend:   "adding an existing member has no effect",
			Spread:   Spread{Key: "GroupName", Targets: []string{"Users"}},
			Handover: Overwrite,
		},
	})
}
