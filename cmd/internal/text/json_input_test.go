package text

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"pgregory.net/rapid"
)

func TestParseJSONInvertsAppendJSON(t *testing.T) {
	field := rapid.OneOf(rapid.Just([]byte(nil)), rapid.SliceOf(rapid.Byte()),
		rapid.Map(rapid.String(), func(s string) []byte { return []byte(s) }))
	rapid.Check(t, func(t *rapid.T) {
		want := &kgo.Record{
			Key: field.Draw(t, "key"), Value: field.Draw(t, "value"), Partition: rapid.Int32Min(0).Draw(t, "partition"),
			Timestamp: time.UnixMilli(rapid.Int64().Draw(t, "timestamp")),
		}
		for _, name := range rapid.SliceOf(field).Draw(t, "headers") {
			want.Headers = append(want.Headers, kgo.RecordHeader{Key: string(name), Value: field.Draw(t, "header")})
		}
		if got, err := ParseJSON(AppendJSON(nil, want)); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("got %+v and error %v, want %+v", got, err, want)
		}
	})
}

func TestParseJSONReadsEmptyBase64(t *testing.T) {
	for fields, want := range map[string][]byte{
		`"F_base64":""`:          {},
		`"F":null,"F_base64":""`: nil, // an encoder that omits no field writes these two
		`"F":"a","F_base64":""`:  []byte("a"),
	} {
		key, value := strings.ReplaceAll(fields, "F", "key"), strings.ReplaceAll(fields, "F", "value")
		line := `{` + key + `,` + value + `,"headers":[{` + key + `,` + value + `}]}`
		r, err := ParseJSON([]byte(line))
		if err != nil {
			t.Errorf("%s: %v", line, err)
			continue
		}
		if got := [][]byte{r.Key, r.Value, r.Headers[0].Value}; !reflect.DeepEqual(got, [][]byte{want, want, want}) {
			t.Errorf("%s: key, value and header: got %#v, want %#v each", line, got, want)
		}
		if got := r.Headers[0].Key; got != string(want) {
			t.Errorf("%s: header name: got %q, want %q", line, got, want)
		}
	}
}

func TestParseJSONRejects(t *testing.T) {
	for line, want := range map[string]string{
		`null`:                                  "want a JSON object",
		`{"key":"a"}`:                           `"value" is missing`,
		`{"value_base64":null}`:                 `"value" is missing`,
		`{"value":"\udc80"}`:                    "surrogate",
		`{"value":"abcd","producer_id":1}`:      "or neither",
		`{"headers":1,"value":""}`:              `"headers" cannot be a JSON number`,
		`{"value":"a","kye":"b"}`:               `unknown field "kye"`,
		`{"value":"a"}{"value":"b"}`:            "one object per line",
		`{"value":"a`:                           "invalid JSON",
		"{\"value\":\"\xff\"}":                  "invalid UTF-8",
		`{"value_base64":"!"}`:                  "value_base64: illegal",
		`{"value":"a","value_base64":"YQ=="}`:   "both value and",
		`{"value":"","timestamp":1.5}`:          "want an integer",
		`{"value":"","headers":[{"vlaue":""}]}`: `unknown field "vlaue"`,
		`{"value":"a",}`:                        "invalid JSON",
	} {
		if _, err := ParseJSON([]byte(line)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got error %v, want %q", line, err, want)
		}
	}
}
