package topicrestore_test

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/topicrestore"
)

func TestClusterWithASmallJournal(t *testing.T) {
	s := newSite(t, 1, "max.message.bytes=8000000")
	s.writeBatches(1, 3)
	want := s.read("orders")
	s.backUp()
	small := startSite(t, []string{"journal.max.bytes=33554432"}, 1)
	small.backups = s.backups
	small.restore("--dry-run").expect(1, "INVALID_CONFIG", "max.message.bytes=8000000")
	small.restore("-c", "max.message.bytes=1000").expect(0)
	small.expectRecords("orders", want)

	s.produce(s.connect(kgo.ProducerBatchCompression(kgo.NoCompression())), &kgo.Record{Value: make([]byte, 5<<20)})
	s.backUp()
	small.restore("--as", "large", "-c", "max.message.bytes=1000", "--dry-run").expect(1, "has a record of", "journal.max.bytes")
}

func TestBrokerDefaultsRemoveNoRestoredRecords(t *testing.T) {
	s := newSite(t, 1, "segment.bytes=1048576")
	s.client = s.connect(kgo.ProducerBatchCompression(kgo.NoCompression()))
	s.writeBatches(1, 8)
	want := s.lose()
	bySize := startSite(t, []string{"log.retention.bytes=1000000"}, 1)
	bySize.backups = s.backups
	bySize.restore("--as", "copy", "--dry-run").expect(0, "retention.bytes would be -1")
	for range 2 {
		bySize.restore("--as", "copy").expect(0, "warning: retention.bytes is -1", "topic alter copy --unset retention.bytes")
	}
	bySize.expectConfigs("copy", "retention.bytes=-1", "segment.bytes=1048576")
	bySize.expectRecords("copy", want)

	compacting := startSite(t, []string{"log.cleanup.policy=compact"}, 1)
	compacting.backups = s.backups
	compacting.restore("--as", "copy").expect(1, "would compact the restored records")
	compacting.restore("--as", "copy", "-c", "cleanup.policy=delete").expect(0)
}

func TestSpaceIsChecked(t *testing.T) {
	s := newSite(t, 1)
	flags, err := client.NewClusterFlags(&s.harness().Program, []string{s.Address()}, "")
	s.check(err)
	session, err := flags.OpenSession()
	s.check(err)
	defer session.Close()
	s.check(topicrestore.CheckSpace(t, session, 1000, 0))
	if err := topicrestore.CheckSpace(t, session, 1000, 1<<55); err == nil || !strings.Contains(err.Error(), "--ignore-space") {
		t.Errorf("got %v, want a lack of space", err)
	}
}
