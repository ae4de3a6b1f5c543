package config

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
)

// pairs converts "name=value" texts to pairs, as --set does.
func pairs(texts ...string) []Pair {
	var all []Pair
	for _, text := range texts {
		name, value, _ := strings.Cut(text, "=")
		all = append(all, Pair{name, value, Origin{Source: FromFlag, Name: "--set"}})
	}
	return all
}

// TestParse checks the effective value, or the error, for one config at a time.
func TestParse(t *testing.T) {
	for _, c := range []struct{ given, want string }{
		{"node.id=7", "node.id=7 (flag --set)"},
		{"node.id= 7 ", "node.id=7 (flag --set)"},
		{"broker.id=7", "node.id=7 (flag --set)"},
		{"broker.id=7 node.id=8", "node.id=8 (flag --set)"},
		{"node.id=8 broker.id=7", "node.id=8 (flag --set)"},
		{"node.id=1 node.id=2", "node.id=2 (flag --set)"},
		{"node.id=x node.id=2", "node.id=2 (flag --set)"}, // the last value wins
		{"node.id=-1", "node.id=-1 (flag --set) is too small: use 0 or more"},
		{"node.id=2147483648", "node.id=2147483648 (flag --set) is out of range: use 0 to 2147483647"},
		{"node.id=99999999999999999999", "node.id=99999999999999999999 (flag --set) is out of range: use 0 to 2147483647"},
		{"node.id=one", "node.id=one (flag --set) is not an integer; use digits only"},
		{"node.id=", "node.id= (flag --set) is not an integer; use digits only"},
		{"auto.create.topics.enable=FALSE", "auto.create.topics.enable=FALSE (flag --set)"},
		{"auto.create.topics.enable=no", "auto.create.topics.enable=no (flag --set) is neither true nor false"},
		{"durability=replicated", "durability=replicated (flag --set)"},
		{"durability=Fsync", "durability=Fsync (flag --set) is not one of fsync, replicated"},
		{"replica.fetch.wait.max.ms=1s", "replica.fetch.wait.max.ms=1s (flag --set) is not an integer number of milliseconds; use digits only"},
		{"connections.max.idle.ms=-1", "connections.max.idle.ms=-1 (flag --set)"},
		{"connections.max.idle.ms=-2", "connections.max.idle.ms=-2 (flag --set) is too small: use -1 or more"},
		{"default.replication.factor=40000", "default.replication.factor=40000 (flag --set) is out of range: use 1 to 32767"},
		{"journal.segment.bytes=1048576 message.max.bytes=1000 journal.commit.max.bytes=4096", "journal.segment.bytes=1048576 (flag --set)"},
		{"journal.segment.bytes=16777217", "journal.segment.bytes=16777217 (flag --set) is not a multiple of 4096; the next lower one is 16777216"},
		{"journal.segment.bytes=4096", "journal.segment.bytes=4096 (flag --set) is out of range: use 65536 to 1073741824"},
		{
			"message.max.bytes=15663105 journal.max.bytes=134217728", "message.max.bytes=15663105 (flag --set) does not fit into the broker's journal " +
				"(journal.max.bytes=134217728 (flag --set)): use at most 15663104, or start the broker with journal.max.bytes=134250496",
		},
		{"message.max.bytes=15663104 journal.max.bytes=134217728", "message.max.bytes=15663104 (flag --set)"},
		// capped by the request size limit
		{"message.max.bytes=2147483647", "message.max.bytes=2147483647 (flag --set)"},
		{
			"journal.commit.max.bytes=16777216", "journal.commit.max.bytes=16777216 (flag --set) is more than half of journal.segment.bytes=16777216 (default): " +
				"a commit must fit into a segment; lower the former to 8388608 or raise the latter to at least 33554432",
		},
		{
			"journal.max.bytes=16777217", "journal.segment.bytes=16777216 (default) is more than an eighth of journal.max.bytes=16777217 (flag --set): " +
				"some segments are written while others wait to be recycled; lower the former to 2097152 or raise the latter to at least 134217728",
		},
		{"journal.max.bytes=134217728", "journal.max.bytes=134217728 (flag --set)"},
		{
			"journal.max.bytes=134217728 journal.checkpoint.bytes=33554433",
			"journal.checkpoint.bytes=33554433 (flag --set) is more than a quarter of journal.max.bytes=134217728 (flag --set): " +
				"the journal keeps growing while a checkpoint frees space; lower the former to 33554432 or raise the latter to at least 134217732",
		},
		{"log.retention.ms=0", "log.retention.ms=0 (flag --set) would retain no records: use 1 or more, or -1 for no limit"},
		{"log.retention.hours=0", "log.retention.hours=0 (flag --set) would retain no records: use 1 or more, or -1 for no limit"},
		{"log.retention.minutes=-1 log.retention.hours=0", "log.retention.minutes=-1 (flag --set)"},
		{"log.retention.ms=", "log.retention.ms= (flag --set) is not an integer number of milliseconds; use digits only"},
		{"log.roll.hours=24 num.partitions=2", "log.roll.hours=24 (flag --set)"},
		{
			"arena.max.bytes=1048576", "arena.chunk.bytes=8388608 (default) is more than half of arena.max.bytes=1048576 (flag --set): " +
				"one chunk is filled while another is written; lower the former to 524288 or raise the latter to at least 16777216",
		},
		{"queued.max.request.bytes=100000", "queued.max.request.bytes=100000 (flag --set)"},
		{"queued.max.request.bytes=0", "queued.max.request.bytes=0 (flag --set)"}, // unlimited, as in Kafka
		{"queued.max.request.bytes=1000", "queued.max.request.bytes=1000 (flag --set) is too small: use 65536 or more, or -1 for no limit"},
		{"queued.max.request.bytes=1000 socket.request.max.bytes=1000", "queued.max.request.bytes=1000 (flag --set)"},
		{"log.dir=/a", "log.dirs=/a (flag --set)"},
		{"log.dirs=/a log.dir=/b", "log.dirs=/a (flag --set)"},
		{"log.dirs=/a,/b", "log.dirs=/a,/b (flag --set) lists 2 directories: only one is supported"},
		{"log.dirs=", "log.dirs= (flag --set) lists 0 directories: only one is supported"},
		{"log.dirs=/a,,/b", "log.dirs=/a,,/b (flag --set) has an empty list element"},
		{"num.partition=3", "num.partition (flag --set): unknown config; the nearest is num.partitions"},
		{"log.segmnet.bytes=1", "log.segmnet.bytes (flag --set): unknown config; the nearest is log.segment.bytes"},
		{
			"num.partitions=0 bogus.name=1",
			"bogus.name (flag --set): unknown config\n" +
				"num.partitions=0 (flag --set) is too small: use 1 or more",
		},
	} {
		s, warnings, err := Parse(pairs(strings.Fields(c.given)...))
		if strings.Contains(c.given, "= ") || strings.HasSuffix(c.given, " ") {
			s, warnings, err = Parse(pairs(c.given))
		}
		got := ""
		if err != nil {
			got = err.Error()
		} else {
			first, _, _ := strings.Cut(c.want, "=")
			got = s.describe(first)
		}
		if got != c.want || warnings != nil {
			t.Errorf("%s:\n got %s\nwant %s\nwarnings %q", c.given, got, c.want, warnings)
		}
	}
}

