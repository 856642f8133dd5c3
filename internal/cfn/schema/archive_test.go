package schema

import (
	"archive/zip"
	"bytes"
	"hash/crc32"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/internal/cfn/schemafile"
)

func mustOpen(t testing.TB) *schemafile.File {
	t.Helper()
	f, err := schemafile.Open(archive)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// The archive round-trips, is reproducible, and supports recursive shapes.
func TestSchemaArchiveIsReproducibleAndReadsBackUnchanged(t *testing.T) {
	text := &schemafile.Shape{Type: "string"}
	types := map[string]*schemafile.Type{
		"AWS::A::Tree": {
			Properties: map[string]*schemafile.Shape{"Root": {Use: "Node"}, "Alias": {Use: "Also"}, "Broken": {Use: "Gone"}},
			Shapes: map[string]*schemafile.Shape{
				"Node": {Type: "object", Properties: map[string]*schemafile.Shape{
					"Name": text, "Children": {Type: "array", Unordered: true, Items: &schemafile.Shape{Use: "Node"}},
				}},
				"Also": {Use: "Node"},
				"Ring": {Use: "Ring"},
			},
			PrimaryIdentifier: []string{"Root"}, NotProvisionable: true,
		},
		"AWS::B::Leaf": {Properties: map[string]*schemafile.Shape{"X": text}},
	}
	var one, two bytes.Buffer
	for _, b := range []*bytes.Buffer{&one, &two} {
		if err := schemafile.Write(b, types); err != nil {
			t.Fatal(err)
		}
	}
	if !bytes.Equal(one.Bytes(), two.Bytes()) {
		t.Error("the same types gave different bytes")
	}
	f, err := schemafile.Open(one.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	c := newCatalogue(f, decode)
	if d := cmp.Diff([]string{"AWS::A::Tree", "AWS::B::Leaf"}, c.names()); d != "" {
		t.Errorf("names (-want +got)\n%s", d)
	}
	tree, ok := c.lookup("AWS::A::Tree")
	if !ok {
		t.Fatal("the written type was not found")
	}
	if tree.Provisionable {
		t.Error("want Provisionable to be false")
	}
	for path, want := range map[string]string{
		"Root/Children/*/Children/*/Name": "string", "Alias/Name": "string", "Root/Children": "array", "Broken": "",
	} {
		if p := tree.At(path); p == nil || p.Type != want {
			t.Errorf("%s: got %+v, want type %q", path, p, want)
		}
	}
	if p := tree.At("Root/Nope"); p != nil {
		t.Errorf("unknown member: got %+v; want nil", p)
	}
	if err := schemafile.Write(&one, map[string]*schemafile.Type{"Module": {}}); err == nil {
		t.Error("Write accepted a type name without a service")
	}
}

func TestServiceFailsIfItsHeaderDoesNotMatchItsContent(t *testing.T) {
	content := []byte(`{"B":{}}`)
	size, checksum := uint64(len(content)), crc32.ChecksumIEEE(content)
	for _, c := range []struct {
		name     string
		size     uint64
		checksum uint32
		fails    bool
	}{
		{"intact", size, checksum, false},
		{"wrong checksum", size, checksum + 1, true},
		{"size beyond memory", 1 << 62, checksum, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			var b bytes.Buffer
			z := zip.NewWriter(&b)
			w, err := z.CreateRaw(&zip.FileHeader{Name: "AWS.A", CRC32: c.checksum, CompressedSize64: size, UncompressedSize64: c.size})
			if err != nil {
				t.Fatal(err)
			}
			if _, err := w.Write(content); err != nil {
				t.Fatal(err)
			}
			if err := z.Close(); err != nil {
				t.Fatal(err)
			}
			file, err := schemafile.Open(b.Bytes())
			if err != nil {
				t.Fatal(err)
			}
			if _, err := file.Service("AWS.A"); (err != nil) != c.fails {
				t.Errorf("got error %v, want failure: %t", err, c.fails)
			}
		})
	}
}

// A corrupt archive causes an error, never a wrong result or a panic.
func FuzzOpen(f *testing.F) {
	var b bytes.Buffer
	if err := schemafile.Write(&b, map[string]*schemafile.Type{"AWS::A::B": {Required: []string{"X"}}}); err != nil {
		f.Fatal(err)
	}
	f.Add(b.Bytes())
	f.Add([]byte("PK"))
	f.Fuzz(func(t *testing.T, in []byte) {
		file, err := schemafile.Open(in)
		if err != nil {
			return
		}
		for _, s := range file.Services() {
			if types, err := file.Service(s); err != nil && types != nil {
				t.Error("Service returned types together with an error")
			}
		}
	})
}

// BenchmarkLookup measures the first and later lookups.
func BenchmarkLookup(b *testing.B) {
	b.Run("first", func(b *testing.B) {
		for b.Loop() {
			c := newCatalogue(mustOpen(b), decode)
			for _, name := range []string{"AWS::SQS::Queue", "AWS::Lambda::Function", "AWS::IAM::Role", "AWS::EC2::Instance"} {
				if _, ok := c.lookup(name); !ok {
					b.Fatal(name)
				}
			}
		}
	})
	b.Run("again", func(b *testing.B) {
		for b.Loop() {
			Lookup("AWS::SQS::Queue")
		}
	})
}

// A lookup decodes only the requested type, once.
func TestTypesAreDecodedLazily(t *testing.T) {
	var decoded []string
	c := newCatalogue(mustOpen(t), func(full string, body []byte) *Type {
		decoded = append(decoded, full)
		return decode(full, body)
	})
	if len(decoded) > 0 {
		t.Errorf("opening the archive decodes %v", decoded)
	}
	for _, name := range []string{"AWS::SQS::Queue", "AWS::EC2::VPC", "AWS::SQS::Queue", "AWS::SQS::Nothing"} {
		c.lookup(name)
	}
	if diff := cmp.Diff([]string{"AWS::SQS::Queue", "AWS::EC2::VPC"}, decoded); diff != "" {
		t.Errorf("decoded (-want +got):\n%s", diff)
	}
}
