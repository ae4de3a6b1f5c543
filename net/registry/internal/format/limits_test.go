package format

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/types/descriptorpb"

	"barnabas/fuzz/sample"
)

// TestSchemasReadNothing names a file and a server that hold valid schemas.
func TestSchemasReadNothing(t *testing.T) {
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		fmt.Fprint(w, `{"type":"string"}`)
	}))
	defer server.Close()
	dir := t.TempDir()
	t.Chdir(dir)
	for name, content := range map[string]string{"s.json": `{"type":"string"}`, "s.proto": `syntax = "proto3";`} {
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	dir = filepath.ToSlash(dir)
	for _, prefix := range []string{"", dir + "/", "file:///" + strings.TrimPrefix(dir, "/") + "/", server.URL + "/"} {
		for _, src := range []Source{
			jsonSource(`{"$ref":"` + prefix + `s.json"}`),
			jsonSource(`{"$id":"` + prefix + `root.json","items":{"$ref":"s.json"}}`),
			jsonSource(`{"items":{"$id":"inner.json","$schema":"` + prefix + `s.json"}}`),
			source(JSON, `{"$ref":"a.json"}`, "a.json", `{"$ref":"`+prefix+`s.json"}`),
			protoSource(`import "` + prefix + `s.proto";`),
		} {
			_, err := Parse(src, Options{})
			wantError(t, src.Text, err, "is not among the references")
			if s, err := Parse(src, Options{Lenient: true}); err == nil {
				_, err = s.Encoder("", "")
				wantError(t, src.Text, err, "is not among the references")
			}
		}
		mustParse(t, jsonSource(`{"$schema":"`+prefix+`s.json"}`)) // as a metaschema, the file would reject this
	}
	if n := requests.Load(); n != 0 {
		t.Errorf("the server got %d requests", n)
	}
}

// chain returns a schema above n levels of references. Each level refers to the one below it twice.
func chain(typ Type, n int, text func(i int) string) Source {
	src := &Source{Type: typ, Text: text(0)}
	for i := 1; i <= n; i++ {
		ref := Reference{fmt.Sprint("f", i-1), src}
		src = &Source{Type: typ, Text: text(i), References: []Reference{ref, ref}}
	}
	return *src
}

// doubling returns a union of n+1 records, each of which contains the previous one twice.
func doubling(n int, fieldSuffix string) string {
	return `[{"type":"record","name":"R0","fields":[]}` + repeat(n, `,{"type":"record","name":"R<j>","fields":[`+
		`{"name":"a","type":"R<i>"`+fieldSuffix+`},{"name":"b","type":"R<i>"`+fieldSuffix+`}]}`) + "]"
}

// jsonDoubling returns a schema that applies leaf 2^n times to one value.
func jsonDoubling(n int, combinator, leaf string) string {
	return `{"$ref":"#/definitions/d0","definitions":{` +
		repeat(n, `"d<i>":{"`+combinator+`":[{"$ref":"#/definitions/d<j>"},{"$ref":"#/definitions/d<j>"}]},`) +
		fmt.Sprintf(`"d%d":%s}}`, n, leaf)
}

