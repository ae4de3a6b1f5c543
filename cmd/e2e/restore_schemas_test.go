//go:build e2e

package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
)

// After a restore, the registry waits for an import, and never assigns an id that a record has.
func TestRestoreReservesSchemaIDs(t *testing.T) {
	t.Parallel()
	url := "file://" + filepath.ToSlash(t.TempDir())
	flags := []string{
		"--set", "remote.log.storage.system.enable=true", "--set", "remote.log.storage.url=" + url, "--set", smallJournal,
		"--set", "remote.log.manager.task.interval.ms=20", "--set", "transaction.state.log.num.partitions=1",
	}
	lost := startBroker(t, t.TempDir(), flags...)
	createTopic(t, lost, "orders", 1, 1, "remote.storage.enable=true", "local.retention.ms=1")
	producer, err := kgo.NewClient(kgo.SeedBrokers(lost.address()), kgo.DefaultProduceTopic("orders"))
	must(t, err)
	defer producer.Close()
	must(t, producer.ProduceSync(testContext(t),
		kgo.KeyStringRecord("\x00\x00\x00\x00\x07k", "\x00\x00\x00\x00\x03"+strings.Repeat("compressed", 100)),
		kgo.StringRecord("\x00\x7f\xff\xff\xff is not an id")).FirstErr())
	awaitOrders(t, lost, "the upload", func(p describedPartition) bool { return p.Tiered.TieredEnd == 2 })
	lost.Kill()

	dir := filepath.Join(t.TempDir(), "restored")
	requireCLI(t, exitOK, "schema ids up to 7", "restore", "--from", url, "--data", dir, "--set", smallJournal)
	client := registryClient(t, registryURL(t, startBroker(t, dir, append(flags, "--schema-registry=127.0.0.1:0")...)))
	ctx := testContext(t)
	_, err = client.CreateSchema(ctx, "other", numberedSchema(8))
	requireRegistryError(t, err, sr.ErrOperationNotPermitted.Code)
	_, err = client.RegisterSchema(ctx, "orders-value", numberedSchema(3), 3, 1)
	must(t, err)
	must(t, client.SetMode(ctx, sr.ModeReadWrite, sr.GlobalSubject)[0].Err)
	for _, subject := range []string{"other", ":.dev:other"} {
		if id, err := client.RegisterSchema(ctx, subject, numberedSchema(8), -1, -1); err != nil || id < 1_000_000 {
			t.Errorf("subject %s: got the id %d, %v; want one above those that the lost cluster may have assigned", subject, id, err)
		}
	}
}

// The registry keeps the backup's schemas, and does not give a lost schema's id to another.
func TestRecoveredDirectorySkipsSchemaIDs(t *testing.T) {
	t.Parallel()
	flags := append(setFlags(smallJournal, "transaction.state.log.num.partitions=1"), "--schema-registry=127.0.0.1:0")
	register := func(dir string, numbers ...int64) (ids []int) {
		b := startBroker(t, dir, flags...)
		defer b.stop(t)
		client := registryClient(t, registryURL(t, b))
		for _, n := range numbers {
			id, err := client.RegisterSchema(testContext(t), fmt.Sprint("subject", n), numberedSchema(n), -1, -1)
			must(t, err)
			ids = append(ids, id)
		}
		return ids
	}
	dir := t.TempDir()
	kept := register(dir, 1)[0]
	backup := copyDir(t, dir)
	lost := register(dir, 2)[0]
	requireCLI(t, exitOK, "", "recover-directory", "--data", backup, "--set", smallJournal, "--yes")
	if ids := register(backup, 1, 3, 4); ids[0] != kept || ids[1] <= lost || ids[2] != ids[1]+1 {
		t.Errorf("ids: got %d, want %d and two consecutive ones above %d", ids, kept, lost)
	}
}
