package blackbox

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"strings"
	"testing"

	"barnabas/core"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
)

// testdata/secured is the data directory of a Kafka 4.3 node after a clean shutdown. It has the
// topic "orders" with three records, and the ACL created by:
//
//	kafka-acls --add --allow-principal User:reader --operation Read --topic orders
const securedDataDir = "testdata/secured"

// copyDir copies a directory to the machine's disk as its data directory.
func (m *machine) copyDir(from string) {
	m.t.Helper()
	disk, done := m.process.Disk, false
	m.process.Loop.Go("copy", func(t *task.Task) {
		must(0, fs.WalkDir(os.DirFS(from), ".", func(name string, entry fs.DirEntry, err error) error {
			to := path.Join("data", name)
			if err != nil || entry.IsDir() {
				must(disk.MkdirAll(to).Wait(t))
				return err
			}
			p := must(os.ReadFile(path.Join(from, name)))
			f := must(disk.Open(to, env.OpenCreate).Wait(t))
			must(f.Truncate(int64(len(p))).Wait(t))
			must(f.WriteAt(p, 0).Wait(t))
			must(f.Sync().Wait(t))
			f.Close()
			return nil
		}))
		for _, dir := range []string{"data/orders-0", "data/__cluster_metadata-0", "data", ""} {
			must(disk.SyncDir(dir).Wait(t))
		}
		done = true
	})
	m.wait(func() bool { return done })
	m.restart(true)
}

// Taking over a Kafka data directory with ACLs requires a one-time confirmation that they will no
// longer be enforced, even after rejected or interrupted starts.
func TestFirstTakeoverOfADirectoryWithACLsNeedsConfirmation(t *testing.T) {
	for crashStep := range 30 {
		m := newMachine(t)
		m.copyDir(securedDataDir)
		if crashStep > 0 {
			core.Open(m.env(), m.options(core.Options{Dir: "data"}))
			m.Node.Poke()
			m.Kernel.Run(m.Kernel.Now() + task.Instant(crashStep)*400_000)
			m.restart(crashStep%2 == 0)
		}
		for range 2 {
			_, _, err := m.open(core.Options{Dir: "data"})
			if err == nil || !strings.Contains(err.Error(), "the cluster has ACLs (1)") || !strings.Contains(err.Error(), "--set takeover.ignore.acls=true") {
				t.Fatalf("crash at step %d: %v", crashStep, err)
			}
			m.restart(false)
		}
		meant := m.config(config.Pair{Name: "takeover.ignore.acls", Value: "true"})
		b, _, err := m.open(core.Options{Dir: "data", Settings: meant})
		if err != nil || b.Image().Auxiliary.ACLs.Len() != 1 {
			t.Fatalf("crash at step %d: %v, preserved metadata: %s", crashStep, err, &b.Image().Auxiliary)
		}
		m.wait(b.Stop().IsDone)

		// Later starts need no confirmation, even after Kafka has run on the directory again.
		for range 2 {
			m.restart(true)
			if b, _, err = m.open(core.Options{Dir: "data"}); err != nil {
				t.Fatalf("crash at step %d: %v", crashStep, err)
			}
			m.wait(b.Stop().IsDone)
			m.restart(true)
			m.markAsKafkaDir()
		}
	}
}

