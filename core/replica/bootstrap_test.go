package replica

import (
	"errors"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/simworld"
)

// movedToTiered is the response of a leader with log start offset 1 and high watermark 50.
func movedToTiered() protocol.FetchPartitionData {
	row := protocol.NewFetchPartitionData()
	row.ErrorCode, row.LogStartOffset, row.HighWatermark = protocol.ErrOffsetMovedToTieredStorage, 1, 50
	return row
}

// snapshotTo returns the state of a log whose records in [start, end) have leader epoch 2.
func snapshotTo(start, end record.Offset) *storage.Snapshot {
	s, p := storage.NewSnapshot(start), record.Empty(start, end, 2)
	h, _ := record.ParseHeader(p)
	s.Apply(p, &h)
	return s
}

// newBootstrappingFollower returns a follower that has started one attempt, and all its attempts.
func newBootstrappingFollower(t *testing.T) (*simworld.Machine, *Partition, *[]*Bootstrap) {
	machine, p := newFollower(t)
	attempts := new([]*Bootstrap)
	p.manager.OnBootstrap(func(b *Bootstrap) { *attempts = append(*attempts, b) })
	if machine.Do(func() { respond(p, movedToTiered(), 1) }); len(*attempts) != 1 {
		t.Fatalf("attempts: got %d, want 1", len(*attempts))
	}
	return machine, p, attempts
}

// restart calls Restart until the journal has its format, and returns right after it.
func restart(machine *simworld.Machine, b *Bootstrap, s *storage.Snapshot) (err error) {
	machine.Do(func() { err = b.Restart(s) })
	if errors.Is(err, storage.ErrBusy) {
		machine.Kernel.Run(machine.Kernel.Now().Add(time.Second))
		machine.Do(func() { err = b.Restart(s) })
	}
	return err
}

func TestFollowerFollowsTheLogStartAndBacksOffUntilItBootstraps(t *testing.T) {
	machine, p, attempts := newBootstrappingFollower(t)
	if p.Log.Start() != 1 {
		t.Errorf("log start offset: got %d, want the leader's, 1", p.Log.Start())
	}
	for i, c := range []struct {
		fails bool
		wait  time.Duration
		want  int
	}{
		{false, time.Second, 1}, // the first attempt is still running
		{true, 200 * time.Millisecond, 1},
		{false, 100 * time.Millisecond, 2},
		{true, 400 * time.Millisecond, 2},
		{false, 200 * time.Millisecond, 3},
	} {
		if c.fails {
			machine.Do(func() { (*attempts)[0].Finish(errors.New("the store is down")) })
		}
		machine.Kernel.Run(machine.Kernel.Now().Add(c.wait))
		if machine.Do(func() { respond(p, movedToTiered(), 1) }); len(*attempts) != c.want {
			t.Fatalf("step %d: got %d attempts, want %d", i, len(*attempts), c.want)
		}
	}
}

func TestFollowerReportsABootstrapOnceItIsDurable(t *testing.T) {
	for start, want := range []record.Offset{1, 1, 2} { // of the snapshot, and of the log afterward
		machine, p, attempts := newBootstrappingFollower(t)
		if err := restart(machine, (*attempts)[0], snapshotTo(record.Offset(start), 40)); err != nil {
			t.Fatal(err)
		}
		if p.fetchOffset() > want || p.HighWatermark() != want || p.Log.Start() != want || p.fetchState.isDelayed {
			t.Errorf("before the commit: log start %d, fetch offset %d, high watermark %d, want %d",
				p.Log.Start(), p.fetchOffset(), p.HighWatermark(), want)
		}
		machine.Do(func() { p.stopFollowing(); p.role = roleNone })
		machine.Kernel.Run(machine.Kernel.Now().Add(time.Second))
		if p.fetchOffset() != 40 || p.HighWatermark() != 40 {
			t.Errorf("after the commit: fetch offset %d, high watermark %d, want 40", p.fetchOffset(), p.HighWatermark())
		}
	}
}

// The follower would otherwise ask to leave the ISR again and again until the next append.
func TestBootstrapEndsAFullDisk(t *testing.T) {
	machine, p, attempts := newBootstrappingFollower(t)
	p.diskFull = true
	if err := restart(machine, (*attempts)[0], snapshotTo(0, 50)); err != nil || p.diskFull {
		t.Errorf("got error %v, and a full disk: %t", err, p.diskFull)
	}
}

func TestObsoleteBootstrapChangesNothing(t *testing.T) {
	for name, change := range map[string]func(*Partition){
		"new leader epoch": func(p *Partition) { f := p.fetchState.fetcher; p.stopFollowing(); p.startFollowing(f) },
		"dropped":          func(p *Partition) { p.manager.drop(p, p.manager.directory.Drop) },
		"stopped":          func(p *Partition) { p.manager.Stop() },
		"overtaken":        func(p *Partition) { p.restartLog(startingAt(40)) },
	} {
		machine, p, attempts := newBootstrappingFollower(t)
		machine.Do(func() { change(p) })
		if err := restart(machine, (*attempts)[0], snapshotTo(0, 40)); !errors.Is(err, ErrBootstrapObsolete) || p.Log.HasRemote() {
			t.Errorf("%s: got %v and local start offset %d", name, err, p.Log.LocalStart())
		}
	}
}

// After an unclean election the leader's history leaves the follower's within the remote records.
func TestDivergenceInRemoteRecordsKeepsTheLogStart(t *testing.T) {
	machine, p, attempts := newBootstrappingFollower(t)
	if err := restart(machine, (*attempts)[0], snapshotTo(0, 40)); err != nil {
		t.Fatal(err)
	}
	machine.Kernel.Run(machine.Kernel.Now().Add(time.Second))
	row := protocol.NewFetchPartitionData()
	row.DivergingEpoch = protocol.FetchEpochEndOffset{Epoch: 2, EndOffset: 30}
	machine.Do(func() { respond(p, row, 1) })
	if l := p.Log; l.Start() != 1 || l.End() != 1 || p.HighWatermark() != 1 || p.manager.DataLosses() != 1 {
		t.Errorf("log [%d, %d), high watermark %d, %d data losses; want [1, 1), 1, 1",
			l.Start(), l.End(), p.HighWatermark(), p.manager.DataLosses())
	}
}

// An empty log must not take the zero values of a failed request for offset 0 in epoch 0.
func TestTieredEndOfAnUnreachableLeaderIsAnError(t *testing.T) {
	machine, p, attempts := newBootstrappingFollower(t)
	var err error
	machine.Do(func() {
		p.manager.env.Loop.Go("list offsets", func(t *task.Task) { _, _, err = (*attempts)[0].LeaderTieredEnd(t) })
	})
	machine.Kernel.Run(machine.Kernel.Now().Add(time.Second))
	if !errors.Is(err, protocol.ErrBrokerNotAvailable) {
		t.Errorf("error: got %v, want BROKER_NOT_AVAILABLE", err)
	}
}
