package format

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
	"pgregory.net/rapid"
)

// protoSource adds the proto3 header to a text that has none.
func protoSource(text string, references ...string) Source {
	if !strings.HasPrefix(text, "syntax") && !strings.HasPrefix(text, "edition") {
		text = `syntax = "proto3"; ` + text
	}
	return source(Protobuf, text, references...)
}

func descriptorSource(t failer, d *descriptorpb.FileDescriptorProto) Source {
	binary, err := proto.Marshal(d)
	if err != nil {
		t.Fatalf("%v", err)
	}
	return source(Protobuf, base64.StdEncoding.EncodeToString(binary))
}

func serializedDescriptor(t *testing.T, s *Schema) *descriptorpb.FileDescriptorProto {
	d := &descriptorpb.FileDescriptorProto{}
	binary, err := base64.StdEncoding.DecodeString(s.Serialized())
	if err = errors.Join(err, proto.Unmarshal(binary, d)); err != nil {
		t.Fatal(err)
	}
	return d
}

const orderProto = `syntax = "proto3";
package shop;
import "google/protobuf/timestamp.proto";
import "confluent/meta.proto";
option java_package = "com.shop";
// A comment.
message Order {
  message Item { string sku = 1 [json_name = "SKU", (confluent.field_meta) = {tags: ["PII"]}]; }
  oneof payer { string user = 4; int64 account = 3; }
  map<string, Item> items = 2;
  message Note { optional string text = 1; }
  google.protobuf.Timestamp at = 1 [deprecated = true];
  reserved 9 to 11, 7;
  State state = 5;
}
enum State { NEW = 0; SHIPPED = 2; PAID = 1; }
message Refund { Order order = 1; }
`

// orderProtoFromJava is how Java's serializer writes the same file.
const orderProtoFromJava = `syntax = "proto3";
package shop;
import "google/protobuf/timestamp.proto";
option java_package = "com.shop";
message Order {
  reserved 9 to 11;
  reserved 7;
  repeated .shop.Order.ItemsEntry items = 2;
  .google.protobuf.Timestamp at = 1 [deprecated = true];
  .shop.State state = 5;
  oneof payer { string user = 4; int64 account = 3; }
  message Item { string sku = 1 [json_name = "SKU", (confluent.field_meta) = { tags: [ "PII" ] }]; }
  message ItemsEntry { option map_entry = true; string key = 1; .shop.Order.Item value = 2; }
  message Note { optional string text = 1; }
}
message Refund { .shop.Order order = 1; }
enum State { NEW = 0; SHIPPED = 2; PAID = 1; }
`

func TestProtobufIdentity(t *testing.T) {
	s := mustParse(t, protoSource(orderProto))
	for _, kept := range []string{`json_name = "SKU"`, `"PII"`, "deprecated = true", "com.shop", "9 to 11", "optional string"} {
		if !strings.Contains(s.Text(false), kept) {
			t.Errorf("the text lacks %s:\n%s", kept, s.Text(false))
		}
	}
	named := serializedDescriptor(t, s)
	named.Name = new("shop/order.proto")
	for name, src := range map[string]Source{"Java": protoSource(orderProtoFromJava), "descriptor": descriptorSource(t, named)} {
		other := mustParse(t, src) // declares the entry type, which gives Note another index
		if other.TextWithMapFields() != s.Text(false) || other.Identity(true) != s.Identity(true) || other.Serialized() != s.Serialized() {
			t.Errorf("%s: got\n%s\nwant\n%s", name, other.Text(false), s.Text(false))
		}
	}
	reordered := mustParse(t, protoSource(strings.NewReplacer(
		"string user = 4; int64 account = 3;", "int64 account = 3; string user = 4;",
		"SHIPPED = 2; PAID = 1;", "PAID = 1; SHIPPED = 2;", "9 to 11, 7", "7, 9 to 11").Replace(orderProto)))
	if reordered.Identity(false) == s.Identity(false) || reordered.Identity(true) != s.Identity(true) {
		t.Error("the order of declarations must matter exactly without normalization")
	}
}

// TestProtobufWellKnownDescriptors registers descriptors that protoc made, as older clients do.
func TestProtobufWellKnownDescriptors(t *testing.T) {
	for _, name := range []string{"descriptor", "struct", "type", "api"} {
		want := protodesc.ToFileDescriptorProto(wellKnownFile("google/protobuf/" + name + ".proto"))
		got := serializedDescriptor(t, mustParse(t, descriptorSource(t, want)))
		if got.Name = want.Name; proto.Size(got) != proto.Size(want) {
			t.Errorf("%s: the descriptor has %d bytes after printing, want %d", name, proto.Size(got), proto.Size(want))
		}
	}
}

