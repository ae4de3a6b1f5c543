package blackbox

import (
	"os"
	"slices"
	"testing"

	"barnabas/core"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/security"
	"barnabas/core/task"
	"barnabas/fuzz/sample"
)

// testdata/formatted was created by Kafka 4.3 with:
//
//	kafka-storage format --standalone --feature group.version=0 --add-scram 'SCRAM-SHA-256=[name=alice,password=secret]' …
//
// Without --standalone there is no voters.checkpoint, which belongs in the metadata log's
// directory.
const (
	formattedCluster = "5jS_KhcTTA6sx0efNdIP9g"
	votersFile       = "data/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint"
)

// format copies the formatted files to the machine's disk.
func (m *machine) format(standalone bool) {
	m.t.Helper()
	files := map[string]string{"data/meta.properties": "meta.properties", "data/bootstrap.checkpoint": "bootstrap.checkpoint"}
	if standalone {
		files[votersFile] = "voters.checkpoint"
	}
	m.copyFormatted("formatted", files)
}

// copyFormatted writes files from a directory in testdata to the machine's disk, by their paths there.
func (m *machine) copyFormatted(from string, files map[string]string) {
	m.t.Helper()
	dirs := []string{"data"}
	if files[votersFile] != "" {
		dirs = append(dirs, "data/__cluster_metadata-0")
	}
	disk, done := m.process.Disk, false
	m.process.Loop.Go("format", func(t *task.Task) {
		for _, dir := range dirs {
			must(disk.MkdirAll(dir).Wait(t))
		}
		for path, name := range files {
			p, err := os.ReadFile("testdata/" + from + "/" + name)
			must(0, err)
			f := must(disk.Open(path, env.OpenCreate).Wait(t))
			must(f.WriteAt(p, 0).Wait(t))
			must(f.Sync().Wait(t))
			f.Close()
		}
		for _, dir := range append(dirs, "") {
			must(disk.SyncDir(dir).Wait(t))
		}
		done = true
	})
	m.wait(func() bool { return done })
	m.restart(true)
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// A directory formatted by kafka-storage bootstraps the same cluster as it would in Kafka, with its
// IDs, voters, features and users. A crash during the first start does not change that.
func TestFormattedDirectoryBootstrapsItsCluster(t *testing.T) {
	for _, standalone := range []bool{true, false} {
		for crashStep := range sample.Size(t, 10, 60) {
			m := newMachine(t)
			m.format(standalone)
			if crashStep > 0 {
				core.Open(m.env(), m.options(core.Options{Dir: "data"}))
				m.Node.Poke()
				m.Kernel.Run(m.Kernel.Now() + task.Instant(crashStep)*400_000)
				m.restart(crashStep%2 == 0)
			}
			b, s, err := m.open(core.Options{Dir: "data"})
			if err != nil {
				t.Fatalf("standalone %t, crash at step %d: %v", standalone, crashStep, err)
			}
			image := b.Image()
			var features []string
			for name := range image.Features.All {
				features = append(features, name)
			}
			if s.ClusterID != formattedCluster || image.Features.At("metadata.version") != 30 || image.HasConsumerProtocol() ||
				!slices.Contains(features, "transaction.version") || !acceptsPassword(image, "alice", "secret") {
				t.Fatalf("standalone %t, crash at step %d: cluster %s with %v; preserved metadata: %s", standalone, crashStep, s.ClusterID, features, &image.Auxiliary)
			}
			m.wait(b.Stop().IsDone)
			if _, there := m.Disk.Bytes(votersFile); there != standalone {
				t.Fatalf("standalone %t: the voters checkpoint exists: %t", standalone, there)
			}
		}
	}
}

// testdata/formatted-4.4 was created by Kafka 4.4, with the same user and without the other flags.
// The records in its snapshot must reach the log, from which all other nodes get them.
func TestBootstrapRecordsInTheFirstSnapshotAreAppended(t *testing.T) {
	for crashStep := range 60 {
		m := newMachine(t)
		m.copyFormatted("formatted-4.4", map[string]string{"data/meta.properties": "meta.properties", votersFile: "snapshot.checkpoint"})
		if crashStep > 0 {
			core.Open(m.env(), m.options(core.Options{Dir: "data"}))
			m.Node.Poke()
			m.Kernel.Run(m.Kernel.Now() + task.Instant(crashStep)*400_000)
			m.restart(crashStep%2 == 0)
		}
		var fromLog metadata.Image
		b, _, err := m.open(core.Options{Dir: "data", OnCommitted: func(batch []byte) { must(0, fromLog.ApplyBatch(batch)) }})
		if err != nil {
			t.Fatalf("crash at step %d: %v", crashStep, err)
		}
		for _, image := range []*metadata.Image{&fromLog, b.Image()} {
			if image.Features.At("metadata.version") != 33 || !image.HasDeadLetterTopics() || !acceptsPassword(image, "alice", "secret") {
				t.Fatalf("crash at step %d: got features %v, want all of them and the user", crashStep, image.Features.Keys())
			}
		}
		m.wait(b.Stop().IsDone)
	}
}

// acceptsPassword reports whether the user can authenticate with the password.
func acceptsPassword(image *metadata.Image, user, password string) bool {
	c, ok := image.Auxiliary.Credential(security.ScramSHA256, user)
	return ok && security.ScramSHA256.Verify(c, security.ScramSHA256.Salt(password, c.Salt, c.Iterations))
}