func TestSettingsWithoutEffectAreWarnedOfOnce(t *testing.T) {
	_, warnings, err := Parse(pairs(
		"queued.max.requests=junk", "num.io.threads=8", "queued.max.requests=1", "listener.name.plaintext.num.network.threads=x",
		"background.threads=3",
	))
	want := []Warning{"Kafka configs that have no effect here: queued.max.requests, num.io.threads, " +
		"listener.name.plaintext.num.network.threads, background.threads"}
	if err != nil || !slices.Equal(warnings, want) {
		t.Errorf("got %q, %v\nwant %q", warnings, err, want)
	}
}

// advertisedBy returns the advertised address of each listener.
func advertisedBy(s *Settings) (all []string) {
	for _, l := range s.Listeners() {
		all = append(all, l.Advertised)
	}
	return all
}

func TestListeners(t *testing.T) {
	for _, c := range []struct{ listeners, more, want string }{
		{"PLAINTEXT://localhost:9092", "", "localhost:9092"},
		{"PLAINTEXT://:9092,plaintext://[::1]:0", "", ":9092 [::1]:0"},
		{"PLAINTEXT://:9092,CONTROLLER://:9093", "controller.listener.names=CONTROLLER", ":9092"},
		{"PLAINTEXT://:9092,C://:9093", "controller.listener.names=C process.roles=broker", ":9092 | listener C://:9093 is a controller listener and is not opened: process.roles does not include controller"},
		{"INSIDE://h:1", "listener.security.protocol.map=INSIDE:PLAINTEXT", "h:1"},
		{"INSIDE://h:1", "", "listeners=INSIDE://h:1 (flag --set): listener INSIDE has no security protocol; add INSIDE:PLAINTEXT to listener.security.protocol.map"},
		{"INSIDE://h:1", "listener.security.protocol.map=INSIDE", `listener.security.protocol.map=INSIDE (flag --set): invalid entry "INSIDE"; want NAME:PLAINTEXT`},
		{"SSL://h:1", "", "h:1"},
		{"K://h:1", "listener.security.protocol.map=K:SASL_KERBEROS", "listeners=K://h:1 (flag --set): listener K maps to SASL_KERBEROS, but only PLAINTEXT, SSL, SASL_PLAINTEXT and SASL_SSL are supported"},
		{"h:1", "", `listeners=h:1 (flag --set): invalid listener "h:1"; want PLAINTEXT://HOST:PORT`},
		{"PLAINTEXT://h", "", `listeners=PLAINTEXT://h (flag --set): "h" has no port; want HOST:PORT, with port 0 for a free one`},
		{"PLAINTEXT://h:65536", "", `listeners=PLAINTEXT://h:65536 (flag --set): invalid port "65536" in "h:65536"; use 0 to 65535, with 0 for a free one`},
		{"PLAINTEXT://::1:9092", "", `listeners=PLAINTEXT://::1:9092 (flag --set): invalid host "::1" in "::1:9092"; write an IPv6 address in brackets, such as [::1]:9092`},
		{"C://:1", "controller.listener.names=C process.roles=controller", ""},
		{"C://:1", "controller.listener.names=C", "listeners=C://:1 (flag --set) has no listener for clients: add one, such as PLAINTEXT://HOST:PORT"},
		{"", "", "listeners= (flag --set) has no listener for clients: add one, such as PLAINTEXT://HOST:PORT"},
	} {
		s, warnings, err := Parse(pairs(append(strings.Fields(c.more), "listeners="+c.listeners)...))
		var got string
		switch {
		case err != nil:
			got = err.Error()
		case warnings != nil:
			got = fmt.Sprintf("%s | %s", strings.Join(s.ListenAddresses(), " "), warnings[0])
		default:
			got = strings.Join(s.ListenAddresses(), " ")
		}
		if got != c.want {
			t.Errorf("%s %s:\n got %s\nwant %s", c.listeners, c.more, got, c.want)
		}
	}
}

