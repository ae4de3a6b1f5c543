package doctor

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/cli/clitest"
	"barnabas/core/config"
	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/net/server"
)

const (
	coreTestdata = "../../../core/blackbox/testdata/"
	metadataLog  = "__cluster_metadata-0/00000000000000000000.log"
	ordersLog    = "orders-0/00000000000000000000.log"
	ignoreACLs   = "takeover.ignore.acls=true"
)

// kafkaDir is a copy of a data directory that Kafka 4.3 wrote. It has one ACL and the topic "orders".
type kafkaDir struct {
	t           *testing.T
	path        string
	metadataEnd record.Offset
}

func newKafkaDir(t *testing.T) *kafkaDir {
	d := &kafkaDir{t: t, path: t.TempDir(), metadataEnd: 104}
	d.check(os.CopyFS(d.path, os.DirFS(coreTestdata+"secured")))
	return d
}

func (d *kafkaDir) check(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

func (d *kafkaDir) write(name string, p []byte) {
	d.check(os.WriteFile(filepath.Join(d.path, name), p, 0o600))
}

func (d *kafkaDir) remove(name string) { d.check(os.RemoveAll(filepath.Join(d.path, name))) }

func (d *kafkaDir) read(name string) []byte {
	p, err := os.ReadFile(filepath.Join(d.path, name))
	d.check(err)
	return p
}

// appendMetadata appends one batch with these record values to the metadata log.
func (d *kafkaDir) appendMetadata(values ...[]byte) {
	batch := record.NewBuilder(nil, 0, 1)
	for _, value := range values {
		batch.Append(0, nil, value)
	}
	d.write(metadataLog, append(d.read(metadataLog), batch.Finish(d.metadataEnd)...))
	d.metadataEnd += record.Offset(len(values))
}

// crash leaves the directory as Kafka does when it is killed during a write.
func (d *kafkaDir) crash() {
	d.remove(".kafka_cleanshutdown")
	d.write(".lock", nil)
	d.write(ordersLog, append(d.read(ordersLog), "a torn batch"...))
}

// format replaces the content with what kafka-storage format writes.
func (d *kafkaDir) format() {
	d.remove(".")
	d.check(os.CopyFS(d.path, os.DirFS(coreTestdata+"formatted")))
	d.remove("voters.checkpoint")
}

// files returns the names of all entries, with the content of the files.
func (d *kafkaDir) files() map[string]string {
	all := make(map[string]string)
	d.check(fs.WalkDir(os.DirFS(d.path), ".", func(name string, entry fs.DirEntry, err error) error {
		if all[name] = ""; err == nil && !entry.IsDir() {
			all[name] = string(d.read(name))
		}
		return err
	}))
	return all
}

// doctor runs the command with these configs, and returns its exit code and output.
func (d *kafkaDir) doctor(configs ...string) (int, string) {
	args := []string{"doctor", "--data", d.path}
	for _, c := range configs {
		args = append(args, "--set", c)
	}
	p := clitest.New(Command())
	return p.Run(args), p.Out.String()
}

// start runs a broker until it is ready, and returns its log and its error.
func (d *kafkaDir) start(configs ...string) (string, error) {
	var pairs []config.Pair
	for _, c := range append(configs, "log.dirs="+d.path, "listeners=PLAINTEXT://127.0.0.1:0", "journal.segment.bytes=4194304") {
		name, value, _ := strings.Cut(c, "=")
		pairs = append(pairs, config.Pair{Name: name, Value: value})
	}
	settings, _, err := config.Parse(pairs)
	d.check(err)
	var log strings.Builder
	stop := make(chan struct{})
	err = server.New(server.Options{
		Settings: settings, NoSync: true, Log: event.Func(func(line string) { log.WriteString(line + "\n") }),
		Ready: func(server.Started) error { close(stop); return nil },
	}).Run(stop)
	return log.String(), err
}

// expectRefusal checks that doctor and start give the same reason, and that neither changes a byte.
func (d *kafkaDir) expectRefusal(want string, isCorrupt bool, configs ...string) {
	d.t.Helper()
	before := d.files()
	code, report := d.doctor(configs...)
	if code != cli.ExitViolation || !strings.Contains(report, want) || strings.Contains(report, "DAMAGED") != isCorrupt {
		d.t.Errorf("doctor: exit %d, want %q, corrupt: %t\n%s", code, want, isCorrupt, report)
	}
	if _, err := d.start(configs...); err == nil || !strings.Contains(err.Error(), want) {
		d.t.Errorf("start: got %v, want %q", err, want)
	}
	after := d.files()
	names := maps.Clone(before)
	maps.Copy(names, after)
	for name := range names {
		_, existed := before[name]
		if content, exists := after[name]; exists != existed || content != before[name] {
			d.t.Errorf("%s has changed (existed: %t, exists: %t)", name, existed, exists)
		}
	}
}

func encode(version int16, m protocol.Message) []byte {
	value, err := protocol.AppendRecord(nil, protocol.Record{Message: m, Version: version})
	if err != nil {
		panic(err)
	}
	return value
}

func featureRecord(name string, level int16) []byte {
	return encode(0, &protocol.FeatureLevelRecord{Name: name, FeatureLevel: level})
}

func configRecord(kind int8, resource, name, value string) []byte {
	return encode(0, &protocol.ConfigRecord{ResourceType: kind, ResourceName: resource, Name: name, Value: protocol.String(value)})
}

func TestRejectedTakeoverChangesNothing(t *testing.T) {
	unknownRecord := []byte{1, 99, 0, 0} // frame version, type, version, no tagged fields
	withRecords := func(values ...[]byte) func(*kafkaDir) { return func(d *kafkaDir) { d.appendMetadata(values...) } }
	broker := func(id int32, dirs ...protocol.UUID) func(*kafkaDir) {
		return withRecords(encode(3, &protocol.RegisterBrokerRecord{BrokerId: id, LogDirs: dirs}))
	}
	for _, c := range []struct {
		name      string
		change    func(*kafkaDir)
		config    string // replaces ignoreACLs
		want      string
		isCorrupt bool
	}{
		{name: "feature level", change: withRecords(featureRecord("share.version", 3)), want: "share.version is 3"},
		{name: "unknown feature", change: withRecords(featureRecord("future.version", 1)), want: `"future.version" at level 1`},
		{name: "old metadata.version", change: withRecords(featureRecord("metadata.version", 6)), want: "metadata.version is 6"},
		{name: "unknown record", change: withRecords(unknownRecord), want: "unknown metadata record 99"},
		{name: "unknown record version", change: withRecords([]byte{1, 2, 9, 0}), want: "has no version 9"},
		{
			name: "feature of an unknown record", want: "metadata.version is 34",
			change: withRecords(unknownRecord, featureRecord("metadata.version", 34)),
		},
		{name: "second broker", change: broker(2), want: "broker 2 is registered"},
		{name: "two log directories", change: broker(1, protocol.UUID{1}, protocol.UUID{2}), want: "2 log directories"},
		{name: "the metadata.log.dir itself", change: broker(1, protocol.UUID{1}), want: "metadata.log.dir"},
		{name: "metadata.log.dir", change: func(d *kafkaDir) { d.remove("__cluster_metadata-0") }, want: "metadata.log.dir"},
		{
			name: "metadata.log.dir without topics", want: "metadata.log.dir",
			change: func(d *kafkaDir) { d.remove("__cluster_metadata-0"); d.remove("orders-0") },
		},
		{name: "formatted with metadata.log.dir", change: (*kafkaDir).format, config: "metadata.log.dir=/m", want: "metadata.log.dir"},
		{
			name: "tiered topic", want: "remote.storage.enable=true: orders",
			change: withRecords(configRecord(config.ResourceTopic, "orders", "remote.storage.enable", "true")),
		},
		{name: "ACLs", change: func(*kafkaDir) {}, config: "num.partitions=1", want: "the cluster has ACLs (1)"},
		{name: "ACLs after a crash", change: (*kafkaDir).crash, config: "num.partitions=1", want: "the cluster has ACLs (1)"},
		{
			name: "feature level after a crash", want: "share.version is 3",
			change: func(d *kafkaDir) { d.appendMetadata(featureRecord("share.version", 3)); d.crash() },
		},
		{
			name: "feature level after a return to Kafka", want: "share.version is 3",
			change: func(d *kafkaDir) {
				d.appendMetadata(featureRecord("share.version", 3))
				d.write("journal-0.checkpoint", []byte("obsolete"))
			},
		},
		{
			name: "interrupted compaction", want: "compaction was interrupted",
			change: func(d *kafkaDir) { d.write(ordersLog+".swap", nil) },
		},
		{
			name: "corrupt bootstrap records", want: "bootstrap.checkpoint", isCorrupt: true,
			change: func(d *kafkaDir) { d.write("bootstrap.checkpoint", d.read("bootstrap.checkpoint")[:100]) },
		},
		{
			name: "inconsistent metadata", want: "created twice", isCorrupt: true,
			change: withRecords(encode(0, &protocol.TopicRecord{Name: "orders"})),
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := newKafkaDir(t)
			c.change(d)
			if c.config == "" {
				c.config = ignoreACLs
			}
			d.expectRefusal(c.want, c.isCorrupt, c.config)
		})
	}
}

