package storage

import (
	"fmt"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
)

// largeAppendThreshold is the size of appends that go to their file first in small worlds.
const largeAppendThreshold = 1000

// Chance takes no rare path, but the one of large appends where they are on.
func (p *modelHarness) Chance(site env.BuggifyPoint) bool {
	return site == env.BuggifyDirectWrite && p.options.LargeAppendBytes > 0
}

// withLargeAppends has the next life's large appends go to their file first.
func withLargeAppends(before func(p *modelHarness, t *task.Task) error) func(p *modelHarness, t *task.Task) error {
	return func(p *modelHarness, t *task.Task) error {
		if err := before(p, t); err != nil {
			return err
		}
		p.options.LargeAppendBytes, p.options.CheckpointBytes = largeAppendThreshold, 256<<10 // those checkpoints that the world asks for are enough
		p.directory.large.formatRequested = true
		return p.checkpoint(t)
	}
}

// withBrokerEpoch has the broker have an epoch, so that the next start knows whether the machine has run on.
func withBrokerEpoch(before func(p *modelHarness, t *task.Task) error) func(p *modelHarness, t *task.Task) error {
	return func(p *modelHarness, t *task.Task) error {
		if err := before(p, t); err != nil {
			return err
		}
		p.vote("one", 3)
		return p.awaitDurable(t)
	}
}

// withJournaledBatches has the journal have something that files lack.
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

// largeAppendScenarios have large appends, of one log at a time: nothing orders what is pending of one log and what is journalled of another.
var largeAppendScenarios = []crashScenario{
	{"large appends", Fsync, withLargeAppends(setUpSharedBlock), func(p *modelHarness, t *task.Task) error {
		l := p.log(1)
		for _, size := range []int{3000, 1500, 200, 2500} {
			if err := p.append(t, l, 1, size, 7); err != nil {
				return err
			}
			if err := p.sleep(t, 100*time.Microsecond); err != nil { // each comes while the one before is written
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
		for i, size := range []int{3000, 1500, 200, 2500, 2800, 1200} { // the last but one begins a segment
			if err := p.append(t, l, 1, size, 7); err != nil {
				return err
			}
			if err := p.sleep(t, time.Millisecond); err != nil {
				return err
			}
			var err error
			switch i % 3 {
			case 0:
				err = p.awaitDurable(t) // the journal is durable, and the file is not
			case 1:
				err = l.syncLargeAppends(t)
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
		return l.syncLargeAppends(t)
	}},
	{"large appends behind journalled ones", Fsync, withJournaledBatches(withLargeAppends(setUpTwoLogs)), func(p *modelHarness, t *task.Task) error {
		for _, size := range []int{1200, 1200, 5000} { // the last begins a segment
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
		if err := p.sleep(t, 150*time.Microsecond); err != nil { // they are being written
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
		if err := p.sleep(t, 2*time.Millisecond); err != nil { // their file has them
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

// unassignedSequence is the commit of what no entry has yet.
const unassignedSequence = ^uint64(0)

// pendingAppend is an append that is pending.
type pendingAppend struct {
	log *Log
	end record.Offset
}

// isPending says whether no entry has it yet.
func (a *pendingAppend) isPending() bool { return a.log.journaledEnd() < min(a.end, a.log.End()) }

// pendingAppendOf returns what the present moment waits for, or nil.
func pendingAppendOf(d *Directory) *pendingAppend {
	if d == nil {
		return nil
	}
	for _, l := range d.Logs().All {
		if l.journaledEnd() < l.End() {
			return &pendingAppend{l, l.End()}
		}
	}
	return nil
}

// appendToNewSegment goes on in a new segment. A crash may have torn the last block of the one before, and what it held is to be there.
func appendToNewSegment(p *modelHarness, t *task.Task) error {
	if err := p.append(t, p.log(1), 1, 8500, -1); err != nil {
		return err
	}
	return p.checkpointAndVerify(t)
}

// truncateIntoBlock cuts into that block.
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

// setUpSharedBlock has a log with several small batches.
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

// resolvePending finds the commits of moments whose appends an entry has by now.
func (p *modelHarness) resolvePending() {
	for i := range p.history {
		m := &p.history[i]
		if a := m.awaits; a != nil && a.isPending() && a.log.DurableEnd() >= a.end {
			m.sequence = 0 // it is promised, and no entry has it
		} else if a != nil && !a.isPending() {
			m.sequence, m.awaits = p.directory.journal.LastSequence(), nil
		}
	}
}
