package format

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

var generators = map[Type]func(genome) string{
	Avro:     func(g genome) string { return generateAvro(g, "", "x") },
	Protobuf: generateProto,
	JSON:     generateJSONSchema,
}

// checkStoredText checks that the texts of a schema parse to the same schema.
func checkStoredText(t failer, s *Schema) {
	t.Helper()
	for _, normalize := range []bool{false, true} {
		stored, err := Parse(source(s.Type(), s.Text(normalize)), Options{Lenient: true})
		if err != nil {
			t.Fatalf("%v\n%s", err, s.Text(normalize))
		}
		if stored.Identity(normalize) != s.Identity(normalize) || stored.Identity(true) != s.Identity(true) {
			t.Fatalf("the text changes from\n%s\nto\n%s", s.Text(normalize), stored.Text(normalize))
		}
	}
}

func TestIdentityIgnoresFormatting(t *testing.T) {
	for typ, generate := range generators {
		t.Run(string(typ), func(t *testing.T) {
			forPairs(t, 1, func(t *rapid.T, a, _ genome) bool {
				text := generate(a)
				s, err := Parse(source(typ, text), Options{})
				if err != nil {
					return false
				}
				checkStoredText(t, s)
				var spaced bytes.Buffer
				if typ == Protobuf {
					spaced.WriteString(strings.NewReplacer(";", "; // {\n", "{", "\t{ /* ' */", ".p.M", "M").Replace(text))
				} else if err := json.Indent(&spaced, []byte(text), "", "\t"); err != nil {
					t.Fatal(err)
				}
				if mustParse(t, source(typ, spaced.String())).Identity(false) != s.Identity(false) {
					t.Fatalf("formatting changes the identity:\n%s", &spaced)
				}
				if typ == Protobuf {
					return true
				}
				value, _ := parseJSON(text, 100)
				if mustParse(t, source(typ, formatJSON(value, true))).Identity(true) != s.Identity(true) {
					t.Fatalf("the order of keys changes the normalized identity:\n%s", text)
				}
				return true
			})
		})
	}
}

func FuzzAvro(f *testing.F) {
	f.Add(avroRecord(`{"name":"a","type":["null","R"],"default":null}`), `"bytes"`, []byte("\x02\x00"))
	fuzzFormat(f, Avro)
}

func FuzzProtobuf(f *testing.F) {
	f.Add(orderProto, mustParse(f, protoSource(orderProto)).Serialized(), []byte("\x00\x0a\x02\x08\x01"))
	f.Add(orderProtoFromJava, orderProto, []byte(`{"items":{"a":{"SKU":"b"}}}`))
	fuzzFormat(f, Protobuf)
}

func FuzzJSONSchema(f *testing.F) {
	f.Add(jsonDoubling(3, "oneOf", `{"pattern":"(?=a)"}`), `{"enum":["a",{"b":[1e2]}]}`, []byte(`"a"`))
	fuzzFormat(f, JSON)
}

// fuzzFormat parses and compares two schemas, and converts data with the first. The package recovers
// from panics, so it looks for their trace in the errors.
func fuzzFormat(f *testing.F, typ Type) {
	for seed := range uint64(10) {
		f.Add(generators[typ](genome{seed, 1}), generators[typ](genome{seed, 2}), []byte(`{"f0":1,"a":[]}`))
	}
	f.Fuzz(func(t *testing.T, first, second string, data []byte) {
		failsCleanly := func(err error) bool {
			if err != nil && strings.HasPrefix(err.Error(), internalError) {
				t.Fatal(err)
			}
			return err != nil
		}
		var schemas []*Schema
		for _, text := range []string{first, second} {
			if s, err := Parse(source(typ, text), Options{}); !failsCleanly(err) {
				checkStoredText(t, s)
			} else if !errors.Is(err, ErrInvalid) && !errors.Is(err, ErrTooLarge) {
				t.Fatalf("unclassified error: %v", err)
			}
			s, err := Parse(source(typ, text), Options{Lenient: true})
			if failsCleanly(err) {
				return
			}
			schemas = append(schemas, s)
		}
		for _, message := range Incompatibilities(schemas[0], schemas[1]) {
			failsCleanly(errors.New(message))
		}
		if document, err := schemas[0].Decode(data, DecodeOptions{}); !failsCleanly(err) && !json.Valid(document) {
			t.Fatalf("decoded to invalid JSON: %s", document)
		}
		if encode, err := schemas[0].Encoder("", ""); !failsCleanly(err) {
			if payload, err := encode(nil, data); !failsCleanly(err) {
				if _, err := schemas[0].Decode(payload, DecodeOptions{}); err != nil {
					t.Fatalf("cannot decode what was encoded: %v", err)
				}
			}
		}
	})
}
