package format

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"pgregory.net/rapid"
)

func jsonSource(text string) Source { return source(JSON, text) }

const (
	draft4    = `"$schema":"http://json-schema.org/draft-04/schema#"`
	draft2020 = `"$schema":"https://json-schema.org/draft/2020-12/schema"`
)

func TestJSONSchemaText(t *testing.T) {
	s := mustParse(t, jsonSource("{ \"type\": \"number\",\n \"enum\": [2, 1.50] }"))
	if s.Text(false) != `{"type":"number","enum":[2,1.50]}` || s.Text(true) != `{"enum":[2,1.50],"type":"number"}` {
		t.Errorf("got %s, and normalized %s", s.Text(false), s.Text(true))
	}
}

// TestJSONSchemaInvalid also checks that an imported schema is kept, but equals only itself.
func TestJSONSchemaInvalid(t *testing.T) {
	for text, want := range map[string]string{
		`7`:                                      "want boolean or object",
		`{"properties":{"a":{"type":"strung"}}}`: "at /properties/a/type",
		`{"pattern":"("}`:                        "at /pattern",
		`{"$ref":"#/definitions/missing"}`:       "not found",
		`{"$ref":"other.json"}`:                  `"other.json" is not among the references`,
		`{"anyOf":[{"$ref":"#"}]}`:               "endless loop",
		`{"exclusiveMinimum":true,"minimum":1}`:  "exclusiveMinimum", // only valid in draft 4
	} {
		_, err := Parse(jsonSource(text), Options{})
		if wantError(t, text, err, want); !errors.Is(err, ErrInvalid) {
			t.Errorf("%s: %v is not ErrInvalid", text, err)
		}
		s, err := Parse(jsonSource(text), Options{Lenient: true})
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		wantVerdict(t, text, s, s, "")
		wantVerdict(t, text, s, mustParse(t, jsonSource("{}")), undecidable)
		_, err = s.Encoder("", "")
		wantError(t, text, err, want)
	}
}

func TestJSONSchemaReferences(t *testing.T) {
	const integer, number = `{"type":"integer"}`, `{"type":"number"}`
	for _, c := range []struct{ root, name string }{
		{`{"items":{"$ref":"n.json"}}`, "n.json"},
		{`{"items":{"$ref":"./types/n.json#"}}`, "types/n.json"},
		{`{"$id":"https://example.com/a/root.json","items":{"$ref":"../my n.json"}}`, "../my n.json"},
		{`{"items":{"$ref":"https://example.com/n.json"}}`, "https://example.com/n.json"},
		{`{"items":{"$ref":"urn:example:n"}}`, "urn:example:n"},
	} {
		narrow, wide := mustParse(t, source(JSON, c.root, c.name, integer)), mustParse(t, source(JSON, c.root, c.name, number))
		wantVerdict(t, c.root, wide, narrow, "")
		wantVerdict(t, c.root, narrow, wide, "TYPE_NARROWED")
	}
	src := source(JSON, `{"$ref":"dir/a.json#/definitions/a"}`, "dir/a.json", `{"definitions":{"a":{"$ref":"b.json"}}}`)
	src.References[0].Source.References = source(JSON, "", "b.json", integer).References
	wantVerdict(t, "transitive", mustParse(t, src), mustParse(t, jsonSource(number)), "TYPE_NARROWED at dir/b.json#")
}

