package value

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"
)

// A SyntaxError gives the position of invalid JSON.
type SyntaxError struct {
	Offset int64 // bytes read when the error was detected
	Line   int   // from 1
	Err    error
}

func (e *SyntaxError) Error() string {
	return fmt.Sprintf("line %d: %v", e.Line, e.Err)
}

func (e *SyntaxError) Unwrap() error { return e.Err }

// Parse parses exactly one JSON value. For duplicate member names the last wins, as in common JSON
// parsers.
func Parse(b []byte) (any, error) {
	if json.Valid(b) {
		r := validReader{text: b, names: map[string]string{}}
		if v := r.value(0); !r.tooDeep {
			return v, nil
		}
	}
	return parseTokens(b)
}

// parseTokens is much slower than a [validReader], but finds the position of an error.
func parseTokens(b []byte) (any, error) {
	d := json.NewDecoder(bytes.NewReader(b))
	d.UseNumber()
	v, err := read(d, 0)
	if err == nil {
		if _, tail := d.Token(); tail != io.EOF {
			err = errors.New("text after the end of the JSON value")
		}
	}
	if err != nil {
		if err == io.EOF || errors.Is(err, io.ErrUnexpectedEOF) {
			err = errors.New("unexpected end of JSON input")
		}
		off := min(d.InputOffset(), int64(len(b)))
		return nil, &SyntaxError{Offset: off, Line: 1 + bytes.Count(b[:off], []byte{'\n'}), Err: err}
	}
	return v, nil
}

// ParseObject is Parse for text that must be an object.
func ParseObject(b []byte) (*Object, error) {
	o := &Object{}
	if err := o.UnmarshalJSON(b); err != nil {
		return nil, err
	}
	return o, nil
}

func read(d *json.Decoder, depth int) (any, error) {
	if depth > MaxDepth {
		return nil, fmt.Errorf("nested more than %d levels deep", MaxDepth)
	}
	t, err := d.Token()
	if err != nil {
		return nil, err
	}
	switch t {
	case json.Delim('{'):
		o := &Object{}
		for d.More() {
			name, err := d.Token()
			if err != nil {
				return nil, err
			}
			v, err := read(d, depth+1)
			if err != nil {
				return nil, err
			}
			o.Set(name.(string), v)
		}
		_, err := d.Token()
		return o, err
	case json.Delim('['):
		l := []any{}
		for d.More() {
			v, err := read(d, depth+1)
			if err != nil {
				return nil, err
			}
			l = append(l, v)
		}
		_, err := d.Token()
		return l, err
	}
	return t, nil
}

// A validReader reads text that is known to be valid JSON. Parsing templates and state is most of the
// work of a plan, and the token stream of encoding/json allocates several times for each value.
type validReader struct {
	text    []byte
	at      int
	names   map[string]string // shares the names of members
	tooDeep bool
}

// next skips white space and separators, and returns the first byte of the next token.
func (r *validReader) next() byte {
	for r.text[r.at] <= ' ' || r.text[r.at] == ',' || r.text[r.at] == ':' {
		r.at++
	}
	return r.text[r.at]
}

func (r *validReader) value(depth int) any {
	r.tooDeep = r.tooDeep || depth > MaxDepth
	switch r.next() {
	case '{':
		o := &Object{}
		for r.at++; r.next() != '}'; {
			name := r.name()
			o.Set(name, r.value(depth+1))
		}
		r.at++
		return o
	case '[':
		list := []any{}
		for r.at++; r.next() != ']'; {
			list = append(list, r.value(depth+1))
		}
		r.at++
		return list
	case '"':
		return unquote(r.quoted())
	}
	word := r.text[r.at:]
	if end := bytes.IndexAny(word, ",]} \t\r\n"); end >= 0 {
		word = word[:end]
	}
	r.at += len(word)
	switch word[0] {
	case 't', 'f':
		return word[0] == 't'
	case 'n':
		return nil
	}
	return json.Number(word)
}

func (r *validReader) name() string {
	quoted := r.quoted()
	name, seen := r.names[string(quoted)]
	if !seen {
		name = unquote(quoted)
		r.names[string(quoted)] = name
	}
	return name
}

// quoted returns the next string with its quotation marks.
func (r *validReader) quoted() []byte {
	start := r.at
	for r.at++; r.text[r.at] != '"'; r.at++ {
		if r.text[r.at] == '\\' {
			r.at++
		}
	}
	r.at++
	return r.text[start:r.at]
}

func unquote(quoted []byte) string {
	if bytes.IndexByte(quoted, '\\') < 0 && utf8.Valid(quoted) {
		return string(quoted[1 : len(quoted)-1])
	}
	var text string
	_ = json.Unmarshal(quoted, &text) // the string is valid
	return text
}
