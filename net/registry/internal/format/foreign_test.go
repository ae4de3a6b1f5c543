package format

import (
	"errors"
	"strings"
	"testing"
)

// These tests cover schemas as other registries store them, and as serializers send them.

func TestEquivalence(t *testing.T) {
	field := func(rest string) Source { return avroSource(avroRecord(`{"name":"a","type":` + rest + `}`)) }
	message := func(body string) Source { return protoSource("message M {" + body + "}") }
	const labels, a, b = "map<string, string> labels = 1;", "message A {}", "message B {}"
	const fixed = `{"type":"fixed","name":"F","size":1}`
	for _, c := range []struct {
		a, b Source
		want bool
	}{
		{field(`"double","default":0.0001`), field(`"double","default":1.0E-4`), true},
		{field(`"double","default":1`), field(`"double","default":1.00`), true},
		{field(`"int","x":[0.10],"y":2`), field(`"int","y":2,"x":[0.1]`), true},
		{source(Avro, field(`"F"`).Text, "F", fixed), field(fixed), true},
		{jsonSource(`{"minimum":1e2,"type":"number"}`), jsonSource(`{"type":"number","minimum":100}`), true},
		{source(Avro, field(`"F"`).Text, "F", fixed), field(strings.Replace(fixed, "1", "2", 1)), false},
		{field(`"long","default":9007199254740993`), field(`"long","default":9007199254740992`), false},
		{field(`["int","double"],"default":1`), field(`["int","double"],"default":1.0`), false},
		{field(`"int","doc":"a"`), field(`"int","doc":"b"`), false},
		{message(a + labels + b), message(labels + a + b), true},
		{message(a + labels + b), message(labels + b + a), false},
		{message(labels + a + b), message(labels + "message A {" + b + "}"), false},
		{jsonSource(`{"const":[1,2]}`), jsonSource(`{"const":[2,1]}`), false},
	} {
		if got := mustParse(t, c.a).Equivalence() == mustParse(t, c.b).Equivalence(); got != c.want {
			t.Errorf("%s and %s: got equivalent %t", c.a.Text, c.b.Text, got)
		}
	}
}

func TestAvroComments(t *testing.T) {
	const want = `{"type":"int","url":"\"//a/*b*/\\"}`
	text := "\ufeff// a \" quote\r\n{/**/" + want[1:] + "/* a\n// b **/ // the end"
	if got := mustParse(t, avroSource(text)).Text(false); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	for _, text := range []string{`"int" /*/`, `{"type":"int","x":1/**/2}`, `"int" /`} {
		_, err := Parse(avroSource(text), Options{})
		wantError(t, text, err, "invalid JSON")
	}
}

func TestJSONSchemaHarmlessViolations(t *testing.T) {
	const named = `{"$id":"n.json","allOf":[{"$ref":"#/definitions/n"}],"definitions":{"n":{"type":"integer"}}}`
	for _, text := range []string{
		`{"$schema":"http://json-schema.org/draft-04/schema#","required":[],"properties":{"title":{"enum":[1,1.0]}}}`,
		`{"examples":{"id":1},"description":null,"required":["title","title"],"properties":{"title":{"const":1}}}`,
		`{"properties":{"a":{"$id":"n.json","type":"string"},"title":{"$id":"n.json","type":"integer"}}}`,
		`{"properties":{"a":{"$id":"#n","type":"string"},"title":{"$id":"#n","type":"integer"}}}`,
		`{"properties":{"a":` + named + `,"title":` + named + `}}`,
	} {
		s := mustParse(t, jsonSource(text))
		mustEncode(t, s, "", `{"title":1}`)
		encode, _ := s.Encoder("", "")
		if _, err := encode(nil, []byte(`{"title":"x"}`)); err == nil || s.Text(false) != text {
			t.Errorf("%s: got the text %s, and the error %v for an invalid document", text, s.Text(false), err)
		}
	}
	for text, want := range map[string]string{
		`{"type":"Object"}`: "must be one of",
		`{"items":[{"$id":"n.json"},{"$id":"n.json","type":"null"},{"$ref":"n.json"}]}`: "duplicate id",
	} {
		_, err := Parse(jsonSource(text), Options{})
		wantError(t, text, err, want)
	}
}

func TestProtobufOfOtherRegistries(t *testing.T) {
	mustParse(t, protoSource(`edition = "2023"; import "google/protobuf/java_features.proto";
		import "google/protobuf/cpp_features.proto"; message M { string a = 1 [features.(pb.cpp).string_type = VIEW]; }`))
	mustParse(t, protoSource(`message M { string line_1 = 1; string line1 = 2; }`))

	stored := func(field string) *Schema {
		s, err := Parse(protoSource("option unknown = 1; message M { "+field+" }"), Options{Lenient: true})
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	s := stored(`string a = 1 [(checks) = {min: 1, max: 5}, json_name = "b"];`)
	mustEncode(t, s, "", `{"b":"x"}`)
	if !strings.Contains(s.Text(true), "max: 5") {
		t.Errorf("the text has lost an option: %s", s.Text(true))
	}
	if stored(`string a=1 [json_name="b",(checks)={min:1 max:5}];`).Identity(false) != s.Identity(false) {
		t.Error("the formatting changes the identity")
	}
	if stored(`string a = 1 [(checks) = {min: 1, max: 6}, json_name = "b"];`).Identity(false) == s.Identity(false) {
		t.Error("an undeclared option does not change the identity")
	}
	wantVerdict(t, "changed type", stored("int32 a = 1;"), s, "FIELD_SCALAR_KIND_CHANGED")
	mustParse(t, protoSource(`import "n.proto"; message O { N n = 1; }`, "m.proto", s.Text(false),
		"n.proto", `syntax = "proto3"; import "m.proto"; message N { M m = 1; }`))
}

func TestLimitsApplyWithoutValidation(t *testing.T) {
	pattern := func(prefix, part string, n int) string {
		return `{"pattern":"` + prefix + strings.Repeat(part, n) + `"}`
	}
	for _, text := range []string{
		nest(MaxDepth+1, `{"items":`, "true", "}"),
		pattern("(?i)", "[B-\U0001e942]", 600),
		pattern("(?si)", `[B-\\x{1e942}]`, 600),
		pattern("(?i)(?=a)", `[B-\\uffff]`, 600),
		pattern("", `\\pL`, 5000),
		pattern("(?i)(?=a)", ".", 100),
		pattern("", "a{1000}", 1000),
		`{"anyOf":[` + repeat(30, pattern("(?i)<i>", "[B-\U0010ffff]", 1)+",") + "true]}",
	} {
		if _, err := Parse(jsonSource(text), Options{SkipValidation: true}); !errors.Is(err, ErrTooLarge) {
			t.Errorf("%.60s: got error %v, want ErrTooLarge", text, err)
		}
	}
	mustParse(t, jsonSource(nest(MaxDepth, `{"items":`, "true", "}")))
	mustParse(t, jsonSource(pattern("(?i)", `[a-z0-9à-ÿ\\p{L}-]`, 200)))
	mustParse(t, jsonSource(pattern("(?i)^(?!test)", ".*", 1)))
}
