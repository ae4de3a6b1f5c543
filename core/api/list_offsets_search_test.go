package api_test

import (
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
)

// slowReadDisk is a disk on which reads take a second longer once isSlow is set.
type slowReadDisk struct {
	env.Disk
	harness *harness
	isSlow  bool
}

type slowReadFile struct {
	env.File
	disk *slowReadDisk
}

func (d *slowReadDisk) Open(path string, mode env.OpenMode) *task.Pending[env.File] {
	p := task.NewPending[env.File](d.harness.env.Loop)
	d.Disk.Open(path, mode).Then(func(f env.File, err error) { p.Complete(slowReadFile{f, d}, err) })
	return p
}

func (f slowReadFile) ReadAt(p []byte, offset int64) *task.Pending[int] {
	return f.disk.delay(f.File.ReadAt(p, offset))
}

func (f slowReadFile) ReadCached(p []byte, offset int64) *task.Pending[int] {
	return f.disk.delay(f.File.ReadCached(p, offset))
}

func (d *slowReadDisk) delay(read *task.Pending[int]) *task.Pending[int] {
	if !d.isSlow {
		return read
	}
	loop := d.harness.env.Loop
	done := task.NewPending[int](loop)
	loop.At(loop.Now().Add(time.Second), func() { read.Then(done.Complete) })
	return done
}

func TestASearchInAPartitionThatIsReassignedAwayIsNoStorageError(t *testing.T) {
	r := newColdHarness(t, coldTopic{1, 32, 10_000, 1 << 30})
	disk := &slowReadDisk{harness: r}
	r.wrap = func(_ *harness, d env.Disk) env.Disk { disk.Disk = d; return disk }
	r.crash(false)
	r.start()
	r.advance(time.Second)
	disk.isSlow = true
	searches := []*call{r.send(listOffsets("cold", 1000), 11), r.send(listOffsets("cold", -3), 11)}
	r.advance(100 * time.Millisecond)
	change := protocol.NewPartitionChangeRecord()
	change.TopicId, change.PartitionId, change.Leader = r.broker.Image().Topics.At("cold").ID, 0, 2
	change.Replicas, change.Isr = []int32{2}, []int32{2}
	r.publish(protocol.Record{Message: change, Version: 1})
	r.advance(3 * time.Second)
	for i, q := range searches {
		if !q.done {
			t.Fatalf("search %d has not completed", i)
		}
		if code := q.response.(*protocol.ListOffsetsResponse).Topics[0].Partitions[0].ErrorCode; code != protocol.ErrNotLeaderOrFollower {
			t.Errorf("search %d: got %s, want NOT_LEADER_OR_FOLLOWER", i, code.Name())
		}
	}
}
