package replica

import (
	"bytes"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/record"
)

func TestATruncationWaitsForItsCopyAndKeepsTheCaughtUpEpoch(t *testing.T) {
	machine, p := newFollower(t)
	row := protocol.NewFetchPartitionData()
	row.DivergingEpoch = protocol.FetchEpochEndOffset{Epoch: 0, EndOffset: 0}
	machine.Do(func() {
		p.Log.SetCaughtUpEpoch(2)
		if respond(p, row, 1); p.Log.End() != 1 {
			t.Error("the log was truncated before the copy")
		}
	})
	machine.Kernel.Run(machine.Kernel.Now().Add(time.Second))
	if copies := len(p.manager.directory.Quarantined()); p.Log.End() != 0 || p.Log.CaughtUpEpoch() != 2 || copies != 1 {
		t.Errorf("log end, caught-up epoch and copies: got %d, %d and %d, want 0, 2 and 1", p.Log.End(), p.Log.CaughtUpEpoch(), copies)
	}
}

func TestALogIsSetAsideBeforeItBootstrapsAgain(t *testing.T) {
	machine, p, attempts := newBootstrappingFollower(t)
	payload := snapshotTo(1, 20).AppendTo(nil)
	if err := restart(machine, (*attempts)[0], snapshotTo(1, 20)); err != nil {
		t.Fatal(err)
	}
	machine.Do(func() { _, _ = p.Log.AppendAsFollower(record.Empty(20, 21, 2)) })
	machine.Kernel.Run(machine.Kernel.Now().Add(time.Second))
	machine.Crash(true)
	for _, path := range machine.Disk.Files() {
		if file, _ := machine.Disk.Bytes(path); bytes.Contains(file, payload) {
			machine.Disk.Flip(path, int64(bytes.Index(file, payload)))
		}
	}
	if p = openFollower(t, machine); !p.Log.NeedsBootstrap() || p.Log.End() != 21 {
		t.Fatalf("the log ends at %d and has corrupt ranges %v", p.Log.End(), p.Log.CorruptRanges())
	}
	p.manager.options.AlterPartition = func(*protocol.AlterPartitionRequest, func(*protocol.AlterPartitionResponse)) {}
	machine.Do(p.fetchState.fetcher.wake.Raise)
	machine.Kernel.Run(machine.Kernel.Now().Add(time.Second))
	if copies := len(p.manager.directory.Quarantined()); p.Log.End() != 1 || p.fetchState.isDelayed || copies != 1 {
		t.Errorf("log end, delayed and copies: got %d, %t and %d, want 1, false and 1", p.Log.End(), p.fetchState.isDelayed, copies)
	}
}