func TestProtobufImports(t *testing.T) {
	var imports string
	for _, path := range sortedKeys(bundledFiles) {
		imports += fmt.Sprintf("import %q;", path)
	}
	s := mustParse(t, protoSource(imports+"message M { google.type.Money m = 1; confluent.type.Decimal d = 2; }"))
	mustEncode(t, s, "", `{"m":{"currencyCode":"EUR","units":3},"d":{"scale":2}}`)

	const root = `import "b.proto"; message M { x.Id id = 1; }`
	withID := func(field string, asDescriptor bool) *Schema {
		id := protoSource("package x; message Id { " + field + " }")
		if asDescriptor {
			id.Text = mustParse(t, id).Serialized()
		}
		src := protoSource(root, "b.proto", `syntax = "proto3"; import public "x/id.proto";`)
		src.References[0].Source.References = []Reference{{"x/id.proto", &id}}
		return mustParse(t, src)
	}
	wantVerdict(t, "wider import", withID("int64 n = 1;", true), withID("int32 n = 1;", false), "")
	wantVerdict(t, "changed import", withID("string n = 1;", false), withID("int32 n = 1;", true), "KIND_CHANGED at x.Id.n")
}

func TestProtobufInvalid(t *testing.T) {
	unknownOption := &descriptorpb.FileDescriptorProto{Options: &descriptorpb.FileOptions{}}
	unknownOption.Options.ProtoReflect().SetUnknown([]byte{0xc0, 0x3e, 1})
	for want, src := range map[string]Source{
		"empty":                    source(Protobuf, " "),
		"syntax error":             protoSource("message {"),
		"neither a .proto file":    source(Protobuf, "////"),
		"unknown type Missing":     protoSource("message M { Missing m = 1; }"),
		"same tag":                 protoSource("message M { int32 a = 1; int32 b = 1; }"),
		"unknown extension":        protoSource("message M { int32 a = 1 [(custom) = 1]; }"),
		"no import declares":       descriptorSource(t, unknownOption),
		"not among the references": protoSource(`import "a.proto";`),
		"circular":                 protoSource(`import "a.proto";`, "a.proto", `import "b.proto";`, "b.proto", `import "a.proto";`),
		"2024":                     protoSource(`edition = "2024";`),
	} {
		_, err := Parse(src, Options{})
		if wantError(t, src.Text, err, want); !errors.Is(err, ErrInvalid) {
			t.Errorf("%s: %v is not ErrInvalid", src.Text, err)
		}
	}
}

