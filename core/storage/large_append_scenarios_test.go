package storage

import (
	"fmt"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
)

// largeLine is the size of appends that go to their file first in small worlds.
const largeLine = 1000

// Chance takes no rare path, but the one of large appends where they are on.
func (p *play) Chance(site env.Site) bool {
	return site == env.SiteFiledFirst && p.options.LargeBytes > 0
}

// large has the next life's large appends go to their file first.
func large(before func(p *play, t *task.Task) error) func(p *play, t *task.Task) error {
	return func(p *play, t *task.Task) error {
		if err := before(p, t); err != nil {
			return err
		}
		p.options.LargeBytes, p.options.CheckpointBytes = largeLine, 256<<10 // those checkpoints that the world asks for are enough
		p.directory.toFile = true
		return p.checkpoint(t)
	}
}

// registered has the broker have an epoch, so that the next start knows whether the machine has run on.
func registered(before func(p *play, t *task.Task) error) func(p *play, t *task.Task) error {
	return func(p *play, t *task.Task) error {
		if err := before(p, t); err != nil {
			return err
		}
		p.vote("one", 3)
		return p.settle(t)
	}
}

// journalled has the journal have something that files lack.
func journalled(before func(p *play, t *task.Task) error) func(p *play, t *task.Task) error {
	return func(p *play, t *task.Task) error {
		if err := before(p, t); err != nil {
			return err
		}
		for range 3 {
			if err := p.append(t, p.log(1), 1, 2800, 7); err != nil {
				return err
			}
		}
		return p.settle(t)
	}
}

