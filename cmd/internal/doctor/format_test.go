package doctor

import (
	"strings"
	"testing"

	"barnabas/core/storage"
)

// TestShowBytes checks that null, the text "null", an empty value and binary data are
// distinguishable.
func TestShowBytes(t *testing.T) {
	for _, c := range []struct {
		value      []byte
		text, json string
	}{
		{nil, `null`, `"value":null`},
		{[]byte("null"), `"null"`, `"value":"null"`},
		{[]byte{}, `""`, `"value":""`},
		{[]byte("a b"), `a b`, `"value":"a b"`},
		{[]byte("a\nb"), `"a\nb"`, `"value":"a\nb"`},
		{[]byte{0xff, 0}, `"\xff\x00"`, `"value":null,"value_base64":"/wA="`},
	} {
		i := storage.Item{Kind: "record", Fields: []storage.Field{{Name: "value", Value: c.value}}}
		var text, json strings.Builder
		_, _ = writeItem(&text, i), writeItemJSON(&json, i)
		if want := "record      value " + c.text + "\n"; text.String() != want {
			t.Errorf("got  %swant %s", text.String(), want)
		}
		if want := `{"item":"record",` + c.json + "}\n"; json.String() != want {
			t.Errorf("got  %swant %s", json.String(), want)
		}
	}
}