func TestAtTheLimits(t *testing.T) {
	for name, src := range map[string]Source{
		"Avro depth":        avroSource(repeat(MaxDepth, `{"type":"record","name":"R<i>","fields":[{"name":"f","type":["null",`) + `"int"` + strings.Repeat("]}]}", MaxDepth)),
		"Avro references":   chain(Avro, MaxReferences, func(int) string { return `"int"` }),
		"Avro doubling":     avroSource(doubling(200, "")),
		"JSON depth":        jsonSource(nest(MaxDepth, `{"properties":{"a":`, "true", "}}")),
		"JSON enum":         jsonSource(`{"enum":[` + repeat(10_000, "<i>,") + `"last"]}`),
		"JSON event types":  jsonSource(`{"oneOf":[` + repeat(200, `{"type":"object","properties":{"a<i>":{"type":"string"}}},`) + `false]}`),
		"Protobuf depth":    protoSource(nest(31, "message M {", "", "}")),
		"Protobuf messages": protoSource(repeat(500, "message M<i> { M<j> next = 1; }") + "message M500 {}"),
		"Protobuf references": chain(Protobuf, 200, func(i int) string {
			return strings.ReplaceAll(fmt.Sprintf(`import "f%d"; message M%d {}`, i-1, i), `import "f-1";`, "")
		}),
	} {
		t.Run(name, func(t *testing.T) {
			reader := mustParse(t, src)
			if src.Type == JSON { // identical schemas are not compared
				src.Text = `{"title":"changed",` + strings.NewReplacer(`,"last"`, "", `"a7":{`, `"a7":{"minLength":1,`).Replace(src.Text[1:])
			}
			wantVerdict(t, "itself", reader, mustParse(t, src), "")
		})
	}
}

func TestBeyondTheLimits(t *testing.T) {
	deepDescriptor := &descriptorpb.DescriptorProto{Name: new("M")}
	for range 200 {
		deepDescriptor = &descriptorpb.DescriptorProto{Name: new("M"), NestedType: []*descriptorpb.DescriptorProto{deepDescriptor}}
	}
	var publicDiamonds []string
	for i := range 60 {
		imports := fmt.Sprintf(`import public "a%d"; import public "b%d";`, i+1, i+1)
		publicDiamonds = append(publicDiamonds, fmt.Sprint("a", i), imports, fmt.Sprint("b", i), imports)
	}
	long := strings.Repeat("n", maxNameBytes+1)
	for name, src := range map[string]Source{
		"bytes":         avroSource(`"int"` + strings.Repeat(" ", MaxBytes)),
		"references":    chain(Avro, MaxReferences+1, func(int) string { return `"int"` }),
		"Avro depth":    avroSource(nest(MaxDepth+1, `{"type":"array","items":`, `"int"`, "}")),
		"Avro brackets": avroSource(strings.Repeat("[", 1<<20)),
		"Avro forward references": avroSource("[" + repeat(150, `{"type":"record","name":"R<i>","fields":[{"name":"a","type":"R<j>"}]},`) +
			`{"type":"fixed","name":"R150","size":1}]`),
		"Avro name":              avroSource(`{"type":"fixed","size":1,"name":"` + long + `"}`),
		"Avro doubling defaults": avroSource(doubling(60, `,"default":{}`)),
		"Avro recursive default": avroSource(avroRecord(`{"name":"a","type":"R","default":{}}`)),
		"JSON depth":             jsonSource(nest(MaxDepth+1, `{"properties":{"a":`, "true", "}}")),
		"JSON brackets":          jsonSource(strings.Repeat(`{"not":`, 1<<17)),
		"JSON chain":             jsonSource(jsonDoubling(101, "allOf", "true")),
		"JSON subschemas":        jsonSource(`{"anyOf":[` + strings.Repeat("{},", maxElements) + "{}]}"),
		"JSON paths":             jsonSource(`{"properties":{"` + strings.Repeat("n", 1<<18) + `":{"anyOf":[` + strings.Repeat("{},", 99) + "{}]}}}"),
		"JSON values":            jsonSource(`{"enum":[` + repeat(maxElements*valuesPerElement, "<i>,") + "-1]}"),
		"JSON targets":           jsonSource(`{"anyOf":[` + repeat(3000, `{"$ref":"#/x/<i>"},`) + "{}]}"),
		"Protobuf declarations":  protoSource("enum E {" + repeat(maxElements, "V<i> = <i>;") + "}"),
		"JSON number":            jsonSource(`{"minimum":1e999999}`),
		"JSON patterns":          jsonSource(`{"pattern":"` + strings.Repeat("a", maxPatternBytes+1) + `"}`),
		"JSON endless URLs":      source(JSON, `{"$ref":"x/a"}`, "x/a", `{"items":{"$ref":"x/a"}}`),
		"Protobuf messages":      protoSource(nest(32, "message M {", "", "}")),
		"Protobuf braces":        protoSource(`/* " */ option (a) = ` + strings.Repeat("{a:", 1<<18)),
		"Protobuf option name":   protoSource("option (a)" + strings.Repeat(".a", 1<<18) + " = 1;"),
		"Protobuf scope":         protoSource(nest(10, "message "+long[:200]+" {", "", "}")),
		"Protobuf name":          protoSource("message " + long + " {}"),
		"Protobuf descriptor":    descriptorSource(t, &descriptorpb.FileDescriptorProto{MessageType: []*descriptorpb.DescriptorProto{deepDescriptor}}),
		"Protobuf public imports": protoSource(`import "a0"; message M { Missing m = 1; }`,
			append(publicDiamonds, "a60", "package p;", "b60", "package p;")...),
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := Parse(src, Options{}); !errors.Is(err, ErrTooLarge) {
				t.Errorf("got error %v, want ErrTooLarge", err)
			}
		})
	}
	if _, err := Parse(avroSource(nest(5*MaxDepth, `{"type":"array","items":`, `"int"`, "}")), Options{Lenient: true}); err != nil {
		t.Errorf("lenient parsing: %v", err)
	}
}

