package replicas

// In these scenarios the only copy of some records is unreadable or corrupt (rules S12 and S32).

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
	"barnabas/sim/simdisk"
)

// fetchUntilOffline fetches an offset until the leader has taken records offline.
func (t *table) fetchUntilOffline(offset int) {
	t.await("no records go offline", func() bool {
		scenario.Call[protocol.Message](t.run.To(t.leader), t.run.FetchRequest(tableTopic, 0, int64(offset)), scenario.Latest)
		return replicaAt(t.run, t.leader, tableTopic, 0).Log.IsCorrupt()
	})
}

// locate returns the broker's file with the suffix that has the value of an offset, and the position
// of the value. That is -1 if there is no such file.
func (t *table) locate(broker int32, offset int, suffix string) (path string, position int) {
	disk := t.run.Disk(broker)
	for _, path := range disk.Files() {
		if !strings.HasSuffix(path, suffix) {
			continue
		}
		content, _ := disk.Bytes(path)
		if at := bytes.Index(content, []byte(tableValue(offset))); at >= 0 {
			return path, at
		}
	}
	return "", -1
}

// corrupt flips a bit in a record while the broker is stopped.
func (t *table) corrupt(broker int32, offset int) {
	t.run.Stop(broker)
	t.run.Step("a bit flips in offset %d on broker %d", offset, broker)
	path, at := t.locate(broker, offset, ".log")
	t.run.Disk(broker).Flip(path, int64(at))
	t.run.Start(broker)
	t.run.Calm()
}

// withOwnDamage is for a scenario that damages a disk itself. The checker of corruption reports
// knows only the faults of plans.
func withOwnDamage(setup scenario.Setup) scenario.Setup {
	setup.AllowedViolations = []string{"FalseCorruption"}
	return setup
}

func lostBatchSetup(d *scenario.Draws) scenario.Setup { return withOwnDamage(smallDiskSetup(d)) }

func readErrorsSetup(*scenario.Draws) scenario.Setup {
	return withOwnDamage(scenario.Setup{Brokers: 3, Voters: 1, Apart: true, NoRandomization: true}).With(
		"journal.segment.bytes", "1048576", "journal.max.bytes", "16777216", "journal.checkpoint.bytes", "4194304",
		"large.append.bytes", "0", "arena.max.bytes", "67108864")
}

// playReadErrors makes reads fail for a while, of records in a segment or only in the journal.
func playReadErrors(r *scenario.Run) {
	t := newTable(r, 1)
	t.write(r.Between(30, 40)) // more than the read-ahead that follows the metadata in the journal
	r.Sleep(2 * time.Second)
	files := scenario.Pick(r, "*.log", "journal-*.segment")
	if files == "*.log" {
		r.Stop(t.leader)
	} else {
		r.Kill(t.leader)
	}
	r.Start(t.leader)
	r.Calm()
	r.Step("reads of %s fail on broker %d", files, t.leader)
	errors := r.Disk(t.leader).Fail(simdisk.Of(simdisk.OpReadAt), files, r.Now().Add(time.Hour), 1)
	t.fetchUntilOffline(t.written - 1)
	ops.AwaitBlocked(r, t.leader, "no-copy")
	t.write(r.Below(3))
	r.Sleep(time.Duration(r.Below(5)) * time.Second)
	if r.OneIn(2) {
		r.End(t.leader)
		errors.End()
		r.Start(t.leader)
		r.Calm()
	}
	r.Step("reads succeed again")
	errors.End()
	t.await("intact records stay offline", func() bool { return !replicaAt(r, t.leader, tableTopic, 0).Log.IsCorrupt() })
	scenario.Same(r, "the number of records", len(t.check()), t.written)
}

// playLostBatch corrupts a batch of the only replica, and then adds a second replica.
func playLostBatch(r *scenario.Run) {
	policy := scenario.Pick(r, "compact", "delete")
	t := newTable(r, 1, "cleanup.policy", policy)
	t.write(6)
	lost := r.Below(5)
	t.corrupt(t.leader, lost)
	t.fetchUntilOffline(lost)
	t.write(r.Between(2, 30))
	r.BeginReassignment(tableTopic, 0, []int32{t.leader, t.other})
	r.Sleep(time.Duration(r.Below(4)) * time.Second)
	row := t.awaitLoss([]int32{t.leader}, lost)
	r.Step("accept the loss")
	ops.AcceptLoss(r, t.leader, row)
	ops.AwaitUnblocked(r, t.leader, "no-copy")
	r.Calm()
	r.Restart(t.leader)
	r.ElectLeader(tableTopic, 0, scenario.Pick(r, t.leader, t.other))
	offsets := t.check()
	if slices.Contains(offsets, lost) || policy == "delete" && len(offsets) != t.written-1 {
		r.Wrong("offsets: got %d, want all of %d but %d", offsets, t.written, lost)
	}
}

// sharedLossSetup has a controller, and two or three brokers.
func sharedLossSetup(d *scenario.Draws) scenario.Setup {
	setup := scrubSetup(d)
	setup.Brokers = scenario.Pick(d, 3, 4)
	return setup
}

// playSharedLoss corrupts one batch on all replicas, of which the leader loses the whole segment. One
// replica gets the operator's consent, and another may crash at that moment.
func playSharedLoss(r *scenario.Run) {
	replicas, lost := r.Brokers(), r.Below(5)
	policy := scenario.Pick(r, "compact", "compact", "delete")
	t := newTable(r, len(replicas), "cleanup.policy", policy, "min.compaction.lag.ms", neverMillis)
	t.write(r.Between(10, 20))
	r.Step("offset %d becomes corrupt on all replicas, and broker %d loses its file", lost, t.leader)
	for _, id := range replicas {
		r.Stop(id)
		if path, at := t.locate(id, lost, ".log"); id == t.leader {
			r.Disk(id).Remove(path)
		} else {
			r.Disk(id).Flip(path, int64(at))
		}
	}
	for _, id := range replicas {
		r.Start(id)
	}
	row := t.awaitLoss(replicas, lost)
	replicas = scenario.Shuffled(r, replicas)
	r.Step("accept the loss on broker %d", replicas[0])
	ops.AcceptLoss(r, replicas[0], row)
	if r.OneIn(2) {
		r.Sleep(time.Duration(r.Below(3000)) * time.Millisecond)
		r.Kill(replicas[1])
		r.Start(replicas[1])
	}
	r.Calm()
	for _, id := range replicas {
		t.await("a replica stays corrupt", func() bool { return !replicaAt(r, id, tableTopic, 0).Log.IsCorrupt() })
	}
	r.Sleep(5 * time.Second) // the controller learns of the repairs from heartbeats
	for _, id := range replicas {
		r.Calm()
		r.ElectLeader(tableTopic, 0, id)
		if offsets := t.check(); slices.Contains(offsets, lost) || len(offsets) != t.written-1 {
			r.Wrong("offsets on broker %d: got %d, want all of %d but %d", id, offsets, t.written, lost)
		}
	}
}

// awaitLoss waits until each replica reports a loss, which must be that one offset.
func (t *table) awaitLoss(replicas []int32, offset int) (row protocol.DescribeLogDirsBlocked) {
	for _, id := range replicas {
		for _, row = range ops.AwaitBlocked(t.run, id, "no-copy") {
			scenario.Same(t.run, "the lost range", *row.Loss, protocol.DescribeLogDirsLoss{Base: int64(offset), End: int64(offset + 1)})
		}
	}
	return row
}
