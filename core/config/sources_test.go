package config

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestProperties(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"", ""},
		{"a=b", "1 a=b"},
		{"a = b ", "1 a=b "}, // as in Java, trailing blanks are part of the value
		{"a:b\r\nc d\n\te\tf", "1 a=b; 2 c=d; 3 e=f"},
		{"# no\n  ! no\n\na=b#c", "4 a=b#c"},
		{"a=b=c", "1 a=b=c"},
		{"a", "1 a="},
		{"a==b", "1 a==b"},
		{`a\=b=c`, "1 a=b=c"},
		{"a=b\\\n   c\\\nd\ne=f", "1 a=bcd; 4 e=f"},
		{`a=b\\` + "\nc=d", `1 a=b\; 2 c=d`},
		{"a=b\\", "1 a=b"},
		{"\\", ""},
		{"\\\n\\\n\n a=b", "4 a=b"},
		{"a=b\\\n# c", "1 a=b# c"}, // a comment can't continue a line
		{`a=\t\n\r\f\u00e9\x\ y`, "1 a=\t\n\r\fé" + "x y"},
		{`\uD83C\uDF75=\ud83d\ude00x\uFFFD`, "1 🍵=😀x\uFFFD"},
		{"a=\\ud83d\\\n  \\ude00", "1 a=😀"},
		{`a=\ud83dx`, `f line 1: a \u escape is half of a surrogate pair; add the other half`},
		{`a=\ude00\ud83d`, `f line 1: a \u escape is half of a surrogate pair; add the other half`},
		{"# \xE4\n! \xE4\na=ä", "3 a=ä"},
		{"a=b\nc=p\xE4ss", "f line 2: the property is not UTF-8; save the file as UTF-8"},
		{"\xE4=b", "f line 1: the property is not UTF-8; save the file as UTF-8"},
		{"a=b\\\n# \xE4", "f line 1: the property is not UTF-8; save the file as UTF-8"},
		{`a=\u00`, `f line 1: \u takes four hexadecimal digits`},
		{"\n=b", `f line 2: missing name before "="; want name=value`},
	} {
		pairs, err := Properties("f", c.text)
		var parts []string
		for _, p := range pairs {
			parts = append(parts, fmt.Sprintf("%d %s=%s", p.Origin.Line, p.Name, p.Value))
		}
		got := strings.Join(parts, "; ")
		if err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%q:\n got %q\nwant %q", c.text, got, c.want)
		}
	}
}

func TestEnvironment(t *testing.T) {
	for _, c := range []struct{ variables, want string }{
		{"BARNABAS_BOOTSTRAP_SERVER=a:1 BARNABAS_NODE_ID=1", "node.id=1 (environment variable BARNABAS_NODE_ID)"},
		{"BARNABAS_LOG_SEGMENT_BYTES=1", "log.segment.bytes=1 (environment variable BARNABAS_LOG_SEGMENT_BYTES)"},
		{"PATH=/bin BARNABAS=1 barnabas_node_id=1 XBARNABAS_A=1", ""},
		{"BARNABAS_NODE_ID=a=b BARNABAS_LISTENERS=", "listeners= (environment variable BARNABAS_LISTENERS); node.id=a=b (environment variable BARNABAS_NODE_ID)"},
		{"BARNABAS_SERVICE_HOST=1 BARNABAS_SERVICE_PORT=1 BARNABAS_SERVICE_PORT_KAFKA=1 BARNABAS_PORT=tcp://10.0.0.1:9092 BARNABAS_PORT_9092_TCP=1", ""},
		{"BARNABAS_METRICS_SERVICE_HOST=10.0.0.1 BARNABAS_METRICS_SERVICE_PORT=9100 BARNABAS_METRICS_SERVICE_PORT_HTTP_METRICS=9100", ""},
		{"BARNABAS_METRICS_PORT=tcp://10.0.0.1:9644 BARNABAS_METRICS_PORT_9644_TCP=tcp://10.0.0.1:9644", ""},
		{"BARNABAS_A_PORT_B_PORT=udp://10.0.0.1:1 BARNABAS_A_PORT_B_PORT_1_UDP_PROTO=udp BARNABAS_A_PORT_B_PORT_1_UDP_PORT=1 BARNABAS_A_PORT_B_PORT_1_UDP_ADDR=10.0.0.1", ""},
		{"BARNABAS_METRICS_PORT=9644", "metrics.port=9644 (environment variable BARNABAS_METRICS_PORT)"},
		{"BARNABAS_PORT=9092 BARNABAS_PORT_RANGE=1", "port=9092 (environment variable BARNABAS_PORT); port.range=1 (environment variable BARNABAS_PORT_RANGE)"},
		{"BARNABAS_SERVICE_HOSTS=1", "service.hosts=1 (environment variable BARNABAS_SERVICE_HOSTS)"},
	} {
		var parts []string
		for _, p := range Environment(strings.Fields(c.variables)) {
			parts = append(parts, fmt.Sprintf("%s=%s (%v)", p.Name, p.Value, p.Origin))
		}
		if got := strings.Join(parts, "; "); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.variables, got, c.want)
		}
	}
}

