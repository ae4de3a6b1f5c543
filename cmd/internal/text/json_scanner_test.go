package text

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestJSONScannerAgreesWithEncodingJSON(t *testing.T) {
	pieces := strings.Fields(`{ } [ ] , : " "a" "a": "\n" "\u00e9" "\ud83d\ude00" "\u+123" "\u12" "\x" \ 0 1 - . e E + true tru false null é`)
	pieces = append(pieces, "", " ", "\t", "\x00", "\"\x01\"", "1e", "1.")
	check := func(document string) {
		s := newJSONScanner([]byte(document))
		got := s.text()
		if isValid := s.syntaxErr == nil && s.isAtEnd(); isValid != json.Valid([]byte(document)) {
			t.Fatalf("%.100q: got valid %v and error %v", document, isValid, s.syntaxErr)
		}
		var want *string
		if json.Unmarshal([]byte(document), &want) == nil && want != nil && utf8.ValidString(document) && string(got) != *want {
			t.Fatalf("%q: got %q, want %q", document, got, *want)
		}
	}
	for _, a := range pieces {
		for _, b := range pieces {
			for _, c := range pieces {
				check(a + b + c)
				check("[" + a + b + c + "]")
				check(`{"a":1` + a + b + c + "}")
			}
		}
	}
	for _, depth := range []int{10_000, 10_001} {
		check(strings.Repeat("[", depth) + strings.Repeat("]", depth))
	}
}

func TestKeysMatchDecodedJSON(t *testing.T) {
	keys, err := ParseKeys([]string{"cup", `{"b": 2, "a": 12345678901234567890}`, `\x00\x01`, ""})
	if err != nil {
		t.Fatal(err)
	}
	for document, want := range map[string]bool{
		`"cup"`: true, `"\u0063up"`: true, `"cups"`: false, "cup": false,
		`{"a":12345678901234567890,"b":2}`: true, `{"a":12345678901234567891,"b":2}`: false,
	} {
		if _, got := keys.FindJSON([]byte(document)); got != want {
			t.Errorf("%s: got %v, want %v", document, got, want)
		}
	}
	_, hasBinary := keys.Find([]byte{0, 1})
	_, hasEmpty := keys.Find([]byte{})
	if _, hasNull := keys.Find(nil); !hasBinary || !hasEmpty || hasNull {
		t.Errorf("found the binary, empty and null keys: got %v, %v and %v", hasBinary, hasEmpty, hasNull)
	}
}