func TestJSONSchemaCompatibility(t *testing.T) {
	open := func(properties string) string { return `{"type":"object","properties":{` + properties + `}}` }
	closed := func(properties, more string) string {
		return `{"type":"object","additionalProperties":false,"properties":{` + properties + `}` + more + `}`
	}
	tree := func(leaf string) string {
		return open(`"value":{"type":"` + leaf + `"},"children":{"items":{"$ref":"#"}}`)
	}
	dynamic := func(leaf string) string {
		return `{` + draft2020 + `,"$dynamicAnchor":"n","properties":{"v":{"type":"` + leaf + `"},"next":{"$dynamicRef":"#n"}}`
	}
	const a, ab = `"a":{"type":"string"}`, `"a":{"type":"string"},"b":{"type":"string"}`
	const removed, twoAnchors = "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL", `,"$defs":{"x":{"$id":"x","$dynamicAnchor":"n"}}}`
	testChanges(t, jsonSource, map[string]change{
		"annotations":           {`{"title":"a","not":{"pattern":"x"}}`, `{"description":"b","not":{"pattern":"x","format":"uri"}}`, "", ""},
		"integer":               {`{"type":"integer"}`, `{"type":"number"}`, "", "TYPE_NARROWED"},
		"nullable":              {`{"type":"string"}`, `{"oneOf":[{"type":"null"},{"type":"string"}]}`, "", "TYPE_CHANGED"},
		"type list":             {`{"type":["null","string"]}`, `{"anyOf":[{"type":"string"},{"const":null}]}`, "", ""},
		"enum":                  {`{"enum":[1,"a"]}`, `{"enum":["a",1.0,2]}`, "", "writer's value 2"},
		"enum and type":         {`{"enum":["a","bc"]}`, `{"type":"string","maxLength":2}`, "", "ENUM_ADDED"},
		"minimum":               {`{"exclusiveMinimum":1}`, `{` + draft4 + `,"minimum":1}`, "", "MINIMUM_INCREASED"},
		"multiple":              {`{"multipleOf":0.2}`, `{"multipleOf":0.1}`, "", "MULTIPLE_OF_CHANGED"},
		"length":                {`{"maxLength":1}`, `{}`, "", "MAX_LENGTH_ADDED"},
		"pattern":               {`{"pattern":"^(?!x)"}`, `{"pattern":"y"}`, "PATTERN_CHANGED", "PATTERN_CHANGED"},
		"open":                  {open(a), open(ab), "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL at #/properties/b", ""},
		"closed":                {closed(a, ""), closed(ab, ""), "", removed},
		"closing":               {open(a), closed(a, ""), "ADDITIONAL_PROPERTIES_REMOVED", ""},
		"partly open":           {`{"patternProperties":{"^a":{"type":"string"}}}`, `{"properties":{` + a + `}}`, "", "PATTERN_PROPERTIES_NARROWED"},
		"required":              {closed(a, ""), closed(a, `,"required":["a"]`), "REQUIRED_ATTRIBUTE_ADDED", ""},
		"required with default": {closed("", ""), closed(`"a":{"default":1}`, `,"required":["a"]`), "", removed},
		"dependency":            {`{}`, `{"dependencies":{"a":["b"]}}`, "DEPENDENCY_ARRAY_EXTENDED", ""},
		"tuple": {
			`{"items":[{}],"additionalItems":false}`, `{` + draft2020 + `,"prefixItems":[{},{}],"items":false}`, "", "ITEM_REMOVED",
		},
		"unique":      {`{}`, `{"uniqueItems":true}`, "UNIQUE_ITEMS_ADDED", ""},
		"overlap":     {`{"oneOf":[{"type":"integer"}]}`, `{"oneOf":[{"type":"integer"},{"type":"number"}]}`, "ONE_OF_OVERLAP", "SUM_TYPE"},
		"event types": {`{"oneOf":[` + open(a) + `]}`, `{"oneOf":[` + open(a) + `,` + open(`"b":false`) + `]}`, "", "SUM_TYPE_NARROWED"},
		"old overlap": {
			`{"oneOf":[{"type":"string","pattern":"a"},{"type":"string","pattern":"b"}]}`,
			`{"oneOf":[{"type":"string","pattern":"a"},{"type":"string","pattern":"b"},{"type":"null"}]}`, "", "null",
		},
		"not": {`{"not":{"type":"number"}}`, `{"not":{"type":"integer"}}`, "", "NOT_TYPE_EXTENDED"},
		"conditional": {
			`{"if":{"required":["a"]},"then":{"maxProperties":1}}`, `{"if":{"required":["a"]},"then":{"maxProperties":2}}`,
			"", "MAX_PROPERTIES_DECREASED",
		},
		"unevaluated": {
			`{` + draft2020 + `,"allOf":[` + open(a) + `],"unevaluatedProperties":false}`,
			`{` + draft2020 + `,"allOf":[` + open(ab) + `],"unevaluatedProperties":false}`, "", removed,
		},
		"siblings of $ref": {`{"$ref":"#/definitions/a","const":1,"definitions":{"a":{}}}`, `true`, "", ""},
		"recursion":        {tree("integer"), tree("number"), "", "TYPE_NARROWED at #/properties/value"},
		"dynamic":          {dynamic("integer") + "}", dynamic("number") + "}", "", "TYPE_NARROWED"},
		"dynamic scope":    {dynamic("integer") + twoAnchors, dynamic("number") + twoAnchors, undecidable, undecidable},
	})
}