func TestAdvertised(t *testing.T) {
	for _, c := range []struct{ listeners, advertised, more, want string }{
		{"PLAINTEXT://:9092", "", "", ""},
		{"PLAINTEXT://:9092", "plaintext://broker.example:19092", "", "broker.example:19092"},
		{"A://:1,B://:2", "B://[fe80::1]:0", "listener.security.protocol.map=A:PLAINTEXT,B:PLAINTEXT", " [fe80::1]:0"},
		{"PLAINTEXT://:1,C://:2", "C://h:2", "controller.listener.names=C", ""},
		{"PLAINTEXT://:1", "X://h:2", "", "advertised.listeners=X://h:2 (flag --set): listener X is not in listeners=PLAINTEXT://:1 (flag --set)"},
		{"PLAINTEXT://:1", "PLAINTEXT://0.0.0.0:1", "", `advertised.listeners=PLAINTEXT://0.0.0.0:1 (flag --set): "0.0.0.0:1" has no host that clients can connect to; use this machine's host name or address`},
		{"PLAINTEXT://:1", "PLAINTEXT://:1", "", `advertised.listeners=PLAINTEXT://:1 (flag --set): ":1" has no host that clients can connect to; use this machine's host name or address`},
		{"PLAINTEXT://:1", "h:1", "", `advertised.listeners=h:1 (flag --set): invalid listener "h:1"; want PLAINTEXT://HOST:PORT`},
	} {
		words := append(strings.Fields(c.more), "listeners="+c.listeners)
		if c.advertised != "" {
			words = append(words, "advertised.listeners="+c.advertised)
		}
		s, warnings, err := Parse(pairs(words...))
		got := ""
		if err != nil {
			got = err.Error()
		} else if got = strings.Join(advertisedBy(s), " "); warnings != nil {
			got += " | " + string(warnings[0])
		}
		if got != c.want {
			t.Errorf("%s %s:\n got %s\nwant %s", c.listeners, c.advertised, got, c.want)
		}
	}
}

