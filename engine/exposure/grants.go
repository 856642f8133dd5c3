package exposure

import "github.com/org/cdkd-action/engine/value"

// grants are the types that give access without a policy document: the property that says to
// whom, and to what. Their terms are not evaluated, so any change of them counts as more.
var grants = map[string]struct{ who, what string }{
	"AWS::Cognito::IdentityPoolRoleAttachment": {"IdentityPoolId", "everything that the roles of its identities allow"},
	"AWS::EC2::VPCEndpointServicePermissions":  {"AllowedPrincipals", "connections to the endpoint service"},
	"AWS::EC2::VPCPeeringConnection":           {"PeerVpcId", "connections to the VPC"},
	"AWS::EKS::AccessEntry":                    {"PrincipalArn", "access to the cluster"},
	"AWS::EKS::PodIdentityAssociation":         {"ServiceAccount", "everything that its role allows"},
	"AWS::LakeFormation::Permissions":          {"DataLakePrincipal", "access to the data lake"},
	"AWS::LakeFormation::PrincipalPermissions": {"Principal", "access to the data lake"},
	"AWS::RAM::ResourceShare":                  {"Principals", "use of what is shared"},
	"AWS::S3::AccessGrant":                     {"Grantee", "access to the location"},
	"AWS::SSO::Assignment":                     {"PrincipalId", "everything that the permission set allows"},
}

// granted is what a resource of one of these types allows, or a user's password.
func granted(resourceType, identity string, properties *value.Object) []Rule {
	if resourceType == "AWS::IAM::User" && properties.Has("LoginProfile") {
		return []Rule{{Kind: Permission, Who: identity, What: "signing in to the console"}}
	}
	g, ok := grants[resourceType]
	if !ok || !properties.Has(g.who) {
		return nil
	}
	terms := properties.Clone()
	terms.Delete("Tags")
	return []Rule{{Kind: Permission, Who: texts(properties.Value(g.who)), What: g.what, unshown: value.JSON(terms)}}
}
