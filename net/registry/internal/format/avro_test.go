package format

import (
	"errors"
	"testing"
)

func avroSource(text string) Source { return source(Avro, text) }

func avroRecord(fields string) string {
	return `{"type":"record","name":"R","fields":[` + fields + `]}`
}

func TestAvroText(t *testing.T) {
	for _, c := range []struct{ in, text, normalized string }{
		{` {"type": "string"} `, `"string"`, `"string"`},
		{
			`[{"type":"array","items":"F"},{"type":"fixed","name":"F","size":1}]`,
			`[{"type":"array","items":{"type":"fixed","name":"F","size":1}},"F"]`,
			`[{"type":"array","items":{"type":"fixed","name":"F","size":1}},"F"]`,
		},
		{
			`{"z":1,"type":"long","logicalType":"date"}`,
			`{"type":"long","z":1,"logicalType":"date"}`, `{"type":"long","logicalType":"date","z":1}`,
		},
		{
			`{"fields":[{"default":null,"order":"ascending","type":["null","a.R"],"name":"next"}],"name":"a.R",
			  "aliases":["Z","b.Y"],"doc":"<\u00e9>\n","type":"record"}`,
			`{"type":"record","name":"R","namespace":"a","doc":"<é>\n",` +
				`"fields":[{"name":"next","type":["null","R"],"default":null}],"aliases":["Z","b.Y"]}`,
			`{"type":"record","name":"R","namespace":"a","doc":"<é>\n",` +
				`"fields":[{"name":"next","type":["null","a.R"],"default":null}],"aliases":["a.Z","b.Y"]}`,
		},
	} {
		s := mustParse(t, avroSource(c.in))
		if s.Text(false) != c.text || s.Text(true) != c.normalized {
			t.Errorf("%s:\ngot  %s\nwant %s\ngot  %s\nwant %s", c.in, s.Text(false), c.text, s.Text(true), c.normalized)
		}
	}
	one := mustParse(t, avroSource(avroRecord(`{"name":"a","type":"int","default":1}`)))
	two := mustParse(t, avroSource(avroRecord(`{"name":"a","type":"int","default":2}`)))
	if one.Identity(true) == two.Identity(true) {
		t.Error("schemas with different defaults have one identity")
	}
}

func TestAvroInvalid(t *testing.T) {
	for text, want := range map[string]string{
		``:                                       "unexpected end",
		`"int" "int"`:                            "text after",
		`7`:                                      "not a type",
		`"Missing"`:                              "not defined",
		`{"type":{"type":"int"}}`:                "not a string",
		`{"type":"array"}`:                       `without "items"`,
		`["int",["long"]]`:                       "contains a union",
		`["int","int"]`:                          "twice",
		`{"type":"fixed","name":"F","size":-1}`:  "no valid size",
		`{"type":"fixed","name":"int","size":1}`: "reserved",
		`{"type":"enum","name":"E","symbols":["A","A"]}`:                       "duplicate symbol",
		`{"type":"enum","name":"E","symbols":["A"],"default":"B"}`:             "not one of its symbols",
		`{"type":"record","name":"R"}`:                                         "no list of fields",
		avroRecord(`{"name":"a"}`):                                             "without a name or a type",
		avroRecord(`{"name":"a","type":"int"},{"name":"a","type":"int"}`):      "two fields",
		avroRecord(`{"name":"a","type":{"type":"fixed","name":"R","size":1}}`): "two different definitions",
	} {
		for _, opts := range []Options{{}, {Lenient: true}} {
			_, err := Parse(avroSource(text), opts)
			if wantError(t, text, err, want); !errors.Is(err, ErrInvalid) {
				t.Errorf("%s: %v is not ErrInvalid", text, err)
			}
		}
	}
}

