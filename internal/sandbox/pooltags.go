package sandbox

import (
	"encoding/json"
	"net/http"
	"path"
)

// untagPool serves cognito-idp:UntagResource, which moto lacks. Moto's UpdateUserPool replaces all
// settings, so untagPool sends the pool's description back without the tags.
func (s *Sandbox) untagPool(w http.ResponseWriter, c *call) {
	var in struct {
		ResourceArn string
		TagKeys     []string
	}
	if err := json.Unmarshal(c.body, &in); err != nil {
		refuse(w, c, http.StatusBadRequest, "InvalidParameterException", err.Error())
		return
	}
	pool := map[string]json.RawMessage{}
	pool["UserPoolId"], _ = json.Marshal(path.Base(in.ResourceArn))
	send := func(action string) *answer {
		body, _ := json.Marshal(pool)
		r, out := kumoRequest(c.http, c.http.URL, body), newAnswer()
		r.Header.Set("X-Amz-Target", "AWSCognitoIdentityProviderService."+action)
		s.upstream.ServeHTTP(out, r)
		return out
	}
	out := send("DescribeUserPool")
	described := struct{ UserPool map[string]json.RawMessage }{pool}
	var tags map[string]string
	if json.Unmarshal(out.body.Bytes(), &described) == nil && json.Unmarshal(pool["UserPoolTags"], &tags) == nil {
		for _, key := range in.TagKeys {
			delete(tags, key)
		}
		pool["UserPoolTags"], _ = json.Marshal(tags)
		out = send("UpdateUserPool")
	}
	out.send(w)
}
