package config

import (
	"os"
	"strings"
	"testing"
)

// forEachKafkaConfig calls each for every setting that Kafka 4.3 has: whose it is, its name, its type, and for a broker's when it changes.
// cmd/barnabas/compat/kafka/configs writes the file.
func forEachKafkaConfig(t *testing.T, each func(of, name, kind, changes string)) {
	t.Helper()
	text, err := os.ReadFile("testdata/kafka-settings.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		words := append(strings.Fields(line), "")
		each(words[0], words[1], words[2], words[3])
	}
}

// kafkaTypeNames are Kafka's names of the types. What is a number or a text to Kafka may have narrower bounds here.
var kafkaTypeNames = map[Type]string{
	Int: "INT SHORT LONG", Long: "LONG", Duration: "LONG INT", Bool: "BOOLEAN", String: "STRING", List: "LIST STRING", Enum: "STRING",
	Ratio: "DOUBLE", Amount: "DOUBLE", Short: "SHORT", Double: "DOUBLE", Class: "CLASS", Password: "PASSWORD",
}

// TestKafkasSettingsAreWhatKafkaSays holds the tables to Kafka's own definitions.
func TestKafkasSettingsAreWhatKafkaSays(t *testing.T) {
	numbers := map[string]int8{"broker": OfBroker, "topic": OfTopic, "group": OfGroup, "client-metrics": OfClientMetrics}
	words := map[updateMode]string{readOnly: "read-only", perBroker: "per-broker", clusterWide: "cluster-wide"}
	known := 0
	forEachKafkaConfig(t, func(of, name, kind, when string) {
		got := TypeOf(numbers[of], name)
		if !strings.Contains(kafkaTypeNames[got], kind) || got == Unknown {
			t.Errorf("%s %s is of type %s, and here %s", of, name, kind, got.Word())
		}
		if row, ok := findIgnored(name); ok && of == "broker" {
			known++
			if words[row.updateMode] != when {
				t.Errorf("%s is %s, and here %s", name, when, words[row.updateMode])
			}
		}
	})
	if known != len(ignoredConfigs) {
		t.Errorf("%d of %d settings are Kafka's", known, len(ignoredConfigs))
	}
}

func TestWhatIsSecret(t *testing.T) {
	for _, c := range []struct {
		of    int8
		name  string
		shown bool
	}{
		{OfBroker, "ssl.key.password", false},
		{OfBroker, "sasl.jaas.config", false},
		{OfBroker, "num.partitions", true},
		{OfBroker, "broker.id", true},
		{OfBroker, "num.io.threads", true},
		{OfBroker, "listener.name.outside.ssl.key.password", false},
		{OfBroker, "listener.name.outside.scram-sha-256.sasl.jaas.config", false},
		{OfBroker, "listener.name.outside.ssl.keystore.type", true},
		{OfBroker, "listener.name.outside.plain.sasl.login.class", true},
		{OfBroker, "listener.name.outside.some.other.ssl.keystore.type", false},
		{OfBroker, "listener.name.outside", false},
		{OfBroker, "config.providers.vault.param.token", false},
		{OfBroker, "zookeeper.ssl.keystore.password", false},
		{OfBroker, "retention.ms", false},
		{OfTopic, "retention.ms", true},
		{OfTopic, "num.partitions", false},
		{OfGroup, "consumer.session.timeout.ms", true},
		{OfGroup, "retention.ms", false},
		{OfClientMetrics, "match", true},
		{OfClientMetrics, "token", false},
		{OfBrokerLogger, "kafka", false},
	} {
		want := "v"
		if !c.shown {
			want = "[hidden]"
		}
		if got := Shown(c.of, c.name, "v"); got != want {
			t.Errorf("%d %s: %s", c.of, c.name, got)
		}
	}
}