func TestAvroLenient(t *testing.T) {
	for _, c := range []struct{ text, want, document string }{
		{avroRecord(`{"name":"a","type":"string","default":null}`), "not a valid string", `{"a":"x"}`},
		{avroRecord(`{"name":"a-b","type":"int"}`), `name "a-b" is invalid`, `{"a-b":1}`},
		{
			avroRecord(`{"name":"a","type":{"type":"record","name":"S","namespace":"x","fields":[{"name":"b","type":["null","R"]}]}}`),
			`type "x.R" is not defined`, `{"a":{"b":null}}`,
		},
	} {
		_, err := Parse(avroSource(c.text), Options{})
		wantError(t, c.text, err, c.want)
		s, err := Parse(avroSource(c.text), Options{Lenient: true})
		if err != nil || s.Text(false) != c.text {
			t.Fatalf("%s: lenient parsing fails, or changes the text: %v", c.text, err)
		}
		if got, err := s.Decode(mustEncode(t, s, "", c.document), DecodeOptions{}); string(got) != c.document {
			t.Errorf("%s: got %s and error %v, want %s", c.text, got, err, c.document)
		}
	}
}

func TestAvroReferences(t *testing.T) {
	const id = `{"type":"fixed","name":"x.Id","size":2}`
	const text = `["x.Left","x.Right"]`
	shared := Reference{"x.Id", &Source{Text: id}}
	diamond := func(rightField string) Source {
		return Source{Text: text, References: []Reference{
			{"x.Left", &Source{
				Text: `{"type":"record","name":"x.Left","fields":[{"name":"id","type":"Id"}]}`, References: []Reference{shared},
			}},
			{"x.Right", &Source{
				Text: `{"type":"record","name":"x.Right","fields":[` + rightField + `]}`, References: []Reference{shared},
			}},
		}}
	}
	s := mustParse(t, diamond(`{"name":"id","type":`+id+`}`))
	if s.Text(false) != text {
		t.Errorf("got text %s, want %s", s.Text(false), text)
	}
	if got := mustEncode(t, s, "", `{"x.Right":{"id":"ab"}}`); string(got) != "\x02ab" {
		t.Errorf("got payload %q", got)
	}
	wantVerdict(t, "changed reference", mustParse(t, diamond(`{"name":"id","type":"int"}`)), s, "TYPE_MISMATCH at x.Right.id")
}

func TestAvroCompatibility(t *testing.T) {
	const a = `{"name":"a","type":"int"}`
	decimal := func(scale string) string {
		return `{"type":"bytes","logicalType":"decimal","precision":9,"scale":` + scale + `}`
	}
	testChanges(t, avroSource, map[string]change{
		"promotion":          {`"int"`, `"double"`, "", "TYPE_MISMATCH"},
		"string and bytes":   {`"string"`, `"bytes"`, "", ""},
		"decimal scale":      {decimal("2"), decimal("3"), "", ""},
		"new branch":         {`"int"`, `["null","int"]`, "", "TYPE_MISMATCH"},
		"replaced branch":    {`["null","int"]`, `["null","string"]`, "MISSING_UNION_BRANCH", "MISSING_UNION_BRANCH"},
		"field with default": {avroRecord(a), avroRecord(a + `,{"name":"b","type":"int","default":0}`), "", ""},
		"field without default": {
			avroRecord(a), avroRecord(a + `,{"name":"b","type":"int"}`), "READER_FIELD_MISSING_DEFAULT_VALUE at R.b", "",
		},
		"field alias": {avroRecord(a), avroRecord(`{"name":"b","type":"int","aliases":["a"]}`), "", "READER_FIELD_MISSING"},
		"ambiguous alias": {
			avroRecord(a + `,{"name":"b","type":"int"}`), avroRecord(`{"name":"b","type":"int","aliases":["a"]}`), "AMBIGUOUS", "READER_FIELD_MISSING",
		},
		"namespace": {`{"type":"fixed","name":"x.F","size":1}`, `{"type":"fixed","name":"y.F","size":1}`, "", ""},
		"alias in another namespace": {
			`{"type":"fixed","name":"x.F","size":1}`, `{"type":"fixed","name":"y.G","size":1,"aliases":["F"]}`,
			"NAME_MISMATCH", "NAME_MISMATCH",
		},
		"size": {`{"type":"fixed","name":"F","size":1}`, `{"type":"fixed","name":"F","size":2}`, "FIXED_SIZE", "FIXED_SIZE"},
		"symbol": {
			`{"type":"enum","name":"E","symbols":["A"]}`, `{"type":"enum","name":"E","symbols":["A","B"]}`, "", "MISSING_ENUM_SYMBOLS",
		},
		"symbol with default": {
			`{"type":"enum","name":"E","symbols":["A"],"default":"A"}`, `{"type":"enum","name":"E","symbols":["A","B"]}`, "", "",
		},
		"recursion": {
			avroRecord(`{"name":"n","type":["null","R"]},` + a),
			avroRecord(`{"name":"n","type":["null","R"]},{"name":"a","type":"long"}`), "", "TYPE_MISMATCH at R.a",
		},
	})
	wantVerdict(t, "other format", mustParse(t, avroSource(`"int"`)), mustParse(t, source(JSON, `{}`)), "SCHEMA_TYPE_CHANGED")
}

