package linearizability

import (
	"math"
	"slices"
	"sort"
)

// observe derives the offsets of each batch from acknowledgements and polls.
func (c *checker) observe() error {
	for _, at := range c.opIndexes {
		if o := &c.h.Operations[at]; o.Kind == Send {
			s := c.sender(o.Client)
			s.sends = append(s.sends, sent{first: o.First, count: o.Count, op: at})
		}
	}
	for _, client := range c.used {
		if err := c.sortSends(c.senders[client].sends); err != nil {
			return err
		}
	}
	for _, at := range c.opIndexes {
		switch o := &c.h.Operations[at]; {
		case o.Outcome != OK:
		case o.Kind == Send && !c.h.Clients[o.Client].Lossy:
			c.acknowledged(at, o)
		case o.Kind == Poll:
			for i := range o.Runs {
				c.polled(at, o, &o.Runs[i])
			}
		}
	}
	return nil
}

// sortSends sorts a client's sends by value, and returns an error if a value is sent twice.
func (c *checker) sortSends(sends []sent) error {
	byValue := func(a, b sent) int { return compare(a.first, b.first) }
	if !slices.IsSortedFunc(sends, byValue) {
		slices.SortStableFunc(sends, byValue)
	}
	for i := 1; i < len(sends); i++ {
		if before := &sends[i-1]; before.first+Value(before.count) > sends[i].first {
			return c.h.invalid(sends[i].op, "value %v is also sent by %s", sends[i].first, c.h.where(before.op))
		}
	}
	return nil
}

// findSend returns the send that holds the value. If there is none, it returns nil and the next higher
// value that was sent.
func (c *checker) findSend(v Value) (s *sent, next Value) {
	if uint64(v.Client()) >= uint64(len(c.senders)) {
		return nil, Refused
	}
	return c.senders[v.Client()].find(v)
}

func (s *clientState) find(v Value) (*sent, Value) {
	for range 2 { // usually the same batch as last time, or the next one
		if uint64(s.hint) >= uint64(len(s.sends)) {
			break
		}
		if s.sends[s.hint].holds(v) {
			return &s.sends[s.hint], 0
		}
		s.hint++
	}
	behind := sort.Search(len(s.sends), func(i int) bool { return s.sends[i].first > v })
	s.hint = int32(max(behind-1, 0))
	switch {
	case behind > 0 && s.sends[s.hint].holds(v):
		return &s.sends[s.hint], 0
	case behind < len(s.sends):
		return nil, s.sends[behind].first
	default:
		return nil, Refused
	}
}

// holds reports whether the send's batch contains the value.
func (s *sent) holds(v Value) bool { return v-s.first < Value(s.count) } // wraps around if v < first

func (c *checker) acknowledged(at int32, o *Operation) {
	s, _ := c.findSend(o.First)
	i := c.instanceAt(s, o.Offset)
	i.acked = true
	i.from, i.to = 0, i.count
	i.appendedBy(o.Return, at)
	i.epoch = max(i.epoch, o.Epoch)
}

// polled records a run of a poll, split at batch boundaries.
func (c *checker) polled(at int32, o *Operation, r *Run) {
	if r.First == Refused {
		return
	}
	for done := int32(0); done < r.Count; {
		v, offset := r.First+Value(done), r.Offset+int64(done)
		s, next := c.findSend(v)
		if s == nil {
			count := int32(min(Value(r.Count-done), next-v))
			c.addUnwritten(at, o, Run{Offset: offset, First: v, Count: count})
			done += count
			continue
		}
		from := int32(v - s.first)
		to := min(from+r.Count-done, s.count)
		done += to - from
		i := c.instanceAt(s, offset-int64(from))
		i.markObserved(from, to)
		i.appendedBy(o.Return, at)
		i.epoch = max(i.epoch, r.Epoch)
		i.readBy(at)
	}
}

// instanceAt returns the send's instance at the base offset, creating it if necessary.
func (c *checker) instanceAt(s *sent, base int64) *instance {
	n := int32(len(c.instances))
	if s.inst == 0 {
		s.inst = n + 1
	} else {
		last := &c.instances[s.inst-1]
		for last.base != base && last.next != 0 {
			last = &c.instances[last.next]
		}
		if last.base == base {
			return last
		}
		last.next = n
	}
	o := &c.h.Operations[s.op]
	c.instances = append(c.instances, instance{
		base: base, call: o.Call, ret: Never, first: o.First, op: s.op, count: o.Count, by: -1, epoch: NoEpoch, read: -1,
	})
	return &c.instances[n]
}

// addUnwritten records a run of records that no client sent.
func (c *checker) addUnwritten(at int32, o *Operation, r Run) {
	n, known := c.unwritten[r]
	if !known {
		n = int32(len(c.instances))
		c.instances = append(c.instances, instance{
			base: r.Offset, call: math.MinInt64, ret: Never, first: r.First, op: -1, count: r.Count, by: -1, to: r.Count, epoch: NoEpoch, read: -1,
		})
		if c.unwritten == nil {
			c.unwritten = make(map[Run]int32)
		}
		c.unwritten[r] = n
		c.reporter.addFinding(Unwritten, r.Offset, []int32{at}, "value %v was read at offset %d, but no client sent it to this partition", r.First, r.Offset)
	}
	c.instances[n].appendedBy(o.Return, at)
	c.instances[n].readBy(at)
}

// appendedBy records that operation by, which returned at ret, proves that the batch had been appended.
func (i *instance) appendedBy(ret int64, by int32) {
	if ret < i.ret {
		i.ret, i.by = ret, by
	}
}

// markObserved records that the batch's records [from, to) were observed.
func (i *instance) markObserved(from, to int32) {
	if i.to == 0 {
		i.from = from
	}
	i.from, i.to = min(i.from, from), max(i.to, to)
}

func (i *instance) readBy(at int32) {
	if i.read < 0 {
		i.read = at
	}
}

// offsetEntry is an entry in the index of instances by offset.
type offsetEntry struct {
	base int64
	inst int32
}

func (c *checker) sortInstances() {
	for n := range c.instances {
		c.order = append(c.order, offsetEntry{c.instances[n].base, int32(n)})
	}
	byBase := func(a, b offsetEntry) int { return compare(a.base, b.base) }
	if !slices.IsSortedFunc(c.order, byBase) {
		slices.SortStableFunc(c.order, byBase)
	}
}

// sorted returns the n-th instance by offset.
func (c *checker) sorted(n int) *instance { return &c.instances[c.order[n].inst] }

// below returns the number of instances that begin before the offset.
func (c *checker) below(offset int64) int {
	return sort.Search(len(c.order), func(n int) bool { return c.order[n].base >= offset })
}