func TestInterBrokerListener(t *testing.T) {
	const listeners = "listeners=OUT://:1,plaintext://:2,IN://:3 listener.security.protocol.map=OUT:PLAINTEXT,PLAINTEXT:PLAINTEXT,IN:PLAINTEXT "
	for given, want := range map[string]string{
		listeners: "PLAINTEXT",
		listeners + "inter.broker.listener.name=in":                                                          "IN",
		listeners + "security.inter.broker.protocol=PLAINTEXT":                                               "PLAINTEXT",
		"listeners=IN://:1 listener.security.protocol.map=IN:PLAINTEXT":                                      "IN",
		"listeners=C://:1 controller.listener.names=C process.roles=controller inter.broker.listener.name=X": "",
		listeners + "inter.broker.listener.name=X": "inter.broker.listener.name=X (flag --set): listener X is not in " +
			"listeners=OUT://:1,plaintext://:2,IN://:3 (flag --set)",
		"security.inter.broker.protocol=SSL": "security.inter.broker.protocol=SSL (flag --set): listener SSL is not in " +
			"listeners=PLAINTEXT://localhost:9092 (default)",
		"security.inter.broker.protocol=PLAINTEXT inter.broker.listener.name=PLAINTEXT": "inter.broker.listener.name=PLAINTEXT (flag --set) and " +
			"security.inter.broker.protocol=PLAINTEXT (flag --set): set only one of them",
	} {
		s, _, err := Parse(pairs(strings.Fields(given)...))
		got := ""
		if err != nil {
			got = err.Error()
		} else if all := s.Listeners(); len(all) > 0 {
			got = all[s.InterBroker()].Name
		}
		if got != want {
			t.Errorf("%s:\n got %s\nwant %s", given, got, want)
		}
	}
}

func TestMetricsListen(t *testing.T) {
	for given, want := range map[string]string{
		"localhost:9644": "", "": "",
		"9644": `metrics.listen=9644 (flag --set): "9644" has no port; want HOST:PORT, with port 0 for a free one`,
	} {
		_, _, err := Parse(pairs("metrics.listen=" + given))
		if got := fmt.Sprint(err); got != want && (err != nil || want != "") {
			t.Errorf("%s: %s", given, got)
		}
	}
}

