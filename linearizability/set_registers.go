package linearizability

import (
	"maps"
	"math"
	"slices"
)

// A set-only register is one that is only ever set, each time to a new value, and has no known
// metadata offsets. A group's committed offset for a partition is an example. A value then
// identifies the write that a read saw, so sorting suffices to check it (Gibbons and Korach,
// "Testing Shared Memories", 1997): the register holds each value for one interval, and the
// intervals must not interleave.

// stretch bounds the interval during which a register held one value.
type stretch struct {
	set   int32 // the Set operation, or -1 if there is none
	had   int64 // the earliest return of an operation that set or read the value
	still int64 // the latest call of such an operation; the value was still there after it
	early int32 // the operation that establishes the earliest return
	late  int32 // the operation that establishes the latest call
	read  bool
}

// plain is a candidate for a set-only register.
type plain struct {
	stretches []stretch
	places    map[string]int // index of each value's interval
	not       bool           // it turned out not to be set-only
}

// checkPlain checks the set-only registers.
func (c *checker) checkPlain() {
	registers := plainOf(c.h)
	for _, key := range slices.Sorted(maps.Keys(registers)) {
		c.open(key, -1)
		c.checkStretches(registers[key].stretches)
	}
}

// checkStretches checks a register's intervals, which are sorted by earliest return.
func (c *checker) checkStretches(all []stretch) {
	long := 0 // the preceding interval with the latest call
	for i := range all {
		s, before := &all[i], &all[long]
		value := c.h.Operations[s.early].Register.Value
		switch {
		case s.set < 0 && value != "":
			c.book.find(RegisterLost, -1, []int32{s.early}, "%q was read, and nobody had set that", value)
		case s.set >= 0 && s.had < c.h.Operations[s.set].Call:
			c.book.find(RegisterLost, -1, []int32{s.set, s.early}, "%q was read before it was set", value)
		case i > 0 && s.had < before.still && before.had < s.still:
			c.book.find(RegisterLost, -1, []int32{before.early, s.early, before.late, s.late}, "%q was there after %q, and before it",
				c.h.Operations[before.early].Register.Value, value)
		}
		if s.still > before.still {
			long = i
		}
	}
}

// plainOf returns the set-only registers. A Set with an unknown outcome is dropped if its value was
// never read, since it can be assumed to have had no effect.
func plainOf(h *History) map[string]*plain {
	registers := make(map[string]*plain)
	for at := range h.Operations {
		if o := &h.Operations[at]; o.Kind.OfRegister() {
			r := registers[o.Register.Key]
			if r == nil {
				r = &plain{places: make(map[string]int)}
				registers[o.Register.Key] = r
			}
			r.change(int32(at), o)
		}
	}
	for at := range h.Operations {
		if o := &h.Operations[at]; o.Kind == Get && o.Outcome == OK {
			registers[o.Register.Key].look(int32(at), o)
		}
	}
	for key, r := range registers {
		if r.not {
			delete(registers, key)
			continue
		}
		r.stretches = slices.DeleteFunc(r.stretches, func(s stretch) bool { return !s.read && h.Operations[s.set].Outcome == Unknown })
		slices.SortStableFunc(r.stretches, func(a, b stretch) int { return compare(a.had, b.had) })
	}
	return registers
}

// change adds a write, and tracks whether the register is still set-only.
func (r *plain) change(at int32, o *Operation) {
	_, again := r.places[o.Register.Value]
	r.not = r.not || o.Register.Metadata >= 0 || o.Kind != Get && (o.Kind != Set || o.Register.Value == "" || again)
	if o.Kind == Get || o.Outcome == Failed {
		return
	}
	had := o.Return
	if o.Outcome == Unknown {
		had = Never
	}
	r.places[o.Register.Value] = len(r.stretches)
	r.stretches = append(r.stretches, stretch{set: at, had: had, still: o.Call, early: at, late: at})
}

// look adds a read. The register is initially empty.
func (r *plain) look(at int32, o *Operation) {
	place, known := r.places[o.Register.Value]
	if !known {
		place = len(r.stretches)
		r.places[o.Register.Value] = place
		r.stretches = append(r.stretches, stretch{set: -1, had: Never, still: o.Call, early: at, late: at})
		if o.Register.Value == "" {
			r.stretches[place].had = math.MinInt64
		}
	}
	s := &r.stretches[place]
	s.read = true
	if o.Return < s.had {
		s.had, s.early = o.Return, at
	}
	if o.Call > s.still {
		s.still, s.late = o.Call, at
	}
}