func TestAvroData(t *testing.T) {
	for _, c := range []struct{ schema, in, payload, out string }{
		{`"long"`, `-9223372036854775808`, "\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01", ""},
		{`"float"`, `0.1`, "\xcd\xcc\xcc\x3d", ""},
		{`"double"`, `"-Infinity"`, "\x00\x00\x00\x00\x00\x00\xf0\xff", ""},
		{`"bytes"`, `"a\u00ff"`, "a\xff", ""}, // without a length
		{`{"type":"array","items":"bytes"}`, `["a"]`, "\x02\x02a\x00", ""},
		{`{"type":"long","logicalType":"timestamp-millis"}`, `1`, "\x02", ""},
		{`["int","long"]`, `{"long":1}`, "\x02\x02", ""},
		{`["null","string"]`, `"é"`, "\x02\x04é", `{"string":"é"}`},
		{avroRecord(`{"name":"a","type":"int","default":3}`), `{}`, "\x06", `{"a":3}`},
	} {
		s := mustParse(t, avroSource(c.schema))
		if got := mustEncode(t, s, "", c.in); string(got) != c.payload {
			t.Errorf("%s: %s is encoded as %q, want %q", c.schema, c.in, got, c.payload)
		}
		if c.out == "" {
			c.out = c.in
		}
		if got, err := s.Decode([]byte(c.payload), DecodeOptions{}); string(got) != c.out {
			t.Errorf("%s: got %s and error %v, want %s", c.schema, got, err, c.out)
		}
	}
	// A negative count is followed by the block's size.
	blocks := mustParse(t, avroSource(`{"type":"map","values":"int"}`))
	if got, err := blocks.Decode([]byte("\x01\x06\x02b\x02\x02\x02a\x04\x00"), DecodeOptions{}); string(got) != `{"b":1,"a":2}` {
		t.Errorf("blocks: got %s and error %v", got, err)
	}
}

func TestAvroBadData(t *testing.T) {
	for _, c := range []struct{ schema, payload, want string }{
		{`"string"`, "\x08ab", "ends inside"},
		{`"string"`, "\x01", "ends inside"},
		{`"string"`, "\x02\xff", "UTF-8"},
		{`"int"`, "\x02\x02", "1 bytes follow"},
		{`"int"`, "\xff\xff\xff\xff\xff\x01", "out of range"},
		{`["null","int"]`, "\x04", "union index 2"},
	} {
		_, err := mustParse(t, avroSource(c.schema)).Decode([]byte(c.payload), DecodeOptions{})
		wantError(t, c.schema, err, c.want)
	}
	encode, err := mustParse(t, avroSource(avroRecord(`{"name":"count","type":"int"}`))).Encoder("", "")
	if err != nil {
		t.Fatal(err)
	}
	for document, want := range map[string]string{
		`{}`: "count", `{"count":"1"}`: "count", `{"count":1.5}`: "count", `{"count":4294967296}`: "count",
		`{"count":1,"typo":2}`: "typo", `{"count":1} x`: "invalid JSON", `count`: "invalid JSON",
	} {
		_, err := encode(nil, []byte(document))
		wantError(t, document, err, want)
	}
}
