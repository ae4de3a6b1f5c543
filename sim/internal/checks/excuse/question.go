package excuse

import (
	"maps"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/task"
)

// Count is how often a check ran, and with what effect.
type Count struct {
	Evaluated uint64 // cases examined
	Enforced  uint64 // cases in which a finding would have been a violation
	Excused   map[string]uint64
}

// Excuses reports whether a cause explains what a check found at the brokers, in the period from
// since until now. code is the error in question, or ErrNone. It counts the excuse.
func (t *Table) Excuses(check Check, code protocol.Error, since task.Instant, brokers ...int32) bool {
	cause, _ := t.find(check, code, since, brokers)
	if cause != 0 {
		t.CountExcuse(check.String(), cause)
	}
	return cause != 0
}

// Examine counts a case of the check, whether or not anything is wrong with it. applies is false if
// the check cannot fail in this case, even without an excuse.
func (t *Table) Examine(check Check, applies bool, since task.Instant, brokers ...int32) {
	if applies {
		cause, _ := t.find(check, protocol.ErrNone, since, brokers)
		applies = cause == 0
	}
	t.Count(check.String(), applies)
}

// ExcusedUntil returns the latest cause that excuses the check at the brokers, and when it ends. It
// returns zeros if there has never been one.
func (t *Table) ExcusedUntil(check Check, brokers ...int32) (Cause, task.Instant) {
	return t.find(check, protocol.ErrNone, 0, brokers)
}

// find returns the matching cause that ends last, and that time plus its grace period.
func (t *Table) find(check Check, code protocol.Error, since task.Instant, brokers []int32) (cause Cause, until task.Instant) {
	for _, r := range definitions[check].rules {
		if r.only != protocol.ErrNone && r.only != code {
			continue
		}
		if r.needs != 0 {
			found, _ := t.Find(r.needs, since, func(at Place) bool { return r.scope.contains(at, brokers) })
			if found == 0 {
				continue
			}
		}
		for i := range t.spans {
			s := &t.spans[i]
			if end := s.until.Add(r.grace); s.cause&r.causes != 0 && end >= since && end > until && r.scope.contains(s.Place, brokers) {
				cause, until = s.cause, end
			}
		}
	}
	return cause, until
}

func (s scope) contains(at Place, brokers []int32) bool {
	return s == anyBroker || slices.Contains(brokers, at.Broker) || slices.Contains(brokers, at.Peer)
}

// Count counts a case of the named check. enforced is false if the check could not have failed, for
// example because a fault has lowered the guarantee.
func (t *Table) Count(name string, enforced bool) {
	c := t.countOf(name)
	c.Evaluated++
	if enforced {
		c.Enforced++
	}
}

// CountExcuse counts a finding of the named check that the cause explains.
func (t *Table) CountExcuse(name string, cause Cause) { t.countOf(name).Excused[cause.String()]++ }

func (t *Table) countOf(name string) *Count {
	c := t.counts[name]
	if c == nil {
		c = &Count{Excused: make(map[string]uint64)}
		t.counts[name] = c
	}
	return c
}

// Counts yields the counts of the checks, by name.
func (t *Table) Counts(yield func(string, *Count) bool) {
	for _, name := range slices.Sorted(maps.Keys(t.counts)) {
		if !yield(name, t.counts[name]) {
			return
		}
	}
}
