package config

import (
	"os"
	"strings"
	"testing"
)

// forEachKafkaConfig calls each with the resource, name, type and (for brokers) update mode of
// every config of Kafka 4.4. cmd/barnabas/compat/kafka/configs generates the file.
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

// kafkaTypeNames are Kafka's names for the types. Some of Kafka's numbers and strings have narrower
// types here.
var kafkaTypeNames = map[Type]string{
	Int: "INT SHORT LONG", Long: "LONG", Duration: "LONG INT", Bool: "BOOLEAN", String: "STRING", List: "LIST STRING", Enum: "STRING",
	Ratio: "DOUBLE", Amount: "DOUBLE", Short: "SHORT", Double: "DOUBLE", Class: "CLASS", Password: "PASSWORD",
}

// TestKafkasConfigsMatchKafka checks the tables against Kafka's own definitions.
func TestKafkasConfigsMatchKafka(t *testing.T) {
	numbers := map[string]int8{"broker": ResourceBroker, "topic": ResourceTopic, "group": ResourceGroup, "client-metrics": ResourceClientMetrics}
	words := map[updateMode]string{readOnly: "read-only", perBroker: "per-broker", clusterWide: "cluster-wide"}
	known := 0
	forEachKafkaConfig(t, func(of, name, kind, when string) {
		got := TypeOf(numbers[of], name)
		if !strings.Contains(kafkaTypeNames[got], kind) || got == Unknown {
			t.Errorf("%s %s has type %s in Kafka, but %s here", of, name, kind, got.Name())
		}
		if row, ok := findIgnored(name); ok && of == "broker" {
			known++
			if words[row.updateMode] != when {
				t.Errorf("%s is %s in Kafka, but %s here", name, when, words[row.updateMode])
			}
		}
	})
	if known != len(ignoredConfigs) {
		t.Errorf("only %d of %d ignored configs exist in Kafka", known, len(ignoredConfigs))
	}
}

func TestWhatIsSecret(t *testing.T) {
	for _, c := range []struct {
		of    int8
		name  string
		shown bool
	}{
		{ResourceBroker, "ssl.key.password", false},
		{ResourceBroker, "sasl.jaas.config", false},
		{ResourceBroker, "num.partitions", true},
		{ResourceBroker, "broker.id", true},
		{ResourceBroker, "num.io.threads", true},
		{ResourceBroker, "listener.name.outside.ssl.key.password", false},
		{ResourceBroker, "listener.name.outside.scram-sha-256.sasl.jaas.config", false},
		{ResourceBroker, "listener.name.outside.ssl.keystore.type", true},
		{ResourceBroker, "listener.name.outside.plain.sasl.login.class", true},
		{ResourceBroker, "listener.name.outside.some.other.ssl.keystore.type", false},
		{ResourceBroker, "listener.name.outside", false},
		{ResourceBroker, "config.providers.vault.param.token", false},
		{ResourceBroker, "zookeeper.ssl.keystore.password", false},
		{ResourceBroker, "retention.ms", false},
		{ResourceTopic, "retention.ms", true},
		{ResourceTopic, "num.partitions", false},
		{ResourceGroup, "consumer.session.timeout.ms", true},
		{ResourceGroup, "retention.ms", false},
		{ResourceClientMetrics, "match", true},
		{ResourceClientMetrics, "token", false},
		{ResourceBrokerLogger, "kafka", false},
	} {
		want := "v"
		if !c.shown {
			want = "[hidden]"
		}
		if got := Redact(c.of, c.name, "v"); got != want {
			t.Errorf("%d %s: %s", c.of, c.name, got)
		}
	}
}
