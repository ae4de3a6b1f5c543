package topicrestore_test

import (
	"context"
	"fmt"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// recreate replaces the topic with an empty one, after a backup.
func (s *site) recreate(partitions int32) {
	s.lose()
	s.create("orders", partitions)
	s.admin = kadm.NewClient(s.connect()) // without the old topic ID
}

func TestOffsetsFromBeforeTheCopyAreReplaced(t *testing.T) {
	s := newSite(t, 2)
	s.write(s.client, "a", "b", "c")
	s.commit("beyond", 0, 1)
	s.commit("within", 0, 1)
	s.recreate(2)
	s.commit("beyond", 0, 500)
	s.commit("beyond", 1, 7) // the restore point lacks this partition's offset
	s.commit("within", 0, 2)
	s.commit("newer", 0, 2)
	s.commit("skipped", 0, 9)
	response, err := s.admin.AlterShareGroupOffsets(t.Context(), "workers", kadm.Offsets{"orders": {0: {Topic: "orders", At: 2}}})
	s.check(err)
	s.check(response.Error())

	s.restore("--dry-run").expect(0, "group newer has offsets of records that are gone")
	s.expectOffsets("newer", "orders", map[int32]int64{0: 2})
	s.restore("--skip-group", "skipped").expect(0, "group newer has", "group skipped has", "may skip records")
	s.expectOffsets("beyond", "orders", map[int32]int64{0: 1, 1: 0})
	s.expectOffsets("within", "orders", map[int32]int64{0: 1})
	s.expectOffsets("newer", "orders", map[int32]int64{0: 0})
	s.expectOffsets("skipped", "orders", map[int32]int64{0: 9})
	shared, err := s.admin.DescribeShareGroupOffsets(t.Context(), "workers")
	if got := shared["workers"].Offsets["orders"][0].StartOffset; err != nil || got != 0 {
		t.Errorf("start offset of the share group: got %d and %v, want 0", got, err)
	}
}

func TestStaleOffsetsAreResetAfterEachStep(t *testing.T) {
	// The steps are a validation, the claim, the reset, two batches, the offsets and the final configs.
	for allowed := range int64(7) {
		t.Run(fmt.Sprint(allowed), func(t *testing.T) {
			s := newSite(t, 1)
			s.writeBatches(1, 2)
			s.commit("billing", 0, 1)
			s.recreate(1)
			s.commit("billing", 0, 2)
			s.killedAfter(allowed).expect(1, "interrupted")
			s.restore().expect(0)
			s.expectOffsets("billing", "orders", map[int32]int64{0: 1})
		})
	}
}

func TestRepetitionAsksAboutGroupsThatAreAhead(t *testing.T) {
	s := newSite(t, 1)
	s.write(s.client, "a", "b", "c")
	s.commit("billing", 0, 1)
	s.commit("audit", 0, 1)
	s.recreate(1)
	s.killedAfter(5).expect(1, "interrupted") // only the final configs are missing
	s.expectOffsets("billing", "orders", map[int32]int64{0: 1})
	s.commit("billing", 0, 3)
	s.commit("audit", 0, 2)
	s.commit("newer", 0, 2)
	for _, flags := range [][]string{{"--dry-run"}, nil} {
		s.restore(flags...).expect(1, "group billing is at offset 3 of orders-0 instead of 1", "group audit is at", "--rewind-groups")
	}
	for _, outcome := range []string{"restored topic", "already restored"} {
		s.restore("--skip-group", "billing", "--rewind-groups").expect(0, outcome)
		s.expectOffsets("billing", "orders", map[int32]int64{0: 3})
		s.expectOffsets("audit", "orders", map[int32]int64{0: 1})
		s.expectOffsets("newer", "orders", map[int32]int64{0: 2})
	}
}

// A consumer that starts during the copy finds no offsets, and commits the end of the unfinished topic.
func TestCommitAmongTheRestoredRecordsIsNoProgress(t *testing.T) {
	s := newSite(t, 1)
	s.writeBatches(1, 3)
	s.commit("billing", 0, 1)
	s.recreate(1)
	s.before(kmsg.Produce, 3, func() { s.commit("billing", 0, 2) }).expect(0, "group billing is at offset 2 of orders-0 instead of 1")
	s.expectOffsets("billing", "orders", map[int32]int64{0: 1})
}

func TestSkippedGroupsMustExist(t *testing.T) {
	s := newSite(t, 1)
	s.write(s.client, "a")
	for _, group := range []string{"billing", "audit", "a,b", "mail"} {
		s.commit(group, 0, 1)
	}
	s.lose()
	for _, value := range []string{"biling", "billing,", "billing,a"} {
		s.restore("--skip-group", value).expect(1, "--skip-group: group", "does not exist")
	}
	s.expectNoTopic("orders")
	s.restore("--skip-group", "billing, audit", "--skip-group", "a,b").expect(0, "group offsets: mail\n")
}

func TestStaleCommitDuringTheCopy(t *testing.T) {
	s := newSite(t, 1)
	s.write(s.client, "a", "b")
	s.commit("billing", 0, 1)
	s.recreate(1)
	s.before(kmsg.Produce, 1, func() { s.commit("billing", 0, 500) }).expect(0)
	s.expectOffsets("billing", "orders", map[int32]int64{0: 1})
}

func TestActiveGroupWithStaleOffsets(t *testing.T) {
	s := newSite(t, 1)
	s.write(s.client, "a")
	s.recreate(1)
	s.commit("newer", 0, 500)
	s.create("other", 1)
	assigned, once := make(chan struct{}), sync.Once{}
	s.connect(kgo.ConsumerGroup("newer"), kgo.ConsumeTopics("other"),
		kgo.OnPartitionsAssigned(func(context.Context, *kgo.Client, map[string][]int32) { once.Do(func() { close(assigned) }) }))
	<-assigned
	s.restore().expect(1, "has members: newer")
	s.expectConfigs("orders")
	s.restore("--as", "copy").expect(0)
	s.restore("--no-groups").expect(0, "group newer has", "may skip records")
	s.expectOffsets("newer", "orders", map[int32]int64{0: 500})
}
