package format

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
	"pgregory.net/rapid"
)

func randomMessage(r *rand.Rand, descriptor protoreflect.MessageDescriptor, depth int) *dynamicpb.Message {
	value := func(f protoreflect.FieldDescriptor) protoreflect.Value {
		if f.Message() != nil {
			return protoreflect.ValueOfMessage(randomMessage(r, f.Message(), depth+1))
		}
		n := int64(r.Uint64()) >> r.IntN(64)
		return protoreflect.ValueOf(map[string]any{
			"bool": n < 0, "enum": protoreflect.EnumNumber(n & 1), "int32": int32(n), "sint32": int32(n), "sfixed32": int32(n),
			"int64": n, "sint64": n, "fixed32": uint32(n), "double": math.Float64frombits(uint64(n)),
			"string": string([]rune{r.Int32N(128), r.Int32N(0x20000)}), "bytes": binary.AppendVarint(nil, n),
		}[f.Kind().String()])
	}
	m := dynamicpb.NewMessage(descriptor)
	for _, f := range elements(descriptor.Fields()) {
		for range 1 + r.IntN(2) {
			switch {
			case f.Cardinality() != protoreflect.Required && r.IntN(3) < depth:
			case f.IsMap():
				m.Mutable(f).Map().Set(value(f.MapKey()).MapKey(), value(f.MapValue()))
			case f.IsList():
				m.Mutable(f).List().Append(value(f))
			default:
				m.Set(f, value(f))
			}
		}
	}
	return m
}

// TestProtobufRoundTrip has a client of Google's library register its descriptor, and write and read
// each of its message types. The codec gets the text that the registry serves.
func TestProtobufRoundTrip(t *testing.T) {
	emptyMessage := regexp.MustCompile(`message (N\d) \{\}`)
	forPairs(t, 1, func(t *rapid.T, a, _ genome) bool {
		c := protoCompiler{lim: limitsFor(Options{})}
		text := emptyMessage.ReplaceAllString(generateProto(a), "message $1 { optional string of$1 = 1; }")
		client, err := c.compile("client.proto", text, &c.symbols)
		if err != nil {
			t.Fatal(err)
		}
		registered := mustParse(t, descriptorSource(t, client.descriptor))
		checkStoredText(t, registered)
		s, r := mustParse(t, protoSource(registered.Text(false))), rand.New(rand.NewPCG(a.seed, 0))
		roundTrip := func(m protoreflect.MessageDescriptor, indexes ...byte) {
			written, read := randomMessage(r, m, 0), dynamicpb.NewMessage(m)
			payload, _ := proto.MarshalOptions{}.MarshalAppend(indexes, written)
			document, err := s.Decode(payload, DecodeOptions{})
			if err != nil {
				t.Fatal(err)
			}
			data, hasIndexes := bytes.CutPrefix(mustEncode(t, s, string(m.FullName()), string(document)), indexes)
			if err := proto.Unmarshal(data, read); err != nil || !hasIndexes || !proto.Equal(read, written) {
				t.Fatalf("%s: got %v and error %v, want %v\n%s", m.FullName(), read, err, written, s.Text(false))
			}
		}
		roundTrip(client.Messages().Get(0), 0)
		roundTrip(client.Messages().Get(1), 2, 2)
		for i, outer := range strings.Split(s.Text(false), "\nmessage ")[1:] {
			declared := strings.Split(outer, "message ")[1:] // what Java counts
			for j, m := range elements(client.Messages().Get(i).Messages()) {
				if m.IsMapEntry() {
					continue
				}
				if j >= len(declared) || !strings.HasPrefix(declared[j], string(m.Name())) {
					t.Fatalf("the text does not declare %s at index %d:\n%s", m.FullName(), j, s.Text(false))
				}
				roundTrip(m, 4, byte(2*i), byte(2*j))
			}
		}
		return s.TextWithMapFields() != ""
	})
}

func TestProtobufIndexesAfterAMapField(t *testing.T) {
	s := mustParse(t, protoSource(`message Order { map<string, string> labels = 1;
		message Created { string id = 1; int32 n = 2; } message Canceled { string reason = 1; } }`))
	for _, c := range []struct{ writer, payload, want string }{
		{"Java", "\x04\x00\x00\x0a\x01x", `{"id":"x"}`},
		{"Java", "\x04\x00\x02\x0a\x01x", `{"reason":"x"}`},
		{"Python", "\x04\x00\x02\x0a\x01x\x10\x01", `{"id":"x","n":1}`},
		{"Python", "\x04\x00\x04\x0a\x01x", `{"reason":"x"}`},
	} {
		if got, err := s.Decode([]byte(c.payload), DecodeOptions{}); string(got) != c.want {
			t.Errorf("%s's %q: got %s and error %v, want %s", c.writer, c.payload, got, err, c.want)
		}
	}
}

func TestProtobufEntryNamesOfJava(t *testing.T) {
	want := mustParse(t, protoSource(`message M { map<string, int32> myLabels = 1; }`))
	d := serializedDescriptor(t, want)
	d.MessageType[0].NestedType[0].Name, d.MessageType[0].Field[0].TypeName = new("myLabelsEntry"), new(".M.myLabelsEntry")
	for _, src := range []Source{descriptorSource(t, d), protoSource(`message M { repeated myLabelsEntry myLabels = 1;
		message myLabelsEntry { option map_entry = true; string key = 1; int32 value = 2; } }`)} {
		if got := mustParse(t, src); got.Identity(false) != want.Identity(false) {
			t.Errorf("got\n%s\nwant\n%s", got.Text(false), want.Text(false))
		}
	}
}

func TestProtobufLogicalTypes(t *testing.T) {
	s := mustParse(t, protoSource(`import "confluent/type/decimal.proto"; import "google/type/date.proto";
		message M { map<string, confluent.type.Decimal> prices = 1; repeated google.type.Date due_days = 2; }`))
	forms := map[LogicalTypes]string{
		LogicalText: `{"prices":{"a":12.34},"dueDays":["2026-01-31",{"year":2026}]}`,
		LogicalRaw:  `{"prices":{"a":{"value":"BNI=","precision":4,"scale":2}},"dueDays":[{"year":2026,"month":1,"day":31},{"year":2026}]}`,
	}
	for _, document := range forms {
		for logical, want := range forms {
			if got, err := s.Decode(mustEncode(t, s, "", document), DecodeOptions{LogicalTypes: logical}); string(got) != want {
				t.Errorf("got %s and error %v, want %s", got, err, want)
			}
		}
	}
	_, err := encodeAs(s, "", `{"due_days":["2026-02-30"]}`)
	wantError(t, "an invalid date", err, "field due_days.0: got")
}
