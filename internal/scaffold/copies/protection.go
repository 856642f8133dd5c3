package copies

import (
	"regexp"

	"github.com/org/cdkd-action/engine/value"
)

var (
	protectionSetting = regexp.MustCompile(`(?i)^(delet(e|ion)_?protection|disableApiTermination)`)
	protectionOn      = regexp.MustCompile(`(?i)^(true|active|enabled|prevent-.*)$`)
)

// protection returns the setting that turns on deletion protection, or "". It can be in a list, such
// as a load balancer's attributes or a table's replicas.
func protection(properties *value.Object) string {
	for name, v := range properties.All() {
		if name == "Value" {
			name = properties.String("Key")
		}
		if text, _ := value.Text(v); protectionSetting.MatchString(name) && protectionOn.MatchString(text) {
			return name
		}
		list, _ := v.([]any)
		for _, entry := range list {
			object, _ := entry.(*value.Object)
			if setting := protection(object); setting != "" && name != "Tags" {
				return setting
			}
		}
	}
	return ""
}
