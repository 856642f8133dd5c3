package catalog

func init() {
	register(entries{
		"AWS::Cognito::IdentityPool": {
			Data: Replaceable,
		},
		"AWS::Cognito::IdentityPoolRoleAttachment": {
			Parent:       "IdentityPoolId",
			PassedRoles:  []string{"authenticated", "unauthenticated"},
			OrderedLists: []string{"RoleMappings/*/RulesConfiguration/Rules"},
		},
		"AWS::Cognito::UserPool": {
			Name:        Name{Property: "UserPoolName", Max: 128, Label: true},
			IDAttribute: "UserPoolId",
			ARN:         ARN{Service: "cognito-idp", Prefix: "userpool/"},
			Protection:  Protection{Property: "DeletionProtection", Off: `"INACTIVE"`, Resends: true},
			Permissions: []Permission{
				{Actions: "cognito-idp:TagResource cognito-idp:UntagResource"},
				{If: "EmailSendingAccount AnalyticsConfiguration", Actions: linkedRole},
			},
			Removals: Removals{
				"*":                           cleared(Documented),
				"AccountRecoverySetting":      kept(cdkd(8040)),
				"AliasAttributes":             rejected(Unverified),
				"DeletionProtection":          keptOr(`"INACTIVE"`, cdkd(8040)),
				"IssuerConfiguration":         kept(cdkd(8040)),
				"MfaConfiguration":            omitted(Measured),
				"Policies":                    kept(cdkd(8040)),
				"Policies.PasswordPolicy":     keptOr(`{"MinimumLength": 8, "RequireLowercase": true, "RequireNumbers": true, "RequireSymbols": true, "RequireUppercase": true, "TemporaryPasswordValidityDays": 7}`, Measured),
				"Policies.SignInPolicy":       kept(Measured),
				"Schema":                      rejected(Unverified),
				"SmsConfiguration":            kept(cdkd(8040)),
				"UserAttributeUpdateSettings": clearWith(`{"AttributesRequireVerificationBeforeUpdate": []}`, cdkd(8040)).differs(),
				"UserPoolName":                cleared(cdkd(8040)).differs(),
				"UserPoolTier":                kept(cdkd(8040)),
				"UsernameAttributes":          rejected(Unverified),
				"UsernameConfiguration":       rejected(Unverified),
				"WebAuthnRelyingPartyID":      omitted(cdkd(8040)),
				"WebAuthnUserVerification":    omitted(cdkd(8326)),
			},
			PassedRoles: []string{"SnsCallerArn"},
			Data:        Durable,
			Replacement: Replacement{If: map[string]Condition{
				"Schema": {When: ElementRemoved, Key: "Name"},
			}},
			Unchangeable: Unchangeable{Properties: []string{"Schema"}},
			Restated:     []string{"AdminCreateUserConfig/UnusedAccountValidityDays"},
			Preserved:    "LambdaConfig",
		},
		"AWS::Cognito::UserPoolClient": {
			Ref:              LastPart,
			SecretAttributes: []string{"ClientSecret"},
			Part:             true,
			Permissions: []Permission{
				{If: "EmailSendingAccount AnalyticsConfiguration", Actions: linkedRole},
			},
			Removals: Removals{
				"*":                   cleared(Documented),
				"AccessTokenValidity": omitted(cdkd(8040)),
				"AuthSessionValidity": kept(cdkd(8040)),
				"ClientName":          cleared(cdkd(8040)).differs(),
				"EnablePropagateAdditionalUserContextData": kept(cdkd(8040)),
				"EnableTokenRevocation":                    kept(cdkd(8040)),
				"IdTokenValidity":                          omitted(cdkd(8040)),
				"PreventUserExistenceErrors":               kept(cdkd(8040)),
				"RefreshTokenRotation":                     kept(cdkd(8040)),
				"RefreshTokenValidity":                     omitted(cdkd(8040)),
				"TokenValidityUnits":                       omitted(cdkd(8040)),
			},
		},
		"AWS::Cognito::UserPoolDomain": {
			Keys: []Key{{Property: "Domain", Excludes: sameKindOfDomain}},
			Ref:  LastPart,
			Permissions: []Permission{
				{If: "CustomDomainConfig", Actions: "cloudfront:UpdateDistribution"},
			},
			Removals: Removals{
				"CustomDomainConfig":  omitted(Unverified),
				"ManagedLoginVersion": kept(cdkd(8040)),
			},
		},
		"AWS::Cognito::UserPoolGroup": {
			Parent: "UserPoolId",
			Keys:   []Key{{Property: "GroupName", Scope: []string{"UserPoolId"}, IsName: true}},
			Name:   Name{Property: "GroupName", Max: 128},
			Data:   Replaceable, // its members
			Ref:    LastPart,
			Part:   true,
			Removals: Removals{
				"Description": clearWith(`""`, cdkd(8040)).differs(),
				"Precedence":  omitted(cdkd(8040)),
				"RoleArn":     omitted(cdkd(8040)),
			},
			ZeroIsSet: []string{"Precedence"},
		},
		"AWS::Cognito::UserPoolIdentityProvider": {
			Parent: "UserPoolId",
			Keys:   []Key{{Property: "ProviderName", Scope: []string{"UserPoolId"}}},
			Ref:    LastPart,
			Part:   true,
			Removals: Removals{
				"AttributeMapping": clearWith(`{}`, cdkd(8040)).differs(),
				"IdpIdentifiers":   clearWith(`[]`, cdkd(8040)).differs(),
			},
		},
		"AWS::Cognito::UserPoolResourceServer": {
			Parent: "UserPoolId",
			Keys:   []Key{{Property: "Identifier", Scope: []string{"UserPoolId"}}},
			Ref:    LastPart,
			Part:   true,
			Removals: Removals{
				"Scopes": clearWith(`[]`, cdkd(8040)),
			},
		},
		"AWS::Cognito::UserPoolUser": {
			Ref: LastPart,
		},
	})
}
