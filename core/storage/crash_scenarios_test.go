package storage

import (
	"time"

	"barnabas/core/record"
	"barnabas/core/task"
)

// A crashScenario is a script short enough to try every possible crash of it. Its setup runs
// without crashes.
type crashScenario struct {
	name       string
	durability Durability
	before     func(p *modelHarness, t *task.Task) error // setup; nil starts without a directory
	script     func(p *modelHarness, t *task.Task) error // runs in a new process
}

var crashScenarios = []crashScenario{
	{"birth", Fsync, nil, func(p *modelHarness, t *task.Task) error {
		l := p.create(topic, 0, "orders-0")
		if err := p.append(t, l, 2, 100, 7); err != nil {
			return err
		}
		p.vote("one", 3)
		return p.directory.Close(t)
	}},
	{"fill and checkpoint", Fsync, setUpTwoLogs, func(p *modelHarness, t *task.Task) error {
		for _, l := range p.directory.Logs().All {
			if err := p.append(t, l, 1, 2000, 7); err != nil {
				return err
			}
		}
		if err := p.checkpoint(t); err != nil {
			return err
		}
		if err := p.append(t, p.log(1), 1, 3000, 7); err != nil {
			return err
		}
		return p.checkpoint(t)
	}},
	{"roll and seal", Fsync, setUpTwoLogs, func(p *modelHarness, t *task.Task) error {
		for range 4 {
			if err := p.append(t, p.log(1), 1, 4000, -1); err != nil {
				return err
			}
			if err := p.sleep(t, 100*time.Microsecond); err != nil {
				return err
			}
		}
		return p.checkpoint(t)
	}},
	{"truncate and refill", Fsync, setUpSegments, func(p *modelHarness, t *task.Task) error {
		l := p.log(1)
		p.truncate(l, l.End()-3)
		for range 2 {
			if err := p.appendAsFollower(t, l, 2, 1500); err != nil {
				return err
			}
		}
		if err := p.checkpoints(t); err != nil {
			return err
		}
		p.truncate(l, l.End()-1)
		return p.sleep(t, time.Millisecond)
	}},
	{"retention", Fsync, setUpSegments, func(p *modelHarness, t *task.Task) error {
		p.expire(p.log(1))
		if err := p.append(t, p.log(1), 1, 2000, 7); err != nil {
			return err
		}
		if err := p.sleep(t, 3*time.Millisecond); err != nil {
			return err
		}
		return p.checkpoints(t)
	}},
	{"drop and make again", Fsync, setUpSegments, func(p *modelHarness, t *task.Task) error {
		p.drop(p.log(1))
		l := p.create([16]byte{9}, 0, "orders-0")
		if err := p.append(t, l, 3, 500, 7); err != nil {
			return err
		}
		if err := p.sleep(t, 2*time.Millisecond); err != nil {
			return err
		}
		return p.checkpoints(t)
	}},
	{"reset", Fsync, setUpSegments, func(p *modelHarness, t *task.Task) error {
		l := p.log(1)
		p.reset(l, l.End()+10)
		if err := p.appendAsFollower(t, l, 2, 1500); err != nil {
			return err
		}
		return p.checkpoints(t)
	}},
	{"recycle", Fsync, setUpFullJournalSegment, func(p *modelHarness, t *task.Task) error {
		for i := range 3 {
			if err := p.append(t, p.log(1+LogNumber(i%2)), 1, 7000, 7); err != nil {
				return err
			}
			if err := p.checkpoint(t); err != nil {
				return err
			}
		}
		return nil
	}},
	{"stop", Fsync, setUpSegments, func(p *modelHarness, t *task.Task) error {
		if err := p.append(t, p.log(1), 3, 2000, 7); err != nil {
			return err
		}
		return p.directory.Close(t)
	}},
	{"replicated", Replicated, setUpTwoLogs, func(p *modelHarness, t *task.Task) error {
		for i := range 4 {
			if err := p.append(t, p.log(1+LogNumber(i%2)), 1, 2000, 7); err != nil {
				return err
			}
			if err := p.sleep(t, 30*time.Microsecond); err != nil {
				return err
			}
		}
		p.vote("two", 4)
		if err := p.append(t, p.log(1), 1, 2000, 7); err != nil {
			return err
		}
		return p.checkpoint(t)
	}},
	{"replicated, truncate and refill", Replicated, setUpSegments, func(p *modelHarness, t *task.Task) error {
		l := p.log(1)
		p.truncate(l, l.End()-3)
		if err := p.appendAsFollower(t, l, 2, 1500); err != nil {
			return err
		}
		return p.checkpoints(t)
	}},
}

// checkpoints writes several checkpoints, because a truncated range is rewritten only after the
// second or third.
func (p *modelHarness) checkpoints(t *task.Task) error {
	for range 4 {
		if err := p.checkpoint(t); err != nil {
			return err
		}
	}
	return nil
}

func (p *modelHarness) log(number LogNumber) *Log { return p.directory.Logs().At(number) }

// setUpTwoLogs creates two small logs that exist only in the journal.
func setUpTwoLogs(p *modelHarness, t *task.Task) error {
	for i := range int32(2) {
		l := p.create(topic, i, [...]string{"orders-0", "orders-1"}[i])
		if err := p.append(t, l, 2, 700, 7); err != nil {
			return err
		}
	}
	return p.awaitDurable(t)
}

// setUpSegments creates logs with segment files, and with their latest batches only in the journal.
func setUpSegments(p *modelHarness, t *task.Task) error {
	if err := setUpTwoLogs(p, t); err != nil {
		return err
	}
	for i := range 5 {
		if err := p.append(t, p.log(1), 2, 2000, int64(i%2)); err != nil {
			return err
		}
	}
	if err := p.checkpoint(t); err != nil {
		return err
	}
	p.log(1).AdvanceHighWatermark(record.Offset(6))
	if err := p.append(t, p.log(1), 2, 300, 7); err != nil {
		return err
	}
	return p.awaitDurable(t)
}

// setUpFullJournalSegment almost fills the current journal segment.
func setUpFullJournalSegment(p *modelHarness, t *task.Task) error {
	if err := setUpTwoLogs(p, t); err != nil {
		return err
	}
	for p.directory.journal.Position().Position < uint32(p.options.Journal.SegmentBytes)-14000 {
		if err := p.append(t, p.log(1), 1, 3500, 7); err != nil {
			return err
		}
		if err := p.sleep(t, 400*time.Microsecond); err != nil {
			return err
		}
	}
	return p.awaitDurable(t)
}
