package format

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// drawMostlyPlainKeywords draws a schema in which the library's keywords are rare, and at any level.
func drawMostlyPlainKeywords(t *rapid.T, depth int) string {
	sub := func() string {
		if depth == 0 || rapid.IntRange(0, 5).Draw(t, "leaf") == 0 {
			return rapid.SampledFrom([]string{`{}`, `{"type":"integer"}`, `{"$ref":"#"}`, `{"minimum":1}`, `{"not":{}}`}).Draw(t, "schema")
		}
		return "{" + drawMostlyPlainKeywords(t, depth-1) + "}"
	}
	keywords := []string{`"title":"t"`}
	for _, choices := range [][]string{
		{`"type":"object"`, `"type":["array","number"]`, `"type":["object","integer"]`, `"type":["string","null","boolean"]`},
		{`"required":["a"]`, ""},
		{fmt.Sprintf(`"properties":{"a":%s,"b":%s}`, sub(), sub())},
		{`"additionalProperties":false`, `"additionalProperties":` + sub()},
		{`"items":` + sub()},
		{`"maxProperties":1`, `"enum":[1,"a"]`, `"prefixItems":[{}]`, `"unevaluatedProperties":false`, "", "", "", ""},
	} {
		if keyword := rapid.SampledFrom(choices).Draw(t, "keyword"); keyword != "" && rapid.Bool().Draw(t, "is present") {
			keywords = append(keywords, keyword)
		}
	}
	return strings.Join(keywords, ",")
}

func TestAcceptsAgreesWithTheLibrary(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := "{" + rapid.SampledFrom([]string{draft4, draft2020}).Draw(t, "draft") + "," + drawMostlyPlainKeywords(t, 2) + "}"
		encode, err := mustParse(t, jsonSource(text)).Encoder("", LogicalRaw)
		if err != nil {
			t.Fatal(err)
		}
		library, r := independentValidator(t, text), rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
		for range 50 {
			value := randomDocument(r, 1+r.IntN(2))
			document, _ := json.Marshal(value)
			_, err := encode(nil, []byte(strings.ReplaceAll(string(document), "2,", "2.0,")))
			if want := library.Validate(value); (err == nil) != (want == nil) {
				t.Fatalf("%s with the schema %s: got %v, want %v", document, text, err, want)
			}
		}
	})
}