// largeWorlds have large appends, of one log at a time: nothing orders what is pending of one log and what is journalled of another.
var largeWorlds = []world{
	{"large appends", Fsync, large(severalInABlock), func(p *play, t *task.Task) error {
		l := p.log(1)
		for _, size := range []int{3000, 1500, 200, 2500} {
			if err := p.append(t, l, 1, size, 7); err != nil {
				return err
			}
			if err := p.rest(t, 100*time.Microsecond); err != nil { // each comes while the one before is written
				return err
			}
		}
		return p.rest(t, 3*time.Millisecond)
	}},
	{"large appends, replicated", Replicated, large(twoLogs), func(p *play, t *task.Task) error {
		for _, size := range []int{3000, 1500} {
			if err := p.append(t, p.log(1), 1, size, 7); err != nil {
				return err
			}
			if err := p.rest(t, 500*time.Microsecond); err != nil {
				return err
			}
		}
		return p.checkpoint(t)
	}},
	{"large appends in the system's memory", Replicated, registered(large(severalInABlock)), func(p *play, t *task.Task) error {
		l := p.log(1)
		for i, size := range []int{3000, 1500, 200, 2500, 2800, 1200} { // the last but one begins a segment
			if err := p.append(t, l, 1, size, 7); err != nil {
				return err
			}
			if err := p.rest(t, time.Millisecond); err != nil {
				return err
			}
			var err error
			switch i % 3 {
			case 0:
				err = p.settle(t) // the journal is durable, and the file is not
			case 1:
				err = l.prove(t)
			}
			if err != nil {
				return err
			}
		}
		return p.checkpoint(t)
	}},
	{"cut into large appends in the system's memory", Replicated, registered(large(filled)), func(p *play, t *task.Task) error {
		l := p.log(1)
		for range 2 {
			if err := p.copied(t, l, 1, 1800); err != nil {
				return err
			}
			if err := p.rest(t, time.Millisecond); err != nil {
				return err
			}
		}
		if err := p.settle(t); err != nil {
			return err
		}
		p.cut(l, l.End()-1)
		for range 2 {
			if err := p.copied(t, l, 1, 1300); err != nil {
				return err
			}
			if err := p.rest(t, 2*time.Millisecond); err != nil {
				return err
			}
		}
		return l.prove(t)
	}},
	{"large appends behind journalled ones", Fsync, journalled(large(twoLogs)), func(p *play, t *task.Task) error {
		for _, size := range []int{1200, 1200, 5000} { // the last begins a segment
			if err := p.append(t, p.log(1), 1, size, 7); err != nil {
				return err
			}
			if err := p.rest(t, 300*time.Microsecond); err != nil {
				return err
			}
		}
		return p.checkpoint(t)
	}},
	{"cut into large appends", Fsync, large(filled), func(p *play, t *task.Task) error {
		l := p.log(1)
		for range 3 {
			if err := p.copied(t, l, 1, 1800); err != nil {
				return err
			}
		}
		if err := p.rest(t, 150*time.Microsecond); err != nil { // they are being written
			return err
		}
		p.cut(l, l.End()-2)
		if err := p.copied(t, l, 2, 1200); err != nil {
			return err
		}
		return p.checkpoints(t)
	}},
	{"cut below large appends", Fsync, large(filled), func(p *play, t *task.Task) error {
		l := p.log(1)
		if err := p.copied(t, l, 1, 1100); err != nil {
			return err
		}
		if err := p.copied(t, l, 1, 1100); err != nil {
			return err
		}
		if err := p.rest(t, 2*time.Millisecond); err != nil { // their file has them
			return err
		}
		p.cut(l, l.End()-1)
		if err := p.copied(t, l, 1, 1300); err != nil {
			return err
		}
		return p.checkpoint(t)
	}},
	{"a moved start and a reset among large appends", Fsync, large(filled), func(p *play, t *task.Task) error {
		l := p.log(1)
		if err := p.append(t, l, 1, 3000, 7); err != nil {
			return err
		}
		p.moveStart(l, l.StableEnd()-1)
		if err := p.append(t, l, 1, 3000, 7); err != nil {
			return err
		}
		if err := p.rest(t, 100*time.Microsecond); err != nil {
			return err
		}
		p.reset(l, l.End()+10)
		if err := p.copied(t, l, 1, 2000); err != nil {
			return err
		}
		return p.checkpoint(t)
	}},
	{"a log dropped among large appends", Fsync, large(filled), func(p *play, t *task.Task) error {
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
	{"stop among large appends", Fsync, large(filled), func(p *play, t *task.Task) error {
		for range 2 {
			if err := p.append(t, p.log(1), 1, 3000, 7); err != nil {
				return err
			}
			if err := p.rest(t, 250*time.Microsecond); err != nil {
				return err
			}
		}
		return p.directory.Close(t)
	}},
}

// notYet is the commit of what no entry has yet.
const notYet = ^uint64(0)

// awaited is an append that is pending.
type awaited struct {
	log *Log
	end record.Offset
}

// isPending says whether no entry has it yet.
func (a *awaited) isPending() bool { return a.log.entered() < min(a.end, a.log.End()) }

// awaitedOf returns what the present moment waits for, or nil.
func awaitedOf(d *Directory) *awaited {
	if d == nil {
		return nil
	}
	for _, l := range d.Logs().All {
		if l.entered() < l.End() {
			return &awaited{l, l.End()}
		}
	}
	return nil
}

// extend goes on in a new segment. A crash may have torn the last block of the one before, and what it held is to be there.
func extend(p *play, t *task.Task) error {
	if err := p.append(t, p.log(1), 1, 8500, -1); err != nil {
		return err
	}
	return p.lookAnew(t)
}

// cutIntoBlock cuts into that block.
func cutIntoBlock(p *play, t *task.Task) error {
	l := p.log(1)
	p.cut(l, l.End()-1)
	return p.lookAnew(t)
}

func (p *play) lookAnew(t *task.Task) error {
	if err := p.checkpoint(t); err != nil {
		return err
	}
	if err := p.look(t); err != nil {
		return err
	}
	for _, l := range p.directory.Logs().All {
		if len(l.doubts) > 0 {
			return fmt.Errorf("%s doubts %v", l.Name, l.doubts)
		}
	}
	return nil
}

// severalInABlock has a log with several small batches.
func severalInABlock(p *play, t *task.Task) error {
	if err := twoLogs(p, t); err != nil {
		return err
	}
	for range 2 {
		if err := p.append(t, p.log(1), 1, 300, 7); err != nil {
			return err
		}
	}
	return p.settle(t)
}

// resolve finds the commits of moments whose appends an entry has by now.
func (p *play) resolve() {
	for i := range p.moments {
		m := &p.moments[i]
		if a := m.awaits; a != nil && a.isPending() && a.log.StableEnd() >= a.end {
			m.sequence = 0 // it is promised, and no entry has it
		} else if a != nil && !a.isPending() {
			m.sequence, m.awaits = p.directory.journal.LastSequence(), nil
		}
	}
}