func TestProtobufCompatibility(t *testing.T) {
	m := func(body string) string { return "message M { " + body + " } message N {} enum E { Z = 0; }" }
	m2 := func(body string) string { return `syntax = "proto2"; ` + m(body) }
	const kind, scalar, label = "FIELD_KIND_CHANGED", "FIELD_SCALAR_KIND_CHANGED at M.a", "FIELD_NUMERIC_LABEL_CHANGED"
	testChanges(t, func(text string) Source { return protoSource(text) }, map[string]change{
		"field":            {m(""), m("int32 a = 1;"), "", ""},
		"field name":       {m("int32 a = 1;"), m("int32 b = 1;"), "", ""},
		"varints":          {m("bool a = 1; int32 b = 2;"), m("uint64 a = 1; E b = 2;"), "", ""},
		"bytes":            {m("string a = 1;"), m("repeated bytes a = 1;"), "", ""},
		"zigzag":           {m("int32 a = 1;"), m("sint32 a = 1;"), scalar, scalar},
		"float":            {m("float a = 1;"), m("fixed32 a = 1;"), scalar, scalar},
		"message or bytes": {m("bytes a = 1;"), m("N a = 1;"), kind, kind},
		"named type":       {m("M a = 1;"), m("N a = 1;"), "FIELD_NAMED_TYPE_CHANGED", "FIELD_NAMED_TYPE_CHANGED"},
		"map value":        {m("map<string, int32> a = 1;"), m("map<string, double> a = 1;"), scalar, scalar},
		"map name":         {m("map<string, N> a = 1;"), m("map<string, N> b = 1;"), "", ""},
		"optional":         {m("int32 a = 1;"), m("optional int32 a = 1;"), "", ""},
		"repeated":         {m("int32 a = 1;"), m("repeated int32 a = 1;"), "", label},
		"labels":           {m("optional int32 a = 1;"), m("repeated int32 a = 1;"), label, label},
		"package":          {"package a;", "package b;", "PACKAGE_CHANGED", "PACKAGE_CHANGED"},
		"message":          {m(""), m("message Inner {}"), "", "MESSAGE_REMOVED at M.Inner"},
		"message order":    {"message A {} message B {}", "message B {} message A {} enum E { Z = 0; }", "", ""},
		"required":         {m2(""), m2("required int32 a = 1;"), "REQUIRED_FIELD_ADDED", "REQUIRED_FIELD_REMOVED"},
		"now required":     {m2("optional string a = 1;"), m2("required string a = 1;"), "REQUIRED_FIELD_ADDED", ""},
		"whole oneof":      {m(""), m("oneof o { int32 a = 1; int32 b = 2; }"), "", ""},
		"oneof field":      {m("oneof o { int32 a = 1; }"), m("oneof o { int32 a = 1; int32 b = 2; }"), "", "ONEOF_FIELD_REMOVED"},
		"one into oneof":   {m("int32 a = 1;"), m("oneof o { int32 a = 1; }"), "", ""},
		"two into oneof":   {m("int32 a = 1; int32 b = 2;"), m("oneof o { int32 a = 1; int32 b = 2; }"), "MULTIPLE_FIELDS_MOVED", ""},
		"into existing oneof": {
			m("oneof o { int32 a = 1; } int32 b = 2;"), m("oneof o { int32 a = 1; int32 b = 2; }"), "FIELD_MOVED_TO_EXISTING_ONEOF", "",
		},
		"edition": {m("int32 a = 1;"), `edition = "2023"; ` + m("int64 a = 1;"), "", ""},
	})
}

func TestProtobufData(t *testing.T) {
	s := mustParse(t, protoSource(orderProto))
	for _, c := range []struct{ message, document, payload string }{
		{"", `{"at":"1970-01-01T00:00:01Z","state":"PAID"}`, "\x00\x0a\x02\x08\x01\x28\x01"},
		{"shop.Refund", `{"order":{"account":"3"}}`, "\x02\x02\x0a\x02\x18\x03"},
		{"Order.Item", `{"SKU":"a"}`, "\x04\x00\x00\x0a\x01a"},
		{".shop.Order.Note", `{"text":""}`, "\x04\x00\x02\x0a\x00"}, // the text declares no entry type
	} {
		if got := mustEncode(t, s, c.message, c.document); string(got) != c.payload {
			t.Errorf("%s is encoded as %q, want %q", c.document, got, c.payload)
		}
		if got, err := s.Decode([]byte(c.payload), DecodeOptions{}); string(got) != c.document {
			t.Errorf("got %s and error %v, want %s", got, err, c.document)
		}
	}
	for payload, want := range map[string]string{"": "indexes", "\x02\x04": "indexes", "\x01": "indexes", "\x00\x0a\x05": "wire-format"} {
		_, err := s.Decode([]byte(payload), DecodeOptions{})
		wantError(t, payload, err, want)
	}
	_, err := s.Encoder("Nope", "")
	wantError(t, "unknown message", err, "only shop.Order, shop.Refund")
	encode, _ := s.Encoder("", "")
	if _, err = encode(nil, []byte(`{"typo":1}`)); err == nil || err.Error() != `unknown field "typo"` {
		t.Errorf("got error %v", err)
	}
}

func generateProto(g genome) string {
	syntax := g.pick("syntax", "proto2", "proto3")
	typeAt := func(p string) string {
		return g.pick(p+"type", "int32", "int64", "bool", "E", "sint32", "sint64", "fixed32", "sfixed32", "double", "string",
			"bytes", ".p.M0", ".p.M1")
	}
	text := fmt.Sprintf("syntax = %q; package p; enum E { Z = 0; ONE = 1; }", syntax)
	for _, name := range []string{"M0", "M1"} {
		var members []string
		declarations := g.each(name, 5, func(p string, i int) string {
			field := fmt.Sprintf("f%d = %d;", i, 5-i)
			switch label := g.pick(p+"label", "", "", "optional", "repeated", "required", "oneof", "map", "nested"); {
			case label == "nested":
				return fmt.Sprintf("message N%d {}", i)
			case label == "map":
				return "map<string, " + typeAt(p) + "> " + field
			case label == "oneof":
				members = append(members, typeAt(p)+" "+field)
				return ""
			case label == "repeated", label == "required" && syntax == "proto2" && typeAt(p)[0] != '.':
				return label + " " + typeAt(p) + " " + field
			case label == "" && syntax == "proto3":
				return typeAt(p) + " " + field
			}
			return "optional " + typeAt(p) + " " + field
		})
		if members != nil {
			declarations = append([]string{"oneof o { " + strings.Join(members, " ") + " }"}, declarations...)
		}
		text += "message " + name + " { " + strings.Join(declarations, " ") + " }"
	}
	return text
}

