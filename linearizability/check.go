package linearizability

import "math"

// Check checks a history, using offsets as witnesses of the order of appends. It returns an error
// only if the history is malformed.
func Check(h *History) (*Report, error) {
	c := &checker{reporter: reporter{h: h}, senders: make([]clientState, len(h.Clients))}
	starts, places := c.byPartition()
	for number := range h.Partitions {
		if err := c.checkPartition(number, places[starts[number]:starts[number+1]]); err != nil {
			return nil, err
		}
	}
	if err := c.checkRegisters(); err != nil {
		return nil, err
	}
	c.checkTransactions()
	c.checkShares()
	c.checkSetRegisters()
	if err := c.checkReplication(); err != nil {
		return nil, err
	}
	return &c.report, nil
}

// checker checks one partition at a time.
type checker struct {
	reporter
	partition      *Partition
	opIndexes      []int32 // indexes of the partition's operations
	senders        []clientState
	used           []uint32 // the clients that are active in the partition
	instances      []instance
	order          []offsetEntry    // instances, sorted by offset
	observedEnds   []observedOffset // observed end offsets
	observedStarts []observedOffset // observed start offsets
	skips          []skip           // those that passed over records
	bound          []int32          // scratch space for bounds
	unwritten      map[Run]int32    // instances of records that no client sent, by offset and value
}

// byPartition groups the operation indexes by partition. Those of partition n are
// places[starts[n]:starts[n+1]].
func (c *checker) byPartition() (starts, places []int32) {
	starts = make([]int32, len(c.h.Partitions)+1)
	total := int32(0)
	for i := range c.h.Operations {
		if o := &c.h.Operations[i]; !o.Kind.OfRegister() {
			starts[o.Partition]++
			total++
		}
	}
	places = make([]int32, total)
	for number := len(c.h.Partitions); number >= 0; number-- {
		total -= starts[number]
		starts[number] = total
	}
	next := append([]int32(nil), starts...)
	for i := range c.h.Operations {
		if o := &c.h.Operations[i]; !o.Kind.OfRegister() {
			places[next[o.Partition]] = int32(i)
			next[o.Partition]++
		}
	}
	return starts, places
}

func (c *checker) checkPartition(number int, places []int32) error {
	c.open(c.h.Partitions[number].Name, int32(number))
	c.reset(number, places)
	if err := c.observe(); err != nil {
		return err
	}
	c.sortInstances()
	c.report.Checked.Batches += len(c.order)
	c.checkCopies()
	c.checkOffsets()
	if err := c.checkPolls(); err != nil {
		return err
	}
	c.checkStarts()
	c.checkTimes()
	return nil
}

// reset resets the checker for a partition.
func (c *checker) reset(number int, places []int32) {
	for _, client := range c.used {
		c.senders[client] = clientState{sends: c.senders[client].sends[:0]}
	}
	c.partition, c.opIndexes, c.used = &c.h.Partitions[number], places, c.used[:0]
	c.instances, c.order = c.instances[:0], c.order[:0]
	c.observedEnds, c.observedStarts = c.observedEnds[:0], c.observedStarts[:0]
	c.unwritten = nil
}

// clientState is a client's state in the current partition: its sends and its read position.
type clientState struct {
	inUse       bool
	hasPosition bool   // position is known
	sends       []sent // sorted by first value
	hint        int32  // index in sends of the last lookup
	last        int32  // 1 + the index in checker.order of its newest batch so far
	lastPoll    int64  // return time of its last poll
	position    int64  // the next offset to read
}

// sent is the batch of one send operation.
type sent struct {
	first Value
	count int32
	op    int32
	inst  int32 // 1 + the index of its first instance, or 0
}

// instance is one occurrence of a batch at an offset, as far as clients observed it.
type instance struct {
	base  int64
	call  int64 // the batch cannot have been appended before this time
	ret   int64 // the batch had been appended by this time
	first Value
	op    int32 // the send, or -1 for a record that no client sent
	count int32
	by    int32 // the operation that establishes ret, or -1
	next  int32 // the next instance of the same send, or 0 (instance 0 is never a successor)
	from  int32 // the records [from, to) of the batch were observed
	to    int32
	epoch int32
	acked bool
	read  int32 // a poll that returned part of it, or -1
}

func (i *instance) end() int64 { return i.base + int64(i.count) }

// sender returns the client's state in the current partition.
func (c *checker) sender(client uint32) *clientState {
	s := &c.senders[client]
	if !s.inUse {
		s.inUse, s.lastPoll = true, math.MinInt64
		c.used = append(c.used, client)
	}
	return s
}
