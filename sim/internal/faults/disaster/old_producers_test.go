package disaster

import (
	"encoding/binary"
	"slices"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/sim/internal/checks/check"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/scenario"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

func transactionalBatch(offset uint64, producer int64) []byte {
	b := scenario.Batch{Transactional: true, Producer: &scenario.Producer{ID: producer}}
	b.Records = []scenario.Record{{Value: []byte("v")}}
	p := b.Bytes()
	binary.BigEndian.PutUint64(p, offset)
	return p
}

// Offset 0 is misdirected, offset 1 has a corrupt leader epoch, and offset 2 is intact. No producer has
// requested a commit.
func TestOnlyARebuildMayCommitAForeignBatch(t *testing.T) {
	const leaderEpochPosition = 12
	world := simworld.New(env.NewRandom(1, 1))
	defer world.Kernel.End()
	d := new(disaster)
	n := &node{Machine: world.Add(simdisk.Plain(simdisk.PosixMin)), disaster: d}
	name := logName(plainTopic, 0)
	file := view.DataDir + "/" + name + "/00000000000000000000.log"
	disk := n.Start().Disk
	n.Do(func() { disk.MkdirAll(view.DataDir + "/" + name) })
	world.Kernel.Run(world.Kernel.Now().Add(time.Second))
	err := n.Disk.Create(file, slices.Concat(transactionalBatch(0, 1), transactionalBatch(1, 2), transactionalBatch(2, 3)))
	if err != nil {
		t.Fatal(err)
	}
	n.Disk.Rewrite(file, func(p []byte) []byte {
		size := copy(p, transactionalBatch(0, 7))
		p[size+leaderEpochPosition] ^= 1
		return p
	})
	served, _ := n.Disk.Bytes(file)
	read := &partitionRead{name: name, logs: []*check.ServedLog{{Batches: served}}}
	if got := d.unrequestedCommits(read); !slices.Equal(got, []int64{0, 1, 2}) {
		t.Errorf("offsets without a rebuild: got %d, want [0 1 2]", got)
	}
	n.noteForeignBatches()
	if got := d.unrequestedCommits(read); !slices.Equal(got, []int64{1, 2}) {
		t.Errorf("offsets after a rebuild: got %d, want [1 2]", got)
	}
}
