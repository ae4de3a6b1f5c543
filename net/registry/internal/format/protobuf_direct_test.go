package format

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestDirectEncodingEqualsTheLibrary(t *testing.T) {
	types := strings.Fields("int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 float double bool string bytes E M " +
		"google.protobuf.Value google.protobuf.Timestamp")
	values := strings.Fields(`0 -0 1 -1 1.5 1e2 1e-60 16777217 2147483648 -2147483649 4294967296 18446744073709551615 "7" "+7" "07" "NaN" ` +
		`true false null "" "A" "B" "true" "YQ==" "YQ" "YR==" "é\n" "2026-01-31T00:00:00Z" {} {"f0":1} {"x":1} [] [0,1] ["A",""] [{},{}] [null] [[]]`)
	for _, syntax := range []string{"proto2", "proto3"} {
		// The fields are declared against the order of their numbers, and the oneofs have the lowest.
		labels := []string{"optional", "repeated", map[string]string{"proto2": "optional"}[syntax]}
		fields, names := "", []string{"a", "b", "c", "map", "snake_case", "snakeCase"}
		for i, typ := range types {
			for j, label := range labels {
				names = append(names, fmt.Sprint("f", 3*i+j))
				fields += fmt.Sprintf("%s %s f%d = %d; ", label, typ, 3*i+j, 200-3*i-j)
			}
		}
		s := mustParse(t, protoSource(`syntax = "`+syntax+`"; import "google/protobuf/struct.proto"; import "google/protobuf/timestamp.proto";
			enum E { A = 0; B = -1; } message M { `+fields+`oneof o { int32 a = 3; M b = 2; } oneof p { string c = 1; }
			map<string, int32> map = 4; optional int32 snake_case = 5; }`)).parsed.(*protoSchema)
		descriptor, viaLibrary := s.file.Messages().Get(0), s.libraryEncoder("")
		direct := newProtoDirect(descriptor, viaLibrary)
		check := func(t rapid.TB, members ...string) (isDirect bool) {
			document, err := parseDocument([]byte("{" + strings.Join(members, ",") + "}"))
			if err != nil {
				t.Fatal(err)
			}
			got, isDirect := direct.encode(nil, document)
			if want, err := viaLibrary(nil, descriptor, document); isDirect && (err != nil || !bytes.Equal(got, want)) {
				t.Fatalf("%s, %s: got %x, want %x and error %v", syntax, document.raw, got, want, err)
			}
			return isDirect
		}
		var accepted []string
		for _, name := range names {
			for _, value := range values {
				if member := `"` + name + `":` + value; check(t, member) {
					accepted = append(accepted, member)
				}
			}
		}
		if len(accepted) < len(names) {
			t.Fatalf("only %d members were encoded directly", len(accepted))
		}
		rapid.Check(t, func(t *rapid.T) { check(t, rapid.SliceOfN(rapid.SampledFrom(accepted), 2, 8).Draw(t, "members")...) })
	}
}