func TestGetters(t *testing.T) {
	s := Defaults()
	if got := fmt.Sprintln(
		s.Int("node.id"), s.Long("journal.max.bytes"), s.Duration("replica.fetch.wait.max.ms"), s.Bool("delete.topic.enable"),
		s.String("durability"), s.List("log.dirs"), s.DataDir(), s.ListenAddresses(), s.Origin("node.id"),
	); got != "1 1073741824 500ms true fsync [barnabas-data] barnabas-data [localhost:9092] default\n" {
		t.Error(got)
	}
	if longest, least := milliseconds(longMax), milliseconds(-1<<63); longest < 200*365*24*time.Hour || least > -200*365*24*time.Hour {
		t.Error("a duration overflowed:", longest, least)
	}
	if s.Has("log.retention.ms") || !s.Has("log.retention.hours") {
		t.Error("Has: want false for log.retention.ms and true for log.retention.hours")
	}
	for name, ask := range map[string]func(){
		"unknown name": func() { s.Int("nod.id") },
		"without row":  func() { s.Int("num.io.threads") },
		"wrong type":   func() { s.Int("durability") },
		"no value":     func() { s.Duration("log.retention.ms") },
	} {
		func() {
			defer func() {
				if _, ok := recover().(assert.Failure); !ok {
					t.Error(name, "was answered")
				}
			}()
			ask()
		}()
	}
}

// TestTable checks the tables against their own rules.
func TestTable(t *testing.T) {
	if blockBytes != env.BlockBytes {
		t.Error("blockBytes differs from env.BlockBytes")
	}
	if !slices.IsSorted(IgnoredConfigs()) || !slices.IsSortedFunc(topicTable, func(a, b TopicRow) int { return strings.Compare(a.Name, b.Name) }) {
		t.Error("a list of names is not sorted")
	}
	seen := map[string]bool{}
	for _, name := range knownNames() {
		if seen[name] {
			t.Error(name, "stands there twice")
		}
		seen[name] = true
	}
	for _, row := range brokerTable {
		for _, v := range append(slices.Clone(row.Simulation), row.Default) {
			if v == "" && row.isOptional() {
				continue
			}
			if _, err := row.Rule.parse(v); err != nil {
				t.Errorf("%s=%s %v", row.Name, v, err)
			}
		}
		if row.Meaning == "" {
			t.Error(row.Name, "means nothing")
		}
	}
	for _, row := range topicTable {
		if err := ValidateTopicConfig(row.Name, row.Default); err != nil && !row.isOptional() {
			t.Error(err)
		}
		for _, synonym := range row.Broker {
			i := findRow(synonym.Name)
			if i < 0 {
				t.Fatal(synonym.Name, "is no row")
			}
			if s := brokerTable[i].Rule; s.Type != row.Rule.Type && synonym.Factor == 1 || s.isNumber() != row.Rule.isNumber() {
				t.Error(synonym.Name, "is of another type than", row.Name)
			}
		}
	}
}

// TestRandomConfigsAreValid tries every combination of the sizes that depend on each other.
func TestRandomConfigsAreValid(t *testing.T) {
	dependent := []string{
		"message.max.bytes", "journal.segment.bytes", "journal.max.bytes", "journal.checkpoint.bytes", "journal.commit.max.bytes",
		"arena.max.bytes", "arena.chunk.bytes",
	}
	ran := 0
	var try func(left []string, chosen map[string]int)
	try = func(left []string, chosen map[string]int) {
		if len(left) > 0 {
			for i := range brokerTable[findRow(left[0])].Simulation {
				chosen[left[0]] = i
				try(left[1:], chosen)
			}
			return
		}
		ran++
		drawn := RandomPairs(func(name string, n int) int { return min(chosen[name], n-1) })
		if _, warnings, err := Parse(drawn); err != nil || warnings != nil {
			t.Fatalf("%v %q of %v", err, warnings, drawn)
		}
	}
	try(dependent, map[string]int{})
	if ran < 100 {
		t.Errorf("only %d combinations", ran)
	}
}

