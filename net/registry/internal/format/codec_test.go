package format

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"runtime"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"pgregory.net/rapid"
)

func anyJSON(depth int) *rapid.Generator[any] {
	number := rapid.Map(rapid.StringMatching(`-?[1-9]\d{0,25}(\.\d{1,25})?(e\d)?`), func(s string) any { return json.Number(s) })
	scalar := rapid.OneOf(rapid.Just[any](nil), rapid.Bool().AsAny(), rapid.String().AsAny(), number)
	if depth == 0 {
		return scalar
	}
	inner := anyJSON(depth - 1)
	return rapid.OneOf(scalar, rapid.SliceOfN(inner, 0, 3).AsAny(), rapid.MapOfN(rapid.String(), inner, 0, 3).AsAny())
}

func TestJSONRoundTrip(t *testing.T) {
	s, values := mustParse(t, jsonSource("{}")), anyJSON(3)
	rapid.Check(t, func(t *rapid.T) {
		value := values.Draw(t, "value")
		want, _ := json.Marshal(value)
		spaced, _ := json.MarshalIndent(value, "", " ")
		payload := mustEncode(t, s, "", string(spaced))
		if got, err := s.Decode(spaced, DecodeOptions{}); string(got) != string(want) || string(payload) != string(want) {
			t.Fatalf("got payload %s, decoded %s and error %v, want %s", payload, got, err, want)
		}
		if d, err := parseDocument(spaced); d.raw != string(want) {
			t.Fatalf("parsed %s with error %v, want %s", d.raw, err, want)
		}
	})
}

func TestUnicodeClassesWithLookahead(t *testing.T) {
	for _, pattern := range []string{`^(?!\\s)\\p{L}+$`, `^(?!\\s)[\\p{L}\\_]+$`} {
		s := mustParse(t, jsonSource(`{"pattern":"`+pattern+`"}`))
		mustEncode(t, s, "", `"Zürich"`)
		_, err := encodeAs(s, "", `"p{L}"`)
		wantError(t, pattern, err, "does not match")
	}
}

// TestDecodingRespectsMaxMemory doubles each kind of value until it is rejected. The allocations
// include garbage, so they may exceed the limit on live memory by a factor.
func TestDecodingRespectsMaxMemory(t *testing.T) {
	const limit = 1 << 20
	message := mustParse(t, protoSource(`syntax = "proto2"; import "google/protobuf/any.proto"; message M { repeated M m = 1;
		repeated int32 n = 2; optional string s = 3; repeated group G = 4 {} optional google.protobuf.Any any = 5; }`))
	field := func(tag byte, data string) string { return string(protowire.AppendString([]byte{tag}, data)) }
	zeros := func(n int) string { return strings.Repeat("\x00", n) }
	for name, c := range map[string]struct {
		schema  *Schema
		payload func(n int) string
	}{
		"messages": {message, func(n int) string { return "\x00" + strings.Repeat("\x0a\x00", n) }},
		"groups":   {message, func(n int) string { return "\x00" + strings.Repeat("\x23\x24", n) }},
		"packed":   {message, func(n int) string { return "\x00" + field(0x12, zeros(n)) }},
		"escapes":  {message, func(n int) string { return "\x00" + field(0x1a, zeros(n)) }},
		"merged Any": {message, func(n int) string {
			return "\x00" + field(0x2a, field(0x12, strings.Repeat("\x0a\x00", n))) + field(0x2a, field(0x0a, "/M"))
		}},
		"Avro bytes": {mustParse(t, avroSource(`"bytes"`)), zeros},
		"Avro string": {mustParse(t, avroSource(`"string"`)), func(n int) string {
			return string(binary.AppendVarint(nil, int64(n))) + zeros(n)
		}},
	} {
		var err error
		for n := 256; err == nil; n *= 2 {
			var before, after runtime.MemStats
			payload := []byte(c.payload(n))
			runtime.ReadMemStats(&before)
			_, err = c.schema.Decode(payload, DecodeOptions{MaxMemory: limit})
			runtime.ReadMemStats(&after)
			if got := after.TotalAlloc - before.TotalAlloc; got > 3*limit {
				t.Fatalf("%d %s: allocated %d bytes with a limit of %d", n, name, got, limit)
			}
			if err != nil && (n == 256 || !errors.Is(err, ErrValueTooLarge)) {
				t.Errorf("%d %s: %v", n, name, err)
			}
		}
	}
}