func TestBadReferences(t *testing.T) {
	cycle := &Source{Text: `"int"`}
	cycle.References = []Reference{{"self", cycle}}
	for want, src := range map[string]Source{
		"circular":                *cycle,
		"not resolved":            {Text: `"int"`, References: []Reference{{Name: "a"}}},
		"has type JSON":           {Text: `"int"`, References: source(JSON, "", "a", "{}").References},
		`reference "a": invalid`:  source(Avro, `"int"`, "a", "{"),
		"unsupported schema type": {Type: "XML", Text: "<a/>"},
	} {
		_, err := Parse(src, Options{})
		wantError(t, want, err, want)
	}
}

func TestExpensiveChecks(t *testing.T) {
	choices := `{"type":"string","allOf":[` + repeat(40, `{"anyOf":[{"minLength":<j>},{"maxLength":<j>}]},`) + "true]}"
	fixed := `[{"type":"fixed","size":1,"name":"F"}` + repeat(2000, `,{"type":"fixed","size":1,"name":"F<i>"}`) + "]"
	// The union visits the end of the chain first, because the reader has only that branch.
	records := `{"type":"record","name":"Top","fields":[{"name":"all","default":null,"type":["null",{"type":"record","name":"R0","fields":[]}` +
		repeat(3000, `,{"type":"record","name":"R<j>","fields":[{"name":"a","type":"R<i>"}]}`) + `]},{"name":"last","type":"R3000"}]}`
	for name, pair := range sample.EveryKey(t, 6, map[string][2]Source{
		"Avro unions":       {avroSource(fixed), avroSource(fixed)},
		"Avro chain":        {avroSource(records), avroSource(strings.Replace(records, `"all"`, `"other"`, 1))},
		"JSON alternatives": {jsonSource(`{"type":"string"}`), jsonSource(choices)},
		"JSON keywords":     {jsonSource(jsonDoubling(60, "allOf", `{"minLength":0}`)), jsonSource(`{"type":"string"}`)},
		"JSON values":       {jsonSource(jsonDoubling(60, "anyOf", `{"minLength":2}`)), jsonSource(`{"const":"a"}`)},
		"JSON backtracking": {jsonSource(`{"pattern":"^(?=a)(a|aa|a*)*$"}`), jsonSource(`{"const":"` + strings.Repeat("a", 80) + `b"}`)},
	}) {
		t.Run(name, func(t *testing.T) {
			wantVerdict(t, name, mustParse(t, pair[0]), mustParse(t, pair[1]), "TOO_COMPLEX")
		})
	}
}

