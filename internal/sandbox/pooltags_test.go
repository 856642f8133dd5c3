package sandbox_test

import (
	"maps"
	"testing"

	cognito "github.com/aws/aws-sdk-go-v2/service/cognitoidentityprovider"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

func TestUserPoolIsUntaggedAndKeepsItsSettings(t *testing.T) {
	tier.Require(t, tier.Integration)
	c := cognito.NewFromConfig(start(t, sandbox.Options{Upstream: sandbox.Moto}).Config())
	created, err := c.CreateUserPool(t.Context(), &cognito.CreateUserPoolInput{
		PoolName: new("p"), DeletionProtection: "ACTIVE", UserPoolTags: map[string]string{"a": "1", "b": "2"},
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.UntagResource(t.Context(), &cognito.UntagResourceInput{ResourceArn: created.UserPool.Arn, TagKeys: []string{"a"}}); err != nil {
		t.Fatal(err)
	}
	out, err := c.DescribeUserPool(t.Context(), &cognito.DescribeUserPoolInput{UserPoolId: created.UserPool.Id})
	if err != nil {
		t.Fatal(err)
	}
	if pool := out.UserPool; !maps.Equal(pool.UserPoolTags, map[string]string{"b": "2"}) || pool.DeletionProtection != "ACTIVE" {
		t.Errorf("got tags %v and protection %q, want tag b and ACTIVE", pool.UserPoolTags, pool.DeletionProtection)
	}
}
