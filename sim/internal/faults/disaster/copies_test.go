package disaster

import (
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

func batchOfZeros(offset record.Offset, size int) []byte {
	b := record.NewBuilder(nil, 0, 1)
	b.Append(0, nil, make([]byte, size))
	return b.Finish(offset)
}

// A misdirected batch overwrites zeros of another one. Hiding it must not bring that one back.
func TestOverwrittenBatchIsNoCopy(t *testing.T) {
	const name = "00000000000000000000.log"
	world := simworld.New(env.NewRandom(1, 1))
	defer world.Kernel.End()
	n := &node{Machine: world.Add(simdisk.Plain(simdisk.PosixMin))}
	countCopies := func() (count int) {
		file, _ := n.intactImage(false).Read(name)
		for range ledger.IntactBatches(file) {
			count++
		}
		return count
	}
	disk := n.Start().Disk
	n.Do(func() { disk.MkdirAll(view.DataDir) })
	world.Kernel.Run(world.Kernel.Now().Add(time.Second))
	err := n.Disk.Create(view.DataDir+"/"+name, batchOfZeros(0, 2*env.BlockBytes))
	if got := countCopies(); err != nil || got != 1 {
		t.Fatalf("copies before the damage: got %d and %v, want 1", got, err)
	}
	n.Disk.Rewrite(view.DataDir+"/"+name, func(p []byte) []byte {
		copy(p[env.BlockBytes:], batchOfZeros(7, 100))
		return p
	})
	if got := countCopies(); got != 0 {
		t.Errorf("copies after the damage: got %d, want 0", got)
	}
}