func TestValidateTopicConfig(t *testing.T) {
	for _, c := range []struct{ name, value, want string }{
		{"max.message.bytes", "1000", ""},
		{"max.message.bytes", "x", "max.message.bytes=x is not an integer; use digits only"},
		{"max.message.bytes", "10485760", ""}, // a common value
		{"max.message.bytes", "20971520", ""},
		{"max.message.bytes", "2147483647", ""}, // capped by the request size limit
		{"min.insync.replicas", "0", "min.insync.replicas=0 is too small: use 1 or more"},
		{"cleanup.policy", "", ""},
		{"cleanup.policy", "compact, delete", ""},
		{"cleanup.policy", "compct", `cleanup.policy=compct contains "compct", which is not one of compact, delete`},
		{"compression.type", "lz5", "compression.type=lz5 is not one of uncompressed, zstd, lz4, snappy, gzip, producer"},
		{"compression.gzip.level", "0", "compression.gzip.level=0 is not a gzip level: use 1 to 9, or -1 for the default"},
		{"compression.zstd.level", "-131073", "compression.zstd.level=-131073 is out of range: use -131072 to 22"},
		{"segment.bytes", "1048575", "segment.bytes=1048575 is too small: use 1048576 or more"},
		{"min.cleanable.dirty.ratio", "1.000", ""},
		{"min.cleanable.dirty.ratio", ".25", ""},
		{"min.cleanable.dirty.ratio", "1.001", "min.cleanable.dirty.ratio=1.001 is out of range: use 0 to 1"},
		{"min.cleanable.dirty.ratio", "10", "min.cleanable.dirty.ratio=10 is out of range: use 0 to 1"},
		{"min.cleanable.dirty.ratio", "5e-1", ""},
		{"min.cleanable.dirty.ratio", ".", "min.cleanable.dirty.ratio=. is not a decimal fraction, such as 0.5"},
		{"leader.replication.throttled.replicas", "*", ""},
		{"leader.replication.throttled.replicas", "0:1,12:3", ""},
		{"leader.replication.throttled.replicas", "0:1,x", `leader.replication.throttled.replicas=0:1,x contains "x"; want PARTITION:BROKER, or * for all`},
		{"retention.bytes", "-1", ""},
		{"retention.m", "1", "retention.m: unknown topic config; the nearest is retention.ms"},
	} {
		got := ""
		if err := Defaults().ValidateTopicConfig(c.name, c.value); err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%s=%s:\n got %s\nwant %s", c.name, c.value, got, c.want)
		}
	}
}

func TestNearest(t *testing.T) {
	for _, c := range []struct {
		name  string
		names []string
		want  string
	}{
		{"strat", []string{"sim", "start", "version"}, "start"},
		{"sta", []string{"stat", "start"}, "stat"},
		{"", []string{"abc", "x"}, "x"},
		{"ab", []string{"a", "b"}, "a"}, // ties go to the first
		{"ba", []string{"bxx", "ab"}, "ab"},
		{"key", []string{"help", "key-separator"}, "key-separator"},
		{"top", []string{"stop", "topology", "topic"}, "topic"},
	} {
		if got := Nearest(c.name, c.names); got != c.want {
			t.Errorf("%q of %q: %q, want %q", c.name, c.names, got, c.want)
		}
	}
	if got := editDistance("ca", "ac"); got != 1 {
		t.Error("distance of a transposition: got", got, "edits")
	}
}

// A node whose bootstrap server is its own controller has no other nodes to join.
func TestTheOwnControllerIsKnown(t *testing.T) {
	for _, c := range []struct {
		listener, address string
		isOwn             bool
	}{
		{":9093", "localhost:9093", true},
		{"0.0.0.0:9093", "127.0.0.1:9093", true},
		{"[::1]:9093", "[::1]:9093", true},
		{"localhost:9093", "127.0.0.1:9093", true},
		{"host1:9093", "host1:9093", true},
		{"host1:9093", "localhost:9093", false},
		{":9093", "host1:9093", false},
		{":9093", "localhost:9193", false},
		{"localhost:9093", "host1:9093", false},
	} {
		s, _, err := Parse([]Pair{
			{Name: "listeners", Value: "PLAINTEXT://:9092,C://" + c.listener},
			{Name: "controller.listener.names", Value: "C"},
			{Name: "listener.security.protocol.map", Value: "PLAINTEXT:PLAINTEXT,C:PLAINTEXT"},
		})
		if err != nil || s.IsOwnController(c.address) != c.isOwn {
			t.Errorf("IsOwnController(%s) with a listener at %s: got %t, want %t; %v", c.address, c.listener, !c.isOwn, c.isOwn, err)
		}
	}
}