// TestJSONSchemaFailedAssumption has a cycle a.p, b.q. In the first branch, b.q passes on the assumption
// that a.p does, which then fails at b.v. The second branch reaches b.q again.
func TestJSONSchemaFailedAssumption(t *testing.T) {
	const a, b = `{"$ref":"#/definitions/a"}`, `{"$ref":"#/definitions/b"}`
	schema := func(root, v string) *Schema {
		return mustParse(t, jsonSource(`{"type":"object",`+root+`,"definitions":{"a":{"properties":{"p":`+b+`}},
			"b":{"properties":{"q":`+a+`,"v":`+v+`}}}}`))
	}
	reader := schema(`"anyOf":[{"properties":{"x":`+a+`}},{"properties":{"y":`+b+`}}]`, `{"type":"null"}`)
	writer := schema(`"properties":{"x":`+a+`,"y":{"allOf":[`+b+`,{"properties":{"v":{"type":"null"}}}]}}`, "true")
	wantVerdict(t, "cycle", reader, writer, "SUM_TYPE_NARROWED")
}

func TestJSONSchemaData(t *testing.T) {
	s := mustParse(t, jsonSource(`{"required":["id"],"properties":{"id":{"type":"integer"},"state":{"enum":["new"]},
		"name":{"pattern":"^(?!admin)\\u0061"},"day":{"format":"date"},"list":{"items":{"minimum":1}}}}`))
	encode, err := s.Encoder("", "")
	if err != nil {
		t.Fatal(err)
	}
	var group sync.WaitGroup
	for document, want := range map[string]string{
		`{}`:                      "missing property 'id'",
		`{"id":"1"}`:              "at /id: got string, want integer",
		`{"id":1,"state":"old"}`:  `at /state: "old" is not among the allowed values`,
		`{"id":1,"name":"admin"}`: "at /name: 'admin' does not match pattern",
		`{"id":1,"day":"x"}`:      `at /day: "x" is not a valid date`,
		`{"id":1,"list":[1,0]}`:   "at /list/1: minimum",
		`{"id":1e999999999}`:      "more than 400 digits",
		`{"id":1} 2`:              "after top-level value",
		"{\"id\":1,\"\xff\":1}":   "not UTF-8",
	} {
		group.Go(func() {
			_, err := encode(nil, []byte(document))
			wantError(t, document, err, want)
		})
	}
	group.Wait()
	const want = `{"id":12345678901234567890,"name":"ann"}`
	payload := mustEncode(t, s, "", `{ "id": 12345678901234567890, "name": "ann" }`)
	if got, err := s.Decode(payload, DecodeOptions{}); string(payload) != want || string(got) != want {
		t.Errorf("got payload %s, decoded %s and error %v", payload, got, err)
	}
	_, err = s.Decode([]byte(`{"id":`), DecodeOptions{})
	wantError(t, "truncated", err, "invalid JSON")
}

// generateJSONSchema avoids the checker's assumptions: defaults, formats, and objects in a oneOf.
func generateJSONSchema(g genome) string {
	return `{` + draft2020 + `,` + generateKeywords(g, "", 0) + `}`
}

