package asset

import (
	"os"
	"strings"

	"github.com/org/cdkd-action/engine/value"
)

// IsAt reports whether a template's value, such as the CDK's s3ObjectUrl, is the file's destination.
func (f *File) IsAt(location any, env Environment) bool {
	url, known := foldLocation(location, env)
	return known && url == f.URL()
}

// foldLocation evaluates a value that is built only from strings and pseudo parameters.
func foldLocation(v any, env Environment) (text string, known bool) {
	o, isObject := v.(*value.Object)
	if !isObject {
		return value.Text(v)
	}
	join := o.List("Fn::Join")
	switch {
	case o.String("Fn::Sub") != "":
		return fillPlaceholders(o.String("Fn::Sub"), env.AccountID, env.Region), true
	case o.String("Ref") != "":
		return fillPlaceholders("${"+o.String("Ref")+"}", env.AccountID, env.Region), true
	case len(join) == 2:
		delimiter, _ := join[0].(string)
		var parts []string
		for _, element := range value.AsList(join[1]) {
			part, known := foldLocation(element, env)
			if !known {
				return "", false
			}
			parts = append(parts, part)
		}
		return strings.Join(parts, delimiter), true
	}
	return "", false
}

// Source returns the content of a file that is published as it is. It returns nil for an archive,
// for a file that a command produces, and if the assembly lacks the source, which a plan does not need.
func (f *File) Source() ([]byte, error) {
	if f.packaging == "zip" || len(f.executable) > 0 || checkSource(f.manifest, f.path, false) != nil {
		return nil, nil
	}
	path, err := f.manifest.Source(f.path)
	if err != nil {
		return nil, err
	}
	return os.ReadFile(path)
}
