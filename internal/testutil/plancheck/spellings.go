package plancheck

import (
	"slices"
	"strings"
)

// apiSpellings maps the template values that an API spells differently to the text of its request.
var apiSpellings = map[leaf]string{
	{".AccessControl", "LogDeliveryWrite"}: "log-delivery-write",
	{".EnabledMfas", "SOFTWARE_TOKEN_MFA"}: "SoftwareTokenMfaConfiguration.Enabled\ntrue",
}

// fixedDefaults are defaults of create-only properties. Declaring or dropping one changes nothing.
var fixedDefaults = []leaf{{".EventBusName", "default"}, {".LogGroupClass", "STANDARD"}, {".Path", "/"}}

// inRequest returns the text that a request has if it sends a value.
func (l leaf) inRequest() string {
	if text, ok := apiSpellings[l]; ok {
		return text
	}
	return strings.TrimPrefix(l.text, "/hostedzone/") // an optional part of a hosted zone's ID
}

func (l leaf) isFixedDefault() bool { return slices.Contains(fixedDefaults, l) }

// needsNoRequest reports whether state may record a value that no create or update has sent.
func (l leaf) needsNoRequest(isNew bool) bool {
	usedByDelete := l.path == ".PendingWindowInDays"
	initialACL := isNew && l == leaf{".AccessControl", "Private"}
	// AppSync has one version of its mapping templates, and rejects it beside a runtime.
	onlyVersion := l == leaf{".FunctionVersion", "2018-05-29"}
	return usedByDelete || initialACL || onlyVersion || l.isFixedDefault()
}
