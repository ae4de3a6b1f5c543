package simdisk

import (
	"slices"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/task"
)

// Effect is what a rule does to the operations that it selects.
type Effect uint8

// The effects. A crash effect kills the process or the machine when the operation is due, and the
// operation never completes.
const (
	FailBefore  Effect = iota // fails with no effect
	FailPartly                // fails with a random partial effect; a sync may lose the data it covers
	FailAfter                 // fails after taking full effect
	FakeSync                  // Syncs only: succeeds without making anything durable
	Misdirect                 // reads, direct writes and syncs only: succeeds, but on the wrong block
	CrashBefore               // crashes before the operation has any effect
	CrashDuring               // crashes while the operation is in flight
	CrashAfter                // crashes after the operation took full effect
)

func (e Effect) String() string {
	return [...]string{
		"fails before", "fails partly", "fails after", "fakes the sync", "misdirects",
		"crashes before", "crashes during", "crashes after",
	}[e]
}

// Crashes reports whether the effect kills the process.
func (e Effect) Crashes() bool { return e >= CrashBefore }

func (e Effect) fails() bool { return e <= FailAfter }

// Rule describes a fault and the operations it applies to. Operations are matched at submission, in
// program order.
type Rule struct {
	Kinds Kinds        // operation kinds; 0 means all
	Files string       // file pattern, see Match
	Class string       // file class, see Class; "" means all
	First uint64       // first match to select, counted from 1; 0 means 1
	Times uint64       // maximum number of operations to select; 0 means no limit
	OneIn uint64       // select each match with probability 1/OneIn; 0 means always
	Until task.Instant // expiry time; 0 means never
	Large int          // minimum operation size in bytes

	Longer time.Duration // extra latency of a selected operation

	// Variant varies the random choices of a partly random effect.
	Variant uint64

	Effect Effect
	Error  error  // for Fail effects; nil means env.ErrIO
	Crash  Crash  // for Crash effects
	Onto   string // for Misdirect: pattern of the files with the wrong block; "" means the same file
	// Witnessed applies to Misdirect. If set, a misdirected direct write is repaired if the process
	// dies before a later direct write to the same file follows it. No journal could distinguish
	// such a write from one that was never issued (rule O3).
	Witnessed bool
	Fault     string // ID under which the fault is counted; "" derives it from the rule
}

// Injection is a rule that is installed on a machine.
type Injection struct {
	Rule
	// Met counts the operations that matched the rule, and Fired those on which it took effect. A
	// fake sync of clean data does not count as fired.
	Met, Fired uint64

	number   uint64 // sequence number among the machine's rules
	selected uint64
	ended    bool
	exempt   func(*operation) bool // matching operations to leave alone
}

// End removes the rule. Operations that it has already selected are still affected.
func (i *Injection) End() { i.ended = true }

// HasArmedFault reports whether an installed rule may still fail an operation or crash the process.
func (m *Machine) HasArmedFault() bool {
	return slices.ContainsFunc(m.rules, func(i *Injection) bool {
		isOver := i.ended || i.Until != 0 && m.kernel.Now() >= i.Until || i.Times > 0 && i.selected >= i.Times
		return !isOver && (i.Effect.fails() || i.Effect.Crashes())
	})
}

// Inject installs a rule for all processes of the machine. If several rules would select an
// operation, the oldest wins.
func (m *Machine) Inject(r Rule) *Injection {
	assert.That(r.Effect != FakeSync || r.Kinds.subsetOf(Syncs), "FakeSync applies only to syncs")
	assert.That(r.Effect != Misdirect || r.Kinds.subsetOf(misdirectableKinds), "Misdirect applies only to reads, direct writes and syncs")
	if r.Effect.fails() && r.Error == nil {
		r.Error = env.ErrIO
	}
	if r.Fault == "" {
		r.Fault = r.faultID()
	}
	m.injected++
	i := &Injection{Rule: r, number: m.injected}
	m.rules = append(m.rules, i)
	return i
}

const misdirectableKinds = 1<<OpReadAt | 1<<OpWriteSync | 1<<OpSync

// faultID returns the rule's ID in the fault matrix.
func (r *Rule) faultID() string {
	switch {
	case r.Effect.Crashes():
		return [...]string{"P1", "P2"}[r.Crash]
	case r.Effect == FakeSync:
		return "D4"
	case r.Effect == Misdirect:
		return "D10"
	case r.Error != env.ErrIO:
		return "D7"
	case r.Kinds.subsetOf(Syncs):
		return "D5"
	}
	return "D6"
}

// EndFaults removes all rules, ends any Fill, SlowDown or Hang, and stops recording sites.
// Existing corruption remains.
func (m *Machine) EndFaults() {
	m.siteCounts = nil
	for _, i := range m.rules {
		i.End()
	}
	m.rules = nil
	m.fullUntil, m.slowUntil, m.hungUntil = 0, 0, 0
}

// matchRule returns the rule that selects o, or nil.
func (m *Machine) matchRule(o *operation) (matched *Injection) {
	left := m.rules[:0]
	for _, i := range m.rules {
		if i.ended || i.Until > 0 && m.kernel.Now() >= i.Until {
			continue
		}
		left = append(left, i)
		if !i.matches(o) {
			continue
		}
		i.Met++
		if matched == nil && i.selects(m) && (i.exempt == nil || !i.exempt(o)) {
			i.selected++
			matched = i
		}
	}
	clear(m.rules[len(left):])
	m.rules = left
	return matched
}

func (i *Injection) matches(o *operation) bool {
	return i.Kinds.Has(o.kind) && o.bytes() >= i.Large && (i.Class == "" || i.Class == Class(o.name())) && Match(i.Files, o.name())
}

// selects reports whether the rule selects its most recent match.
func (i *Injection) selects(m *Machine) bool {
	if i.Met < i.First || i.Times > 0 && i.selected >= i.Times {
		return false
	}
	return i.OneIn <= 1 || m.kernel.Random.OneIn(i.OneIn, streamFault, m.id, i.number, i.Met)
}

// markFired records that a rule took effect.
func (m *Machine) markFired(i *Injection) {
	i.Fired++
	m.countFault(i.Fault)
}
