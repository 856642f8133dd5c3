package awssdk

import (
	"cmp"
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	cognito "github.com/aws/aws-sdk-go-v2/service/cognitoidentityprovider"
	"github.com/aws/aws-sdk-go-v2/service/cognitoidentityprovider/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
)

var (
	createClientInput = provider.Bind[cognito.CreateUserPoolClientInput](provider.Finish(func(r *provider.Request, in *cognito.CreateUserPoolClientInput) error {
		if in.ClientName == nil {
			in.ClientName = &r.LogicalID
		}
		return nil
	}))
	updateClientInput = provider.Bind[cognito.UpdateUserPoolClientInput](provider.Finish(func(r *provider.Request, in *cognito.UpdateUserPoolClientInput) error {
		_, id, _ := strings.Cut(r.PhysicalID, "|")
		in.ClientId = &id
		in.ClientName = aws.String(clientName(r))
		resetTokenUnits(r, in)
		return nil
	}))
)

// resetTokenUnits sends the default time unit if the template drops a token's entry from
// TokenValidityUnits but still sets its validity, such as AccessTokenValidity. Without that,
// Cognito can interpret the number in the old unit.
func resetTokenUnits(r *provider.Request, in *cognito.UpdateUserPoolClientInput) {
	units := cmp.Or(in.TokenValidityUnits, &types.TokenValidityUnitsType{})
	reset := func(token string, unit *types.TimeUnitsType, byDefault types.TimeUnitsType) {
		if *unit == "" && r.Properties.Has(token+"Validity") && r.Previous.Object("TokenValidityUnits").Has(token) {
			*unit, in.TokenValidityUnits = byDefault, units
		}
	}
	reset("AccessToken", &units.AccessToken, types.TimeUnitsTypeHours)
	reset("IdToken", &units.IdToken, types.TimeUnitsTypeHours)
	reset("RefreshToken", &units.RefreshToken, types.TimeUnitsTypeDays)
}

// clientName is the declared name, or else the logical ID under which the client was created.
func clientName(r *provider.Request) string {
	generated := r.LogicalID
	if !r.Previous.Has("ClientName") {
		generated = cmp.Or(r.Attributes.String("Name"), generated)
	}
	return cmp.Or(text(r.Properties, "ClientName"), generated)
}

// A user pool client is identified by pool|client. Its secret, if it has one, is read on demand and
// not stored in state.
func userPoolClient() provider.Resource {
	read := func(ctx context.Context, r *provider.Request) (*types.UserPoolClientType, error) {
		pool, id, _ := strings.Cut(r.PhysicalID, "|")
		out, err := cognitoClient(r.Session).DescribeUserPoolClient(ctx, &cognito.DescribeUserPoolClientInput{UserPoolId: &pool, ClientId: &id})
		if err != nil {
			return nil, err
		}
		return out.UserPoolClient, nil
	}
	attributes := func(c *types.UserPoolClientType) *value.Object {
		return value.NewObject("ClientId", aws.ToString(c.ClientId), "Name", aws.ToString(c.ClientName))
	}
	return provider.Resource{
		Type:    "AWS::Cognito::UserPoolClient",
		Adopt:   adoptComposite(func(r *provider.Request) string { return text(r.Properties, "UserPoolId") + "|" + r.PhysicalID }),
		Inputs:  []provider.Input{createClientInput},
		Updates: []provider.Input{updateClientInput},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, cognitoOnce, (*cognito.Client).CreateUserPoolClient, createClientInput)
			if err != nil {
				return provider.Created{}, err
			}
			c := out.UserPoolClient
			return provider.Created{PhysicalID: *c.UserPoolId + "|" + *c.ClientId, Attributes: attributes(c)}, nil
		},
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			out, err := provider.Invoke(ctx, r, cognitoClient, (*cognito.Client).UpdateUserPoolClient, updateClientInput)
			if err != nil {
				return provider.Updated{}, err
			}
			return provider.Updated{Attributes: attributes(out.UserPoolClient)}, nil
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			pool, id, _ := strings.Cut(r.PhysicalID, "|")
			_, err := cognitoClient(r.Session).DeleteUserPoolClient(ctx, &cognito.DeleteUserPoolClientInput{UserPoolId: &pool, ClientId: &id})
			return err
		},
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			return value.NewObject("ClientId", *childID(r), "Name", clientName(r))
		},
		Candidates: userPoolClients, Parent: "UserPoolId",
		KnownBy: []string{"UserPoolId", "ClientName"},
		Gone:    cognitoGone,
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			c, err := read(ctx, r)
			if err != nil {
				return nil, err
			}
			shape, _ := schema.Lookup(r.Type)
			return provider.Unbind(c, shape), nil
		},
	}
}
