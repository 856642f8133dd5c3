package sandbox

import (
	"bytes"
	"fmt"
	"html"
)

// withTopicOwnerCondition corrects the default policy in kumo's answer to GetTopicAttributes. Kumo's allows
// anyone, while SNS's names the topic and allows only its owner:
// https://docs.aws.amazon.com/sns/latest/api/API_GetTopicAttributes.html
func withTopicOwnerCondition(answer []byte, topic, owner string) []byte {
	const actions = `"SNS:ListSubscriptionsByTopic","SNS:Publish"],`
	wrong := actions + `"Resource":"*"}]}`
	right := actions + fmt.Sprintf(`"Resource":%q,"Condition":{"StringEquals":{"AWS:SourceOwner":%q}}}]}`, topic, owner)
	return bytes.Replace(answer, []byte(html.EscapeString(wrong)), []byte(html.EscapeString(right)), 1)
}
