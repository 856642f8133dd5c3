package value

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// Marshal encodes v as JSON on one line. It does not escape HTML characters, because other programs
// search the state bucket's objects as text.
func Marshal(v any) ([]byte, error) { return new(encoder).encode(v) }

// MarshalIndent encodes v with two-space indentation and no trailing newline.
func MarshalIndent(v any) ([]byte, error) { return (&encoder{indent: true}).encode(v) }

// A Fragment is an encoded value, which MarshalIndent copies instead of encoding it again.
type Fragment []byte

// IndentAt encodes v for a place in a document that is nested depth levels deep.
func IndentAt(v *Object, depth int) (Fragment, error) {
	e := &encoder{indent: true}
	err := e.value(v, depth)
	return e.Bytes(), err
}

// JSON is like Marshal, but returns a string, for values that are known to be valid.
func JSON(v any) string {
	b, err := Marshal(v)
	if err != nil {
		return fmt.Sprintf("%v", v)
	}
	return string(b)
}

// An encoder writes JSON. It indents while it writes instead of in a second pass, because a deploy
// encodes its whole state several times a second.
type encoder struct {
	bytes.Buffer
	indent bool
}

func (e *encoder) encode(v any) ([]byte, error) {
	if err := e.value(v, 0); err != nil {
		return nil, err
	}
	return e.Bytes(), nil
}

func (e *encoder) value(v any, depth int) error {
	switch v := v.(type) {
	case *Object:
		e.WriteByte('{')
		for i := range v.Len() {
			e.element(i, depth+1)
			e.text(v.members[i].name)
			e.WriteByte(':')
			if e.indent {
				e.WriteByte(' ')
			}
			if err := e.value(v.members[i].value, depth+1); err != nil {
				return err
			}
		}
		e.end('}', v.Len(), depth)
	case []any:
		e.WriteByte('[')
		for i, m := range v {
			e.element(i, depth+1)
			if err := e.value(m, depth+1); err != nil {
				return err
			}
		}
		e.end(']', len(v), depth)
	case string:
		e.text(v)
	case Fragment:
		e.Write(v)
	case nil, bool, json.Number:
		return e.scalar(v)
	default:
		return fmt.Errorf("%T is not a JSON value", v)
	}
	return nil
}

func (e *encoder) element(index, depth int) {
	if index > 0 {
		e.WriteByte(',')
	}
	e.newline(depth)
}

func (e *encoder) end(bracket byte, elements, depth int) {
	if elements > 0 {
		e.newline(depth)
	}
	e.WriteByte(bracket)
}

func (e *encoder) newline(depth int) {
	if e.indent {
		e.WriteByte('\n')
		for range depth {
			e.WriteString("  ")
		}
	}
}

// text writes s as a JSON string. If s may need escaping, encoding/json writes it.
func (e *encoder) text(s string) {
	for i := range len(s) {
		if c := s[i]; c < ' ' || c > '~' || c == '"' || c == '\\' {
			_ = e.scalar(s) // every string can be encoded
			return
		}
	}
	e.WriteByte('"')
	e.WriteString(s)
	e.WriteByte('"')
}

func (e *encoder) scalar(v any) error {
	standard := json.NewEncoder(e)
	standard.SetEscapeHTML(false)
	if err := standard.Encode(v); err != nil {
		return err
	}
	e.Truncate(e.Len() - 1) // Encode ends with a newline
	return nil
}
