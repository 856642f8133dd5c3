package plancheck

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"reflect"

	"github.com/aws/smithy-go/document"

	"github.com/org/cdkd-action/engine/value"
)

// membersOf converts an SDK call's input or output. It omits unset members, and turns every scalar
// into text.
func membersOf(structure any) *value.Object {
	members, _ := convert(reflect.ValueOf(structure)).(*value.Object)
	return members
}

func convert(v reflect.Value) any {
	if !v.IsValid() {
		return nil
	}
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		if v.IsNil() {
			return nil
		}
		switch special := v.Interface().(type) {
		case io.Reader:
			return nil
		case document.Marshaler:
			text, _ := special.MarshalSmithyDocument() // the SDK reports an invalid document
			return string(text)
		}
		return convert(v.Elem())
	case reflect.Struct:
		members := value.NewObject()
		for i := range v.NumField() {
			if field := v.Type().Field(i); field.IsExported() && !v.Field(i).IsZero() && field.Name != "ResultMetadata" {
				members.Set(field.Name, convert(v.Field(i)))
			}
		}
		return members
	case reflect.Map:
		members := value.NewObject()
		for key, member := range v.Seq2() {
			members.Set(key.String(), convert(member))
		}
		return members
	case reflect.Slice:
		if blob, ok := v.Interface().([]byte); ok {
			return textOfBlob(blob)
		}
		list := []any{}
		for i := range v.Len() {
			list = append(list, convert(v.Index(i)))
		}
		return list
	}
	return fmt.Sprint(v.Interface())
}

// textOfBlob returns a blob's text, or that of its top-level files if it is a zip archive, such as a
// function's inline code.
func textOfBlob(blob []byte) (text string) {
	archive, err := zip.NewReader(bytes.NewReader(blob), int64(len(blob)))
	if err != nil {
		return string(blob)
	}
	for _, file := range archive.File {
		content, _ := fs.ReadFile(archive, file.Name) // a directory has none
		text += string(content)
	}
	return text
}
