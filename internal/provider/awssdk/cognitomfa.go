package awssdk

import (
	"cmp"
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/service/cognitoidentityprovider/types"

	"github.com/org/cdkd-action/internal/provider"
)

// poolFactors lists the MFA properties that CreateUserPool and UpdateUserPool do not accept.
var poolFactors = []string{
	"EnabledMfas", "EmailAuthenticationMessage", "EmailAuthenticationSubject",
	"WebAuthnFactorConfiguration", "WebAuthnRelyingPartyID", "WebAuthnUserVerification",
}

// deferMFA returns a function that removes MfaConfiguration from a create or update input if the
// template sets EnabledMfas and the pool has no active MFA factor yet. Cognito cannot enable MFA
// without a factor, so putPoolFactors sets both in a later call.
func deferMFA[In any](clear func(*In)) func(*provider.Request, *In) error {
	return func(r *provider.Request, in *In) error {
		if r.Properties.Has("EnabledMfas") && (len(r.Previous.List("EnabledMfas")) == 0 || cmp.Or(text(r.Previous, "MfaConfiguration"), "OFF") == "OFF") {
			clear(in)
		}
		return nil
	}
}

// putPoolFactors configures the MFA factors and whether MFA is required.
func putPoolFactors(ctx context.Context, r *provider.Request) error {
	in, err := poolFactorsInput.Input(r)
	if err != nil {
		return err
	}
	if in.MfaConfiguration == "" {
		in.MfaConfiguration = types.UserPoolMfaTypeOff
	}
	enabled := func(factor string) bool { return slices.Contains(texts(r.Properties, "EnabledMfas"), factor) }
	if enabled("SMS_MFA") || (!r.Properties.Has("EnabledMfas") && r.Properties.Has("SmsConfiguration")) { // without EnabledMfas, SMS is the default factor
		config, err := updatePoolInput.Input(r)
		if err != nil {
			return err
		}
		in.SmsMfaConfiguration = &types.SmsMfaConfigType{SmsAuthenticationMessage: config.SmsAuthenticationMessage, SmsConfiguration: config.SmsConfiguration}
	}
	in.SoftwareTokenMfaConfiguration = &types.SoftwareTokenMfaConfigType{Enabled: enabled("SOFTWARE_TOKEN_MFA")}
	message, subject := text(r.Properties, "EmailAuthenticationMessage"), text(r.Properties, "EmailAuthenticationSubject")
	if enabled("EMAIL_OTP") || message != "" || subject != "" {
		in.EmailMfaConfiguration = &types.EmailMfaConfigType{Message: optional(message), Subject: optional(subject)}
	}
	// When MFA is OFF, Cognito rejects a request that configures any factor, even a disabled one.
	if in.MfaConfiguration == types.UserPoolMfaTypeOff {
		in.SmsMfaConfiguration, in.SoftwareTokenMfaConfiguration, in.EmailMfaConfiguration = nil, nil, nil
	}
	if r.Properties.Has("WebAuthnRelyingPartyID") || r.Properties.Has("WebAuthnUserVerification") || r.Properties.Has("WebAuthnFactorConfiguration") {
		in.WebAuthnConfiguration = &types.WebAuthnConfigurationType{
			FactorConfiguration: types.WebAuthnFactorConfigurationType(text(r.Properties, "WebAuthnFactorConfiguration")),
			RelyingPartyId:      optional(text(r.Properties, "WebAuthnRelyingPartyID")),
			UserVerification:    types.UserVerificationType(text(r.Properties, "WebAuthnUserVerification")),
		}
	}
	_, err = cognitoClient(r.Session).SetUserPoolMfaConfig(ctx, in)
	return err
}
