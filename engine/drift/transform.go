package drift

import (
	"encoding/json"
	"regexp"
	"strings"
	"sync"

	"github.com/blues/jsonata-go"

	"github.com/org/cdkd-action/engine/value"
)

// jsonataMu serializes evaluation: the library's built-in functions are global and hold
// the context of the current call.
var jsonataMu sync.Mutex

// transformed reports whether the schema's propertyTransform for a property turns its declared
// value into the actual one. A transform is a list of JSONata expressions joined by $OR. Each
// yields a value or a regular expression; one that fails to evaluate matches nothing.
func (c *comparer) transformed(at place, parent *value.Object, actual any) bool {
	transform := c.typ.Transforms[at.schema]
	declared := parent.Value(at.name())
	if c.observed || transform == "" || containsSecret(declared) || value.Equal(declared, actual) {
		return false
	}
	// An expression may refer to a nested property relative to the resource or to the enclosing
	// object, so the scope has the members of both.
	var scope map[string]any
	for _, o := range []*value.Object{c.declared, parent} {
		if json.Unmarshal([]byte(value.JSON(o)), &scope) != nil {
			return false
		}
	}
	for expression := range strings.SplitSeq(transform, " $OR ") {
		result, err := evaluate(expression, scope)
		if err != nil || result == nil || value.Equal(result, declared) {
			continue
		}
		if c.equal(c.typ.At(at.schema), at, result, actual) || matches(result, actual) {
			return true
		}
	}
	return false
}

func evaluate(expression string, scope map[string]any) (any, error) {
	jsonataMu.Lock()
	defer jsonataMu.Unlock()
	compiled, err := jsonata.Compile(expression)
	if err != nil {
		return nil, err
	}
	result, err := compiled.Eval(scope)
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(result)
	if err != nil {
		return nil, err
	}
	return value.Parse(text)
}

func matches(pattern, actual any) bool {
	p, ok1 := pattern.(string)
	text, ok2 := actual.(string)
	matched, _ := regexp.MatchString("^(?:"+p+")$", text)
	return ok1 && ok2 && matched
}
