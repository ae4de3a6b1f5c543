package storage

import (
	"fmt"
	"time"

	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// largeAppendThreshold is the size from which appends bypass the journal in the crash scenarios.
const largeAppendThreshold = 1000

// Chance takes no buggify path except that of large appends, if they are enabled.
func (p *modelHarness) Chance(site simhook.BuggifyPoint) bool {
	return site == simhook.BuggifyDirectWrite && p.options.LargeAppendBytes > 0
}

// withLargeAppends enables large appends for the next process.
func withLargeAppends(before func(p *modelHarness, t *task.Task) error) func(p *modelHarness, t *task.Task) error {
	return func(p *modelHarness, t *task.Task) error {
		if err := before(p, t); err != nil {
			return err
		}
		// no checkpoints besides those that the scenario requests
		p.options.LargeAppendBytes, p.options.CheckpointBytes = largeAppendThreshold, 256<<10
		p.directory.large.formatRequested = true
		return p.checkpoint(t)
	}
}

// withBrokerEpoch records a broker epoch, so that recovery can tell whether the machine rebooted.
func withBrokerEpoch(before func(p *modelHarness, t *task.Task) error) func(p *modelHarness, t *task.Task) error {
	return func(p *modelHarness, t *task.Task) error {
		if err := before(p, t); err != nil {
			return err
		}
		p.vote("one", 3)
		return p.awaitDurable(t)
	}
}

// withJournaledBatches leaves batches in the journal that are not yet written back.
func withJournaledBatches(before func(p *modelHarness, t *task.Task) error) func(p *modelHarness, t *task.Task) error {
	return func(p *modelHarness, t *task.Task) error {
		if err := before(p, t); err != nil {
			return err
		}
		for range 3 {
			if err := p.append(t, p.log(1), 1, 2800, 7); err != nil {
				return err
			}
		}
		return p.awaitDurable(t)
	}
}

// largeAppendScenarios use large appends on one log at a time, because one log's pending batches
// are not ordered relative to another's journal entries.
var largeAppendScenarios = []crashScenario{
	{"large appends", Fsync, withLargeAppends(setUpSharedBlock), func(p *modelHarness, t *task.Task) error {
		l := p.log(1)
		for _, size := range []int{3000, 1500, 200, 2500} {
			if err := p.append(t, l, 1, size, 7); err != nil {
				return err
			}
			// each append arrives while the previous one is being written
			if err := p.sleep(t, 100*time.Microsecond); err != nil {
				return err
			}
		}
		return p.sleep(t, 3*time.Millisecond)
	}},
	{"large appends, replicated", Replicated, withLargeAppends(setUpTwoLogs), func(p *modelHarness, t *task.Task) error {
		for _, size := range []int{3000, 1500} {
			if err := p.append(t, p.log(1), 1, size, 7); err != nil {
				return err
			}
			if err := p.sleep(t, 500*time.Microsecond); err != nil {
				return err
			}
		}
		return p.checkpoint(t)
	}},
	{"large appends in the system's memory", Replicated, withBrokerEpoch(withLargeAppends(setUpSharedBlock)), func(p *modelHarness, t *task.Task) error {
		l := p.log(1)
		for i, size := range []int{3000, 1500, 200, 2500, 2800, 1200} { // the second to last starts a new segment
			if err := p.append(t, l, 1, size, 7); err != nil {
				return err
			}
			if err := p.sleep(t, time.Millisecond); err != nil {
				return err
			}
			var err error
			switch i % 3 {
			case 0:
				err = p.awaitDurable(t) // the journal is durable, but the file is not
			case 1:
				err = l.large.sync(t)
			}
			if err != nil {
				return err
			}
		}
		return p.checkpoint(t)
	}},
	{"cut into large appends in the system's memory", Replicated, withBrokerEpoch(withLargeAppends(setUpSegments)), func(p *modelHarness, t *task.Task) error {
		l := p.log(1)
		for range 2 {
			if err := p.appendAsFollower(t, l, 1, 1800); err != nil {
				return err
			}
			if err := p.sleep(t, time.Millisecond); err != nil {
				return err
			}
		}
		if err := p.awaitDurable(t); err != nil {
			return err
		}
		p.truncate(l, l.End()-1)
		for range 2 {
			if err := p.appendAsFollower(t, l, 1, 1300); err != nil {
				return err
			}
			if err := p.sleep(t, 2*time.Millisecond); err != nil {
				return err
			}
		}
		return l.large.sync(t)
	}},
	{"large appends behind journalled ones", Fsync, withJournaledBatches(withLargeAppends(setUpTwoLogs)), func(p *modelHarness, t *task.Task) error {
		for _, size := range []int{1200, 1200, 5000} { // the last starts a new segment
			if err := p.append(t, p.log(1), 1, size, 7); err != nil {
				return err
			}
			if err := p.sleep(t, 300*time.Microsecond); err != nil {
				return err
			}
		}
		return p.checkpoint(t)
	}},
	{"cut into large appends", Fsync, withLargeAppends(setUpSegments), func(p *modelHarness, t *task.Task) error {
		l := p.log(1)
		for range 3 {
			if err := p.appendAsFollower(t, l, 1, 1800); err != nil {
				return err
			}
		}
		if err := p.sleep(t, 150*time.Microsecond); err != nil { // the batches are being written
			return err
		}
		p.truncate(l, l.End()-2)
		if err := p.appendAsFollower(t, l, 2, 1200); err != nil {
			return err
		}
		return p.checkpoints(t)
	}},
	{"cut below large appends", Fsync, withLargeAppends(setUpSegments), func(p *modelHarness, t *task.Task) error {
		l := p.log(1)
		if err := p.appendAsFollower(t, l, 1, 1100); err != nil {
			return err
		}
		if err := p.appendAsFollower(t, l, 1, 1100); err != nil {
			return err
		}
		if err := p.sleep(t, 2*time.Millisecond); err != nil { // the batches are in the file
			return err
		}
		p.truncate(l, l.End()-1)
		if err := p.appendAsFollower(t, l, 1, 1300); err != nil {
			return err
		}
		return p.checkpoint(t)
	}},
	{"a moved start and a reset among large appends", Fsync, withLargeAppends(setUpSegments), func(p *modelHarness, t *task.Task) error {
		l := p.log(1)
		if err := p.append(t, l, 1, 3000, 7); err != nil {
			return err
		}
		p.moveStart(l, l.DurableEnd()-1)
		if err := p.append(t, l, 1, 3000, 7); err != nil {
			return err
		}
		if err := p.sleep(t, 100*time.Microsecond); err != nil {
			return err
		}
		p.reset(l, l.End()+10)
		if err := p.appendAsFollower(t, l, 1, 2000); err != nil {
			return err
		}
		return p.checkpoint(t)
	}},
	{"a log dropped among large appends", Fsync, withLargeAppends(setUpSegments), func(p *modelHarness, t *task.Task) error {
		if err := p.append(t, p.log(1), 1, 3000, 7); err != nil {
			return err
		}
		p.drop(p.log(1))
		l := p.create([16]byte{9}, 0, "orders-0")
		for range 2 {
			if err := p.append(t, l, 1, 2500, 7); err != nil {
				return err
			}
		}
		return p.checkpoints(t)
	}},
	{"stop among large appends", Fsync, withLargeAppends(setUpSegments), func(p *modelHarness, t *task.Task) error {
		for range 2 {
			if err := p.append(t, p.log(1), 1, 3000, 7); err != nil {
				return err
			}
			if err := p.sleep(t, 250*time.Microsecond); err != nil {
				return err
			}
		}
		return p.directory.Close(t)
	}},
}

// unassignedSequence is the commit sequence of a change that has no journal entry yet.
const unassignedSequence = ^uint64(0)

// pendingAppend is a large append that the journal has not recorded yet.
type pendingAppend struct {
	log *Log
	end record.Offset
}

// isPending reports whether the append still has no journal entry.
func (a *pendingAppend) isPending() bool { return a.log.large.journaledEnd() < min(a.end, a.log.End()) }

// pendingAppendOf returns the pending append that the current state depends on, or nil.
func pendingAppendOf(d *Directory) *pendingAppend {
	if d == nil {
		return nil
	}
	for _, l := range d.Logs().All {
		if l.large.journaledEnd() < l.End() {
			return &pendingAppend{l, l.End()}
		}
	}
	return nil
}

// appendToNewSegment appends in a new segment. A crash may have torn the previous segment's last
// block, whose data must survive.
func appendToNewSegment(p *modelHarness, t *task.Task) error {
	if err := p.append(t, p.log(1), 1, 8500, -1); err != nil {
		return err
	}
	return p.checkpointAndVerify(t)
}

// truncateIntoBlock truncates the log inside a block that a crash may have torn.
func truncateIntoBlock(p *modelHarness, t *task.Task) error {
	l := p.log(1)
	p.truncate(l, l.End()-1)
	return p.checkpointAndVerify(t)
}

func (p *modelHarness) checkpointAndVerify(t *task.Task) error {
	if err := p.checkpoint(t); err != nil {
		return err
	}
	if err := p.verify(t); err != nil {
		return err
	}
	for _, l := range p.directory.Logs().All {
		if len(l.corrupt) > 0 {
			return fmt.Errorf("%s doubts %v", l.Name, l.corrupt)
		}
	}
	return nil
}

// setUpSharedBlock creates a log with several small batches in one block.
func setUpSharedBlock(p *modelHarness, t *task.Task) error {
	if err := setUpTwoLogs(p, t); err != nil {
		return err
	}
	for range 2 {
		if err := p.append(t, p.log(1), 1, 300, 7); err != nil {
			return err
		}
	}
	return p.awaitDurable(t)
}

// resolvePending assigns commit sequences to the states whose appends now have journal entries.
func (p *modelHarness) resolvePending() {
	for i := range p.history {
		m := &p.history[i]
		if a := m.awaits; a != nil && a.isPending() && a.log.DurableEnd() >= a.end {
			m.sequence = 0 // acknowledged without a journal entry
		} else if a != nil && !a.isPending() {
			m.sequence, m.awaits = p.directory.journal.LastSequence(), nil
		}
	}
}
