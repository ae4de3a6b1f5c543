package core_test

import (
	"os"
	"slices"
	"testing"

	"barnabas/core"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/security"
	"barnabas/core/task"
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
	dirs := []string{"data"}
	if standalone {
		files[votersFile] = "voters.checkpoint"
		dirs = append(dirs, "data/__cluster_metadata-0")
	}
	disk, done := m.process.Disk, false
	m.process.Loop.Go("format", func(t *task.Task) {
		for _, dir := range dirs {
			must(disk.MakeFolder(dir).Wait(t))
		}
		for path, name := range files {
			p, err := os.ReadFile("testdata/formatted/" + name)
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
func TestAFormattedFolderBeginsItsCluster(t *testing.T) {
	for _, standalone := range []bool{true, false} {
		for crashStep := range 60 {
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
				t.Fatalf("standalone %t, crash at step %d: cluster %s with %v; preserved metadata: %s", standalone, crashStep, s.ClusterID, features, &image.Kept)
			}
			m.wait(b.Stop().IsDone)
			if _, there := m.Disk.Bytes(votersFile); there != standalone {
				t.Fatalf("standalone %t: the voters checkpoint exists: %t", standalone, there)
			}
		}
	}
}

// acceptsPassword reports whether the user can authenticate with the password.
func acceptsPassword(image *metadata.Image, user, password string) bool {
	c, ok := image.Kept.Credential(security.ScramSHA256, user)
	return ok && security.ScramSHA256.Verify(c, security.ScramSHA256.Salt(password, c.Salt, c.Iterations))
}
