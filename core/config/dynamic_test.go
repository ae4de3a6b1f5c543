package config

import (
	"fmt"
	"strings"
	"testing"
)

// layerOf returns a lookup function for space-separated NAME=VALUE pairs.
func layerOf(words string) func(string) (string, bool) {
	given := map[string]string{}
	for _, word := range strings.Fields(words) {
		name, value, _ := strings.Cut(word, "=")
		given[name] = value
	}
	return func(name string) (string, bool) { v, ok := given[name]; return v, ok }
}

func TestDynamicConfigsOverrideStaticOnes(t *testing.T) {
	start, _, err := Parse([]Pair{{Name: "message.max.bytes", Value: "5000"}, {Name: "log.retention.hours", Value: "1"}})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ own, all, want string }{
		{"", "", "5000 4: 5000(4) 1048588(5)"},
		{"", "message.max.bytes=6000", "6000 3: 6000(3) 5000(4) 1048588(5)"},
		{"message.max.bytes=7000", "message.max.bytes=6000", "7000 2: 7000(2) 6000(3) 5000(4) 1048588(5)"},
		// invalid, but accepted by a controller
		{"message.max.bytes=many", "message.max.bytes=-1", "5000 4: 5000(4) 1048588(5)"},
	} {
		s := start.With(layerOf(c.own), layerOf(c.all))
		s = s.With(layerOf(c.own), layerOf(c.all)) // always overlays the static values
		got := ""
		for _, d := range s.Describe() {
			if d.Name != "message.max.bytes" {
				continue
			}
			got = fmt.Sprintf("%s %d:", d.Value, d.Source)
			for _, synonym := range d.Synonyms {
				got += fmt.Sprintf(" %s(%d)", synonym.Value, synonym.Source)
			}
		}
		if got != c.want || fmt.Sprint(s.Int("message.max.bytes")) != strings.Fields(c.want)[0] {
			t.Errorf("own %q, all %q: %s, want %s", c.own, c.all, got, c.want)
		}
	}
	if start.Int("message.max.bytes") != 5000 {
		t.Error("the static config was modified")
	}
	// A dynamic value in milliseconds overrides the static one in hours, which is not dynamic.
	s := start.With(layerOf("log.retention.ms=7 node.id=9"), layerOf("log.retention.hours=2"))
	topic := s.OfTopic(layerOf(""))
	if topic.Milliseconds("retention.ms") != 7 || s.Int("log.retention.hours") != 1 || s.Int("node.id") != start.Int("node.id") {
		t.Errorf("retention.ms %d, hours %d", topic.Milliseconds("retention.ms"), s.Int("log.retention.hours"))
	}
	if all := s.DescribeDefaults(); len(all) != 0 {
		t.Errorf("for all brokers: %+v", all)
	}
}

func TestBrokerOnlyConfigsAreDynamicToo(t *testing.T) {
	start, _, err := Parse([]Pair{{Name: "max.connections", Value: "5"}, {Name: "max.connections.per.ip.overrides", Value: "::1:3"}})
	if err != nil {
		t.Fatal(err)
	}
	s := start.With(layerOf("max.connections.per.ip.overrides=127.0.0.1:4,[::1]:5 producer.id.expiration.ms=0"), layerOf("max.connections=7"))
	of, err := s.ConnectionsPerIP()
	if s.Int("max.connections") != 7 || fmt.Sprint(of) != "map[127.0.0.1:4 ::1:5]" || err != nil || s.Int("max.connections.per.ip") != intMax {
		t.Errorf("%d, %v, %v", s.Int("max.connections"), of, err)
	}
	if d := s.Duration("producer.id.expiration.ms"); d != start.Duration("producer.id.expiration.ms") {
		t.Errorf("an out-of-range value took effect: %v", d)
	}
	if err := start.ValidateBrokerConfig("max.connections.per.ip.overrides", "127.0.0.1"); err == nil || !strings.Contains(err.Error(), "ADDRESS:NUMBER") {
		t.Errorf("%v", err)
	}
}

func TestWhichConfigsAreDynamic(t *testing.T) {
	for name, want := range map[string]bool{
		"log.retention.ms": true, "log.retention.minutes": false, "log.retention.hours": false, "log.segment.bytes": true,
		"message.max.bytes": true, "compression.type": true, "min.insync.replicas": true, "log.cleanup.policy": true,
		"max.connections": true, "max.connections.per.ip.overrides": true, "max.connection.creation.rate": true,
		"producer.id.expiration.ms": true, "producer.id.expiration.check.interval.ms": false, "queued.max.request.bytes": false,
		"log.cleaner.backoff.ms": true, "log.cleaner.dedupe.buffer.size": true, "log.cleaner.io.max.bytes.per.second": true,
		"log.cleaner.enable": false, "group.consumer.assignment.interval.ms": true, "group.consumer.heartbeat.interval.ms": false,
		"num.io.threads": false,
		"num.partitions": false, "node.id": false, "durability": false, "nothing": false,
	} {
		if got := IsDynamic(name); got != want {
			t.Errorf("%s: %t", name, got)
		}
	}
}

// Kafka's dynamic broker configs are dynamic here too, except for listeners and authentication.
func TestKafkasDynamicConfigsAreDynamic(t *testing.T) {
	forEachKafkaConfig(t, func(of, name, _, when string) {
		if of != "broker" || findRow(name) < 0 || name == "listeners" || name == "listener.security.protocol.map" || strings.HasPrefix(name, "sasl.") ||
			name == ProvidersConfig {
			return
		}
		if IsDynamic(name) != (when != "read-only") {
			t.Errorf("%s is %s in Kafka, but IsDynamic returns %t", name, when, IsDynamic(name))
		}
	})
}

func TestAGroupsTimes(t *testing.T) {
	broker, _, err := Parse(pairs("group.consumer.min.session.timeout.ms=20000", "group.consumer.session.timeout.ms=30000"))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ own, want string }{
		{"", "30s 5s 1s"},
		{"consumer.session.timeout.ms=45000 consumer.heartbeat.interval.ms=7000 consumer.assignment.interval.ms=0", "45s 7s 0s"},
		{"consumer.session.timeout.ms=1000 consumer.heartbeat.interval.ms=100000", "20s 15s 1s"}, // set under different bounds
		{"consumer.session.timeout.ms=soon", "30s 5s 1s"},
	} {
		times := broker.OfGroup(layerOf(c.own)).Times("consumer")
		if got := fmt.Sprint(times.Session, times.Heartbeat, times.AssignmentInterval); got != c.want {
			t.Errorf("%s: %s, want %s", c.own, got, c.want)
		}
	}
	if err := broker.OfGroup(layerOf("consumer.heartbeat.interval.ms=15000")).Check(); err != nil {
		t.Error(err)
	}
}
