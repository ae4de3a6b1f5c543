package format

import (
	"strings"
	"testing"
)

func TestWithoutExtensions(t *testing.T) {
	s, err := Parse(protoSource(`syntax = "proto2";
		import "google/protobuf/descriptor.proto"; import "confluent/meta.proto";
		extend google.protobuf.FieldOptions { optional string custom = 50000; }
		message A {
			optional int32 id = 1 [(custom) = "x", deprecated = true, (confluent.field_meta).doc = "kept"];
			extensions 100 to 199;
			extend A { optional int32 added = 100; }
		}`), Options{})
	if err != nil {
		t.Fatal(err)
	}
	text := s.WithoutExtensions()
	for word, want := range map[string]bool{"id = 1": true, "deprecated": true, "kept": true, "custom": false, "exten": false} {
		if strings.Contains(text, word) != want || !strings.Contains(s.Text(false), word) {
			t.Errorf("has %q: want %v in\n%s", word, want, text)
		}
	}
}
