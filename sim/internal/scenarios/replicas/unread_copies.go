package replicas

// No client reads the copies in these scenarios, so their loss would show only when they are needed.

import (
	"time"

	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
)

func scrubSetup(d *scenario.Draws) scenario.Setup {
	return lostBatchSetup(d).With("scrub.bytes.per.second", scenario.Pick(d, "100000", "10000000"))
}

// playScrub corrupts a closed segment of a follower, which must notice and repair that (rule S12).
func playScrub(r *scenario.Run) {
	t, offset := newTable(r, 2), r.Below(16)
	t.write(20)
	t.corrupt(t.other, offset)
	t.await("a corrupt batch that no client reads is not repaired", func() bool {
		_, at := t.locate(t.other, offset, ".log")
		return at >= 0
	})
}

// quarantineSetup has room for one file of committed records, and allows for unclean elections.
func quarantineSetup(d *scenario.Draws) scenario.Setup {
	setup := smallDiskSetup(d).With("quarantine.max.bytes", "1")
	setup.AllowedViolations = []string{"InSyncHasCommitted", "LeaderHasCommitted", "HighWatermarkMonotone"}
	return setup
}

// playQuarantine lets two unclean elections lose a record each. The former leader must keep both,
// although its disk fills up and it reaches quarantine.max.bytes (rules S26 and S32).
func playQuarantine(r *scenario.Run) {
	t := newTable(r, 2)
	requireCopy := func(offset int, suffix string) {
		if _, at := t.locate(t.leader, offset, suffix); at < 0 {
			r.Wrong("the committed record that an unclean election has lost is in no %s file: offset %d", suffix, offset)
		}
	}
	t.write(r.Between(1, 3))
	first := t.loseInUncleanElection()
	r.Calm()
	r.ElectLeader(tableTopic, 0, t.leader)
	r.Calm()
	r.Step("the disk of broker %d fills up", t.leader)
	r.Stop(t.other)
	r.Settle()
	r.Disk(t.leader).SetCapacity(r.Disk(t.leader).Used())
	t.await("a full disk accepts records", func() bool { return !t.tryWrite() })
	r.Sleep(time.Second)
	requireCopy(first, ".batches")
	r.Disk(t.leader).SetCapacity(1 << 30)
	ops.AwaitUnblocked(r, t.leader, "disk-full")
	r.Start(t.other)
	r.Calm()

	second := t.loseInUncleanElection()
	row := ops.AwaitBlocked(r, t.leader, "set-aside")[0]
	requireCopy(second, ".log")
	r.Step("accept the loss")
	ops.AcceptLoss(r, t.leader, row)
	ops.AwaitUnblocked(r, t.leader, "set-aside")
	r.Calm()
	requireCopy(first, ".batches")
}

// loseInUncleanElection commits a record on the leader alone, elects the other replica, and starts
// the former leader again. It returns the offset of the record.
func (t *table) loseInUncleanElection() int {
	t.run.Stop(t.other)
	t.run.Settle()
	t.write(1)
	t.run.Stop(t.leader)
	t.run.Start(t.other)
	t.run.Settle()
	t.run.Step("elect broker %d uncleanly", t.other)
	elect(t.run, tableTopic, uncleanElection)
	t.run.Settle()
	t.run.Start(t.leader)
	t.written--
	return t.written
}