func TestTakeoverListsIgnoredConfigs(t *testing.T) {
	d := newKafkaDir(t)
	d.appendMetadata(
		featureRecord("future.version", 1), featureRecord("future.version", 0),
		configRecord(config.ResourceTopic, "orders", "future.bytes", "1000"),
		configRecord(config.ResourceTopic, "orders", "preallocate", "true"),
		configRecord(config.ResourceTopic, "orders", "min.cleanable.dirty.ratio", "NaN"),
		configRecord(config.ResourceTopic, "orders", "segment.ms", "60000"),
		configRecord(config.ResourceGroup, "g", "future.name", "sticky"),
		configRecord(config.ResourceGroup, "g", "share.auto.offset.reset", "earliest"),
		configRecord(config.ResourceBroker, "", "background.threads", "3"),
		configRecord(config.ResourceBroker, "1", "vendor.password", "hunter2"),
		configRecord(config.ResourceBroker, "1", "log.retention.ms", "60000000000000"),
		configRecord(config.ResourceClientMetrics, "m", "interval.ms", "1000"),
	)
	d.crash()
	code, report := d.doctor(ignoreACLs)
	log, err := d.start(ignoreACLs)
	if code != cli.ExitOK || err != nil {
		t.Fatalf("doctor: exit %d, start: %v\n%s", code, err, report)
	}
	for _, got := range []string{report, log} {
		for _, want := range []string{
			`"future.bytes" of topic "orders" is unknown`, `"preallocate" of topic "orders" has no effect`,
			`"min.cleanable.dirty.ratio" of topic "orders" has a value`, `"future.name" of group "g" is unknown`,
			`"background.threads" of all brokers has no effect`, `"vendor.password" of broker "1" is unknown`,
			`"interval.ms" of client metrics subscription "m" has no effect`, "ACLs: 1",
		} {
			if !strings.Contains(got, want) {
				t.Errorf("%q is missing from:\n%s", want, got)
			}
		}
		if strings.Count(got, `config "`) != 7 || strings.Contains(got, "hunter2") {
			t.Errorf("want 7 configs, and no secret:\n%s", got)
		}
	}
	if strings.Contains(string(d.read(ordersLog)), "a torn batch") {
		t.Error("the torn batch was not truncated")
	}
}
