package config

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// ownDefaults are the configs whose defaults differ from Kafka's. DescribeConfigs
// returns the value that is in effect.
var ownDefaults = []string{
	"broker.id", "node.id", "log.dir", "log.dirs", "listeners", "listener.security.protocol.map", "queued.max.request.bytes",
	"sasl.enabled.mechanisms", "sasl.mechanism.controller.protocol", "sasl.mechanism.inter.broker.protocol",
	"security.inter.broker.protocol", "process.roles", "group.share.max.size",
}

// TestDescriptionsMatchKafka compares a broker's configs with the types and defaults that Kafka
// declares. CI verifies the file against Kafka's jars.
func TestDescriptionsMatchKafka(t *testing.T) {
	text, err := os.ReadFile("testdata/kafka-settings.txt")
	if err != nil {
		t.Fatal(err)
	}
	names := map[Type]string{Duration: "LONG", Enum: "STRING", Ratio: "DOUBLE", Amount: "DOUBLE"}
	typeName := func(t Type) string {
		if name, ok := names[t]; ok {
			return name
		}
		return strings.ToUpper(t.Name())
	}
	all := append(Defaults().Describe(), Defaults().DescribeIgnored()...)
	for line := range strings.Lines(string(text)) {
		definition, value, hasValue := strings.Cut(strings.TrimSpace(line), " =")
		words := strings.Fields(definition)
		name, kind := words[1], words[2]
		if got := typeName(DescribedType(ResourceGroup, name, TypeOf(ResourceGroup, name))); words[0] == "group" && got != kind {
			t.Errorf("type of the group config %s: got %s, want %s", name, got, kind)
		}
		i := slices.IndexFunc(all, func(d Description) bool { return d.Name == name })
		if words[0] != "broker" || i < 0 && slices.Contains(words, "internal") {
			continue
		}
		if i < 0 {
			t.Errorf("%s is not described", name)
			continue
		}
		if got := typeName(DescribedType(ResourceBroker, name, all[i].Type)); got != kind {
			t.Errorf("type of %s: got %s, want %s", name, got, kind)
		}
		if differs := all[i].Value != value || all[i].HasValue != hasValue; differs != slices.Contains(ownDefaults, name) {
			t.Errorf("default of %s: got %q (set: %t), Kafka has %q (set: %t)", name, all[i].Value, all[i].HasValue, value, hasValue)
		}
	}
}

func TestIgnoredConfigIsDescribedWithItsStaticValue(t *testing.T) {
	s, _, err := Parse([]Pair{{Name: "num.io.threads", Value: "2"}, {Name: "num.io.threads", Value: "4"}})
	if err != nil {
		t.Fatal(err)
	}
	none := func(string) (string, bool) { return "", false }
	all := s.With(none, none).DescribeIgnored()
	d := all[slices.IndexFunc(all, func(d Description) bool { return d.Name == "num.io.threads" })]
	if d.Value != "4" || d.Source != SourceBroker || len(d.Synonyms) != 2 || d.Synonyms[1].Value != "8" {
		t.Errorf("got %+v, want the static value 4 and the default 8", d)
	}
}
