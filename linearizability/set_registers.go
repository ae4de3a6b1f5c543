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

// valueInterval bounds the interval during which a register held one value.
type valueInterval struct {
	set         int32 // the Set operation, or -1 if there is none
	firstReturn int64 // the earliest return of an operation that set or read the value
	lastCall    int64 // the latest call of an operation that set or read the value, which was still there after it
	firstOp     int32 // the operation that establishes the earliest return
	lastOp      int32 // the operation that establishes the latest call
	read        bool
}

// setRegister is a candidate for a set-only register.
type setRegister struct {
	intervals    []valueInterval
	indexByValue map[string]int // index of each value's interval
	disqualified bool           // the register turned out not to be set-only
}

// checkSetRegisters checks the set-only registers.
func (c *checker) checkSetRegisters() {
	registers := setRegistersOf(c.h)
	for _, key := range slices.Sorted(maps.Keys(registers)) {
		c.open(key, -1)
		c.checkIntervals(registers[key].intervals)
	}
}

// checkIntervals checks a register's intervals, which are sorted by earliest return.
func (c *checker) checkIntervals(all []valueInterval) {
	long := 0 // the preceding interval with the latest call
	for i := range all {
		s, before := &all[i], &all[long]
		value := c.h.Operations[s.firstOp].Register.Value
		switch {
		case s.set < 0 && value != "":
			c.reporter.addFinding(RegisterLost, -1, []int32{s.firstOp}, "%q was read, but no client set it", value)
		case s.set >= 0 && s.firstReturn < c.h.Operations[s.set].Call:
			c.reporter.addFinding(RegisterLost, -1, []int32{s.set, s.firstOp}, "%q was read before it was set", value)
		case i > 0 && s.firstReturn < before.lastCall && before.firstReturn < s.lastCall:
			c.reporter.addFinding(RegisterLost, -1, []int32{before.firstOp, s.firstOp, before.lastOp, s.lastOp}, "%q was observed both before and after %q",
				c.h.Operations[before.firstOp].Register.Value, value)
		}
		if s.lastCall > before.lastCall {
			long = i
		}
	}
}

// setRegistersOf returns the set-only registers. A Set with an unknown outcome is dropped if its
// value was never read, since it can be assumed to have had no effect.
func setRegistersOf(h *History) map[string]*setRegister {
	registers := make(map[string]*setRegister)
	for at := range h.Operations {
		if o := &h.Operations[at]; o.Kind.OfRegister() {
			r := registers[o.Register.Key]
			if r == nil {
				r = &setRegister{indexByValue: make(map[string]int)}
				registers[o.Register.Key] = r
			}
			r.addWrite(int32(at), o)
		}
	}
	for at := range h.Operations {
		if o := &h.Operations[at]; o.Kind == Get && o.Outcome == OK {
			registers[o.Register.Key].addRead(int32(at), o)
		}
	}
	for key, r := range registers {
		if r.disqualified {
			delete(registers, key)
			continue
		}
		r.intervals = slices.DeleteFunc(r.intervals, func(s valueInterval) bool { return !s.read && h.Operations[s.set].Outcome == Unknown })
		slices.SortStableFunc(r.intervals, func(a, b valueInterval) int { return compare(a.firstReturn, b.firstReturn) })
	}
	return registers
}

// addWrite adds a write, and tracks whether the register is still set-only.
func (r *setRegister) addWrite(at int32, o *Operation) {
	_, again := r.indexByValue[o.Register.Value]
	r.disqualified = r.disqualified || o.Register.Metadata >= 0 || o.Kind != Get && (o.Kind != Set || o.Register.Value == "" || again)
	if o.Kind == Get || o.Outcome == Failed {
		return
	}
	had := o.Return
	if o.Outcome == Unknown {
		had = Never
	}
	r.indexByValue[o.Register.Value] = len(r.intervals)
	r.intervals = append(r.intervals, valueInterval{set: at, firstReturn: had, lastCall: o.Call, firstOp: at, lastOp: at})
}

// addRead adds a read. The register is initially empty.
func (r *setRegister) addRead(at int32, o *Operation) {
	place, known := r.indexByValue[o.Register.Value]
	if !known {
		place = len(r.intervals)
		r.indexByValue[o.Register.Value] = place
		r.intervals = append(r.intervals, valueInterval{set: -1, firstReturn: Never, lastCall: o.Call, firstOp: at, lastOp: at})
		if o.Register.Value == "" {
			r.intervals[place].firstReturn = math.MinInt64
		}
	}
	s := &r.intervals[place]
	s.read = true
	if o.Return < s.firstReturn {
		s.firstReturn, s.firstOp = o.Return, at
	}
	if o.Call > s.lastCall {
		s.lastCall, s.lastOp = o.Call, at
	}
}