// fillMessage sets every field to a value other than its default.
func fillMessage(m protoreflect.Message, depth int) {
	value := func(f protoreflect.FieldDescriptor) protoreflect.Value {
		if f.Message() != nil {
			child := dynamicpb.NewMessage(f.Message())
			fillMessage(child, depth+1)
			return protoreflect.ValueOfMessage(child)
		}
		return protoreflect.ValueOf(map[string]any{
			"bool": true, "enum": protoreflect.EnumNumber(1), "int32": int32(1), "sint32": int32(1), "sfixed32": int32(1),
			"int64": int64(1), "sint64": int64(1), "fixed32": uint32(1), "double": 1.0, "string": "s", "bytes": []byte("b"),
		}[f.Kind().String()])
	}
	for _, f := range elements(m.Descriptor().Fields()) {
		switch {
		case depth > 1 && f.Message() != nil:
		case f.IsMap():
			m.Mutable(f).Map().Set(protoreflect.ValueOfString("k").MapKey(), value(f.MapValue()))
		case f.IsList():
			m.Mutable(f).List().Append(value(f))
		default:
			m.Set(f, value(f))
		}
	}
}

// TestProtobufReadersReadWriterData checks that the reader gets each field that both schemas declare.
func TestProtobufReadersReadWriterData(t *testing.T) {
	forPairs(t, 3, func(t *rapid.T, a, b genome) bool {
		writer, reader := mustParse(t, protoSource(generateProto(a))), mustParse(t, protoSource(generateProto(b)))
		if writer.Identity(false) == reader.Identity(false) || Incompatibilities(reader, writer) != nil {
			return false
		}
		for i := range 2 {
			written := dynamicpb.NewMessage(writer.parsed.(*protoSchema).file.Messages().Get(i))
			read := dynamicpb.NewMessage(reader.parsed.(*protoSchema).file.Messages().Get(i))
			fillMessage(written, 0)
			data, err := proto.Marshal(written)
			if err = errors.Join(err, proto.Unmarshal(data, read)); err != nil {
				t.Fatalf("%v\nreader %s\nwriter %s", err, reader.Text(false), writer.Text(false))
			}
			for f := range written.Range {
				if known := read.Descriptor().Fields().ByNumber(f.Number()); known != nil && !read.Has(known) {
					t.Fatalf("%s is lost\nreader %s\nwriter %s", f.FullName(), reader.Text(false), writer.Text(false))
				}
			}
		}
		return true
	})
}

// TestProtobufPrintingKeepsIndexes compares the printed schema with the descriptor that a client
// compiles from the same text, and submits.
func TestProtobufPrintingKeepsIndexes(t *testing.T) {
	forPairs(t, 1, func(t *rapid.T, a, _ genome) bool {
		text := generateProto(a)
		c := protoCompiler{lim: limitsFor(Options{})}
		compiled, err := c.compile("client.proto", text, &c.symbols)
		if err != nil {
			t.Fatalf("%v", err)
		}
		s := mustParse(t, descriptorSource(t, compiled.descriptor))
		if want := mustParse(t, protoSource(text)); cmp.Or(s.TextWithMapFields(), s.Text(false)) != want.Text(false) {
			t.Fatalf("got\n%s\nwant\n%s", s.Text(false), want.Text(false))
		}
		for _, printed := range []*Schema{s, mustParse(t, protoSource(s.Text(true)))} {
			for _, m := range elements(compiled.Messages()) {
				for _, nested := range elements(m.Messages()) {
					got := printed.parsed.(*protoSchema).file.Messages().Get(m.Index()).Messages().Get(nested.Index())
					if !nested.IsMapEntry() && got.FullName() != nested.FullName() {
						t.Fatalf("%s has moved:\n%s\n%s", nested.FullName(), text, printed.Text(false))
					}
				}
			}
		}
		return strings.Contains(text, "map<") && strings.Contains(text, "message N")
	})
}