func TestBudgetDeadline(t *testing.T) {
	b := budget{deadline: time.Now().Add(-time.Second)}
	for b.spend(1) {
	}
	if b.steps > 2000 {
		t.Errorf("the budget allowed %d steps after its deadline", b.steps)
	}
}

func TestExpensiveData(t *testing.T) {
	message := func(number protowire.Number, inner []byte) []byte {
		return protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), inner)
	}
	var deepMessage, deepAny []byte
	for range maxDataDepth + 1 {
		deepMessage = message(1, deepMessage)
	}
	for range maxAnyDepth + 1 {
		deepAny = append(message(1, []byte("/google.protobuf.Any")), message(2, deepAny)...)
	}
	long := strings.Repeat("n", maxNameBytes)
	recursive := protoSource(`import "google/protobuf/any.proto"; enum E { ` + long + ` = 0; }
		message M { M m = 1; google.protobuf.Any any = 2; repeated E e = 3; }`)
	list := avroSource(avroRecord(`{"name":"a","type":["null","R"]}`))
	const tooBig = "bytes as JSON"
	for name, c := range sample.EveryKey(t, 6, map[string]struct {
		src           Source
		payload, want string
	}{
		"Avro nulls":     {avroSource(`{"type":"array","items":` + avroRecord(`{"name":"`+long+`","type":"null"}`) + "}"), "\xfe\xff\xff\xff\xff\xff\x7f", tooBig},
		"Avro doubling":  {avroSource(strings.ReplaceAll(doubling(60, ""), `"a"`, `"`+long+`"`)), "\x78", tooBig},
		"Avro recursion": {list, strings.Repeat("\x02", 1<<20), "levels deep"},
		"Avro endless":   {avroSource(avroRecord(`{"name":"a","type":"R"}`)), "", "levels deep"},
		"Protobuf depth": {recursive, "\x00" + string(deepMessage), "recursion depth"},
		"Protobuf Any":   {recursive, "\x00" + string(message(2, deepAny)), "nested Any"},
		"Protobuf names": {recursive, "\x00" + string(message(3, make([]byte, 100_000))), tooBig},
		"JSON depth":     {jsonSource("{}"), strings.Repeat("[", 1<<20), "depth"},
	}) {
		t.Run("decode "+name, func(t *testing.T) {
			_, err := mustParse(t, c.src).Decode([]byte(c.payload), DecodeOptions{})
			wantError(t, name, err, c.want)
		})
	}
	for name, c := range map[string]struct {
		src            Source
		document, want string
	}{
		"Avro depth":     {list, nest(100_000, `{"a":`, "null", "}"), "depth"},
		"Avro recursion": {list, nest(maxDataDepth, `{"a":`, "null", "}"), "deep"},
		"Avro unions":    {avroSource(avroRecord(`{"name":"a","type":["R",{"type":"map","values":["R",{"type":"map","values":"R"}]}]}`)), nest(80, `{"a":`, "1", "}"), ""},
		"Avro doubling":  {avroSource(doubling(60, "")), `{"R60":{}}`, "missing"},
		"Protobuf depth": {recursive, nest(5000, `{"m":`, "{}", "}"), "recursion depth"},
		"document depth": {recursive, nest(100_000, `{"m":`, "{}", "}"), "max depth"},
		"JSON depth":     {jsonSource("{}"), strings.Repeat("[", 1<<20), "too deeply"},
		"JSON doubling":  {jsonSource(jsonDoubling(60, "allOf", `{"minLength":0}`)), `""`, "too many steps"},
		"JSON recursion": {jsonSource(`{"allOf":[{"items":{"$ref":"#"}},{"items":{"$ref":"#"}}]}`), nest(100, "[", "", "]"), "too many steps"},
	} {
		t.Run("encode "+name, func(t *testing.T) {
			encode, err := mustParse(t, c.src).Encoder("", "")
			if err != nil {
				t.Fatal(err)
			}
			_, err = encode(nil, []byte(c.document))
			wantError(t, name, err, c.want)
		})
	}
}