func generateKeywords(g genome, path string, depth int) string {
	sub := func(name string, descends bool) string {
		switch n := g.choose(path+name+"sub", 12); {
		case n < 2:
			return []string{"true", "false"}[n]
		case n == 2 && descends:
			return `{"$ref":"#"}`
		}
		return "{" + generateKeywords(g, path+"/"+name, depth+1) + "}"
	}
	count := func(name string) string { return g.pick(path+name, "0", "1", "2") }
	keywords := []func() string{
		func() string {
			return `"type":` + g.pick(path+"type", `"object"`, `"array"`, `"string"`, `"number"`, `"integer"`, `["null","string"]`, `["boolean","object"]`)
		},
		func() string {
			return g.pick(path+"values", `"const":1`, `"enum":[1,"a"]`, `"enum":[1,"a",null,[],{"a":1}]`, `"const":"ab"`)
		},
		func() string {
			return g.pick(path+"bound", `"minimum"`, `"maximum"`, `"exclusiveMinimum"`, `"exclusiveMaximum"`) + ":" + count("limit")
		},
		func() string {
			return g.pick(path+"count", `"minLength"`, `"maxLength"`, `"minItems"`, `"maxItems"`, `"minProperties"`, `"maxProperties"`) + ":" + count("n")
		},
		func() string {
			return g.pick(path+"misc", `"multipleOf":2`, `"multipleOf":0.5`, `"pattern":"^a"`, `"pattern":"b$"`, `"uniqueItems":true`)
		},
		func() string {
			return g.pick(path+"required", `"required":["a"]`, `"required":["a","b"]`, `"dependentRequired":{"a":["b"]}`, `"dependentRequired":{"b":["a"]}`)
		},
		func() string {
			members := g.each(path+"p", 2, func(_ string, i int) string { return fmt.Sprintf(`"%c":%s`, 'a'+i, sub(fmt.Sprint("p", i), true)) })
			return `"properties":{` + strings.Join(members, ",") + "}"
		},
		func() string {
			return `"patternProperties":{"` + g.pick(path+"pp", "^a", "b$", "c") + `":` + sub("pp", true) + "}"
		},
		func() string {
			return g.pick(path+"other", `"additionalProperties":`, `"unevaluatedProperties":`, `"propertyNames":`) + sub("other", true)
		},
		func() string {
			return `"prefixItems":[` + sub("0", true) + g.pick(path+"tuple", "", ","+sub("1", true)) + "]"
		},
		func() string {
			return g.pick(path+"rest", `"items":`, `"unevaluatedItems":`, `"contains":`, `"maxContains":1,"contains":`) + sub("rest", true)
		},
		func() string {
			return g.pick(path+"of", `"allOf"`, `"anyOf"`) + ":[" + sub("x", false) + "," + sub("y", false) + "]"
		},
		func() string {
			branch := func(name string) string {
				return `{"type":` + g.pick(path+name, `"string"`, `"integer"`, `"number"`, `"array"`) + `,"allOf":[` + sub(name, false) + "]}"
			}
			return `"oneOf":[` + branch("o1") + g.pick(path+"two", "", ","+branch("o2")) + "]"
		},
		func() string {
			return g.pick(path+"logic", `"not":`+sub("c", false), `"dependentSchemas":{"a":`+sub("c", false)+"}",
				`"if":`+sub("c", false)+`,"then":`+sub("t", false)+`,"else":`+sub("e", false))
		},
	}
	if depth == 2 {
		keywords = keywords[:6]
	}
	present := []string{`"title":"t"`}
	for i, keyword := range keywords {
		if g.choose(fmt.Sprint(path, "has", i), 5) == 0 {
			present = append(present, keyword())
		}
	}
	return strings.Join(present, ",")
}

func randomDocument(r *rand.Rand, depth int) any {
	switch n := r.IntN(2 + 4*depth); {
	case n < 2 && depth >= 2, n == 2 && depth == 1:
		items := []any{}
		for range r.IntN(4) {
			items = append(items, randomDocument(r, depth-1))
		}
		return items
	case n < 8 && depth >= 2, n > 3 && depth == 1:
		members := map[string]any{}
		for range r.IntN(4) {
			members[[]string{"a", "b", "ab", "c"}[r.IntN(4)]] = randomDocument(r, depth-1)
		}
		return members
	}
	return []any{nil, true, -1, 0, 1, 2, 3, 0.5, 1.25, "", "a", "ab", "b", "ccc"}[r.IntN(14)]
}

// independentValidator compiles a schema without this package's changes to the library's validator.
func independentValidator(t failer, text string) *jsonschema.Schema {
	document, err := jsonschema.UnmarshalJSON(strings.NewReader(text))
	c := jsonschema.NewCompiler()
	if err = errors.Join(err, c.AddResource(baseURL, document)); err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return c.MustCompile(baseURL)
}

func TestJSONSchemaReadersReadWriterData(t *testing.T) {
	forPairs(t, 5, func(t *rapid.T, a, b genome) bool {
		writerText, readerText := generateJSONSchema(a), generateJSONSchema(b)
		if writerText == readerText {
			return false
		}
		if Incompatibilities(mustParse(t, jsonSource(readerText)), mustParse(t, jsonSource(writerText))) != nil {
			return false
		}
		writer, reader := independentValidator(t, writerText), independentValidator(t, readerText)
		r, valid := rand.New(rand.NewPCG(a.seed, 0)), 0
		for range 300 {
			if document := randomDocument(r, 2); writer.Validate(document) == nil {
				if valid++; reader.Validate(document) != nil {
					t.Fatalf("%v is valid only for the writer\nreader %s\nwriter %s", document, readerText, writerText)
				}
			}
		}
		return valid > 0
	})
}