func TestVariablesOfKafkasImagesAreWarnedOf(t *testing.T) {
	for _, c := range []struct{ variables, want string }{
		{"KAFKA_HOME=/opt KAFKA_OPTS=-x KAFKA_PORT=tcp://10.0.0.1:9092 BARNABAS_NODE_ID=1", ""},
		{
			"KAFKA_NUM_PARTITIONS=3 KAFKA_HOME=/opt KAFKA_BROKER_ID=1", "ignored environment variables: " +
				"KAFKA_BROKER_ID, KAFKA_NUM_PARTITIONS; use the prefix BARNABAS_... instead of KAFKA_...",
		},
	} {
		if got := string(WarnKafkaVariables(strings.Fields(c.variables))); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.variables, got, c.want)
		}
	}
}

// TestKafkasOwnFile parses the essentials of the server.properties that ships with Kafka.
func TestKafkasOwnFile(t *testing.T) {
	given, err := Properties("server.properties", `
process.roles=broker,controller
node.id=1
controller.quorum.bootstrap.servers=localhost:9093
listeners=PLAINTEXT://:9092,CONTROLLER://:9093
inter.broker.listener.name=PLAINTEXT
advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL
num.network.threads=3
log.dirs=/tmp/kraft-combined-logs
num.partitions=1
log.retention.hours=168
`)
	if err != nil {
		t.Fatal(err)
	}
	s, warnings, err := Parse(given)
	if err != nil || len(warnings) != 1 {
		t.Fatalf("%q %v", warnings, err)
	}
	if got := fmt.Sprintln(s.ListenAddresses(), s.DataDir(), s.Origin("log.dirs")); got != "[:9092] /tmp/kraft-combined-logs server.properties line 11\n" {
		t.Error(got)
	}
}

// TestAnOldKafkasFile parses a config file from the ZooKeeper era.
func TestAnOldKafkasFile(t *testing.T) {
	given, err := Properties("server.properties", `
broker.id=3
zookeeper.connect=localhost:2181
zookeeper.connection.timeout.ms=18000
inter.broker.protocol.version=3.5
super.users=User:admin
`)
	if err != nil {
		t.Fatal(err)
	}
	s, warnings, err := Parse(given)
	want := "[Kafka configs that have no effect here: " +
		"zookeeper.connect, zookeeper.connection.timeout.ms, inter.broker.protocol.version]"
	if err != nil || fmt.Sprint(warnings) != want || s.Int("node.id") != 3 {
		t.Fatalf("%v %v", warnings, err)
	}
}

// A legacy address config is an error: clients would not find a broker that listens elsewhere.
func TestAFormerAddressIsNotPassedOver(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"port=9093", "port (f line 1): this config was removed; use listeners=PLAINTEXT://HOST:PORT"},
		{"port=9093\nlisteners=PLAINTEXT://:9094", "unknown configs in f that have no effect: port"},
	} {
		given, err := Properties("f", c.text)
		if err != nil {
			t.Fatal(err)
		}
		_, warnings, err := Parse(given)
		if got := strings.Trim(fmt.Sprint(warnings, err), "[]<nil> "); got != c.want {
			t.Errorf("%q:\n got %s\nwant %s", c.text, got, c.want)
		}
	}
	if _, _, err := Parse(pairs("port=9093", "listeners=PLAINTEXT://:9094")); err == nil {
		t.Error("an unknown config on the command line was ignored")
	}
}

// Unknown names in a file yield one warning, because files also hold vendor and plugin configs.
func TestUnknownNamesInAFileAreWarnedOfOnce(t *testing.T) {
	given, err := Properties("server.properties", `
num.partitions=3
confluent.support.metrics.enable=true
my.reporter.interval=5
my.reporter.interval=6
num.io.thread=1
odd\nname=1
`)
	if err != nil {
		t.Fatal(err)
	}
	s, warnings, err := Parse(given)
	want := []Warning{"unknown configs in server.properties that have no effect: confluent.support.metrics.enable, my.reporter.interval, " +
		`num.io.thread (line 6: did you mean num.io.threads?), line 7`}
	if err != nil || !slices.Equal(warnings, want) || s.Int("num.partitions") != 3 {
		t.Errorf("%v\n got %q\nwant %q", err, warnings, want)
	}
}