// A directory with a tiered topic is rejected untouched whenever Kafka used it last. If this broker
// did, it opens, with a warning if there is no object store.
func TestTieredTopicPreventsTakeover(t *testing.T) {
	m := newMachine(t)
	m.copyDir(securedDataDir)
	options := core.Options{Dir: "data", Settings: m.config(config.Pair{Name: "takeover.ignore.acls", Value: "true"})}
	stopWith := func(tiered string) {
		b, _, err := m.open(options)
		if err != nil {
			t.Fatal(err)
		}
		record := &protocol.ConfigRecord{
			ResourceType: config.ResourceTopic, ResourceName: "orders", Name: "remote.storage.enable", Value: protocol.String(tiered),
		}
		done := false
		m.process.Loop.Later(func() { b.Quorum().Append([]protocol.Record{{Message: record}}, func(err error) { done = err == nil }) })
		m.wait(func() bool { return done })
		m.wait(b.Stop().IsDone)
		m.restart(true)
	}
	stopWith("true")
	stopWith("false")
	if !strings.Contains(strings.Join(m.logs, "\n"), "topic orders has remote.storage.enable=true, but this broker has no object store") {
		t.Errorf("no warning in %q", m.logs)
	}
	m.markAsKafkaDir()
	stopWith("true")
	m.markAsKafkaDir()
	before := m.readFiles("data")
	if _, _, err := m.open(options); err == nil || !strings.Contains(err.Error(), "remote.storage.enable=true: orders. ") {
		t.Errorf("got %v, want an error that names the topic", err)
	}
	if after := m.readFiles("data"); !maps.Equal(after, before) || len(before) < 10 {
		t.Errorf("the directory has changed: %d files before, %d after", len(before), len(after))
	}
}

func TestTakeoverReportsInvalidTopicConfigs(t *testing.T) {
	m := newMachine(t)
	m.copyDir(securedDataDir)
	options := core.Options{Dir: "data", Settings: m.config(config.Pair{Name: "takeover.ignore.acls", Value: "true"})}
	b, _, err := m.open(options)
	if err != nil {
		t.Fatal(err)
	}
	var records []protocol.Record
	for _, c := range [][2]string{{"min.cleanable.dirty.ratio", "NaN"}, {"message.format.version", "3.0"}, {"segment.ms", "60000"}} {
		records = append(records, protocol.Record{Message: &protocol.ConfigRecord{
			ResourceType: config.ResourceTopic, ResourceName: "orders", Name: c[0], Value: protocol.String(c[1]),
		}})
	}
	done := false
	m.process.Loop.Later(func() { b.Quorum().Append(records, func(err error) { done = err == nil }) })
	m.wait(func() bool { return done })
	m.wait(b.Stop().IsDone)
	m.restart(true)
	m.markAsKafkaDir()
	m.logs = nil
	if _, _, err = m.open(options); err != nil {
		t.Fatal(err)
	}
	logs := strings.Join(m.logs, "\n")
	for _, want := range []string{"topic orders: min.cleanable.dirty.ratio=NaN is not", "topic orders: message.format.version: unknown"} {
		if strings.Count(logs, want) != 1 || strings.Contains(logs, "topic orders: segment.ms") {
			t.Errorf("got the log %q, want one line with %q, and none for the valid config", m.logs, want)
		}
	}
}

// readFiles returns the contents of all files below a directory, by path.
func (m *machine) readFiles(dir string) map[string]string {
	disk, files, done := m.process.Disk, make(map[string]string), false
	m.process.Loop.Go("read files", func(t *task.Task) {
		for paths := []string{dir}; len(paths) > 0; paths = paths[1:] {
			if names, err := disk.List(paths[0]).Wait(t); err == nil {
				for _, name := range names {
					paths = append(paths, path.Join(paths[0], name))
				}
				continue
			}
			f := must(disk.Open(paths[0], env.OpenExisting).Wait(t))
			p := make([]byte, must(f.Size().Wait(t)))
			files[paths[0]] = string(p[:must(f.ReadCached(p, 0).Wait(t))])
			f.Close()
		}
		done = true
	})
	m.wait(func() bool { return done })
	return files
}

// markAsKafkaDir makes the directory look as if Kafka had last shut down on it.
func (m *machine) markAsKafkaDir() {
	m.t.Helper()
	disk, done := m.process.Disk, false
	m.process.Loop.Go("stop of Kafka's", func(t *task.Task) {
		p := must(os.ReadFile(securedDataDir + "/.kafka_cleanshutdown"))
		f := must(disk.Open("data/.kafka_cleanshutdown", env.OpenExisting).Wait(t))
		must(f.Truncate(0).Wait(t))
		must(f.WriteAt(p, 0).Wait(t))
		must(f.Sync().Wait(t))
		f.Close()
		done = true
	})
	m.wait(func() bool { return done })
}
