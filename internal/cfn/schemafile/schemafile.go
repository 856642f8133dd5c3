// Package schemafile defines the file format of the embedded resource schemas. Command schemagen
// writes it, and internal/cfn/schema reads it.
//
// The file is a zip archive with one member per service ("AWS.SQS"), so that only the services in
// use are decompressed. A member is a JSON object that maps the last part of a type's name
// ("Queue") to its schema, so unused types need not be decoded either.
//
// JSON keys are one or two letters, because they occur about 50,000 times and shorter keys are
// faster to decompress and parse.
//
// [ParseRegistry] reads a schema in the format that CloudFormation publishes, for types that are
// newer than the archive.
package schemafile

import (
	"archive/zip"
	"bytes"
	"compress/flate"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// A Type is one resource type. Paths are property names joined by "/", with
// "*" for the elements of a list or map.
type Type struct {
	Properties map[string]*Shape `json:"p,omitempty"`
	Shapes     map[string]*Shape `json:"d,omitempty"` // named definitions, which Shape.Use refers to
	Transforms map[string]string `json:"x,omitempty"` // the schema's propertyTransform expressions, by path

	Required              []string `json:"q,omitempty"`
	PrimaryIdentifier     []string `json:"i,omitempty"`
	Ref                   []string `json:"r,omitempty"` // the properties that Ref returns, if not the primary identifier
	CreateOnly            []string `json:"c,omitempty"`
	ConditionalCreateOnly []string `json:"cc,omitempty"`
	ReadOnly              []string `json:"ro,omitempty"`
	WriteOnly             []string `json:"wo,omitempty"`
	SentOnChange          []string `json:"oc,omitempty"` // the write-only paths that a patch omits while they are unchanged
	Attributes            []string `json:"a,omitempty"`  // Fn::GetAtt names that are not in ReadOnly
	TagProperty           string   `json:"t,omitempty"`
	TimeoutMinutes        int      `json:"m,omitempty"`
	DeleteFirst           bool     `json:"df,omitempty"`
	NotProvisionable      bool     `json:"np,omitempty"`
	// Recent names the properties that cfn-lint's schema lacks, which schemagen added from the
	// newer @aws-cdk/aws-service-spec.
	Recent []string `json:"y,omitempty"`
	// Added holds the paths that refreshes of the archive have added to the type.
	Added []string `json:"n,omitempty"`
}

// A Shape describes the type of one value. If Use is set, it names an entry of Type.Shapes, and the
// other fields are empty.
type Shape struct {
	Use        string            `json:"d,omitempty"`
	Type       string            `json:"t,omitempty"`
	Properties map[string]*Shape `json:"p,omitempty"`
	Items      *Shape            `json:"i,omitempty"`
	Values     *Shape            `json:"v,omitempty"`
	Unordered  bool              `json:"u,omitempty"`
	JSON       bool              `json:"j,omitempty"` // accepts either an object or a string of JSON
	// Recent is like [Type.Recent], for the properties of a nested object.
	Recent []string `json:"y,omitempty"`
}

// Split returns the name of the archive member that holds a resource type, and the type's key in
// that member. For "AWS::SQS::Queue", it returns "AWS.SQS" and "Queue".
func Split(typeName string) (service, name string, ok bool) {
	vendor, rest, ok1 := strings.Cut(typeName, "::")
	service, name, ok2 := strings.Cut(rest, "::")
	return vendor + "." + service, name, ok1 && ok2
}

// Write writes an archive of types, which are keyed by full name, such as "AWS::SQS::Queue". The
// same input always produces the same bytes.
func Write(w io.Writer, types map[string]*Type) error {
	services := map[string]map[string]*Type{}
	for full, t := range types {
		service, name, ok := Split(full)
		if !ok {
			return fmt.Errorf("%q is not a resource type name", full)
		}
		if services[service] == nil {
			services[service] = map[string]*Type{}
		}
		services[service][name] = t
	}
	z := zip.NewWriter(w)
	z.RegisterCompressor(zip.Deflate, func(w io.Writer) (io.WriteCloser, error) {
		return flate.NewWriter(w, flate.BestCompression)
	})
	for _, service := range slices.Sorted(maps.Keys(services)) {
		m, err := z.CreateHeader(&zip.FileHeader{Name: service, Method: zip.Deflate})
		if err != nil {
			return err
		}
		if err := json.NewEncoder(m).Encode(services[service]); err != nil {
			return fmt.Errorf("write the types of %s: %w", service, err)
		}
	}
	return z.Close()
}

// A File is an archive opened for reading. It may be used concurrently.
type File struct{ members map[string]*zip.File }

// Open reads the archive's index.
func Open(b []byte) (*File, error) {
	z, err := zip.NewReader(bytes.NewReader(b), int64(len(b)))
	if err != nil {
		return nil, fmt.Errorf("open the schema archive: %w", err)
	}
	f := &File{members: make(map[string]*zip.File, len(z.File))}
	for _, m := range z.File {
		f.members[m.Name] = m
	}
	return f, nil
}

// Services returns the sorted names of the services in the archive, such as "AWS.SQS".
func (f *File) Services() []string { return slices.Sorted(maps.Keys(f.members)) }

// Service decompresses one service's schemas and returns them as raw JSON, by short type name. It
// returns nil if the archive lacks the service.
func (f *File) Service(name string) (map[string]json.RawMessage, error) {
	m, ok := f.members[name]
	if !ok {
		return nil, nil
	}
	r, err := m.Open()
	if err != nil {
		return nil, fmt.Errorf("read the schemas of %s: %w", name, err)
	}
	defer r.Close()
	b, err := io.ReadAll(r)
	if err != nil {
		return nil, fmt.Errorf("read the schemas of %s: %w", name, err)
	}
	var types map[string]json.RawMessage
	if err := json.Unmarshal(b, &types); err != nil {
		return nil, fmt.Errorf("read the schemas of %s: %w", name, err)
	}
	return types, nil
}
