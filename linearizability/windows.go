package linearizability

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// Windows configures LinearizeWindows. A window is a run of consecutive batches of one partition.
type Windows struct {
	Size            int // batches per window; 0 means 64
	MaxPerPartition int // windows per partition, evenly spaced; 0 means all
	// Steps limits each Porcupine check to this many steps of its model, and Timeout to this much
	// time. If both are 0, the limit is about ten million steps.
	Steps   int
	Timeout time.Duration
}

const defaultSize = 64

// windowRecordsMax limits the polled records of one window, which the model holds one by one.
const windowRecordsMax = 1 << 22

func (o Windows) budget() budget { return budget{o.Steps, o.Timeout} }

// LinearizeWindows checks each partition with Porcupine, one window of batches at a time, together with
// the polls and end offset queries that touch the window. Batch offsets come from acknowledgements
// and polls, as in Check. The log before a window forms its initial state. Two extra operations
// stand for the batches before the window and for those after it.
//
// It reports NotLinearizable, or LinearizabilityUnknown if the budget runs out. Only Check verifies
// client positions.
func LinearizeWindows(h *History, o Windows) (*Report, error) {
	o.Size = cmp.Or(o.Size, defaultSize)
	c := &checker{reporter: reporter{h: h}, senders: make([]clientState, len(h.Clients))}
	starts, places := c.byPartition()
	for number := range h.Partitions {
		if err := c.locateBatches(number, places[starts[number]:starts[number+1]]); err != nil {
			return nil, err
		}
		c.report.Checked.Batches += len(c.order)
		all := (len(c.order) + o.Size - 1) / o.Size
		step := 1
		if o.MaxPerPartition > 0 {
			step = max(1, (all+o.MaxPerPartition-1)/o.MaxPerPartition)
		}
		w := newWindower(c)
		for n := 0; n < all; n += step {
			w.check(n*o.Size, min((n+1)*o.Size, len(c.order)), o.budget())
		}
	}
	return &c.report, nil
}

// locateBatches determines the offsets of a partition's batches.
func (c *checker) locateBatches(number int, places []int32) error {
	c.open(c.h.Partitions[number].Name, int32(number))
	c.reset(number, places)
	if err := c.observe(); err != nil {
		return err
	}
	c.sortInstances()
	return nil
}

// windower splits one partition's client history into windows of consecutive batches.
type windower struct {
	*checker
	ends    []int64          // [n]: the end offset of the first n batches
	calls   []int64          // [n]: the latest call among the first n batches
	returns []int64          // [n]: the earliest time at which batch n or a later one is known to be in the log
	polls   []span           // sorted by from; without those that earlier windows have reached
	reached []span           // the polls that earlier windows have reached, and that may touch later ones
	passed  int              // the number of batches that newest covers
	newest  map[uint32]Value // by client: 1 + the first value of its last batch before the window
}

// span is a poll or an end offset query, with the batches that it touches.
type span struct {
	from, to int // indexes of batches, in offset order
	op       int32
}

func newWindower(c *checker) *windower {
	n := len(c.order)
	w := &windower{checker: c, ends: make([]int64, n+1), calls: make([]int64, n+1), returns: make([]int64, n+1)}
	w.newest = make(map[uint32]Value)
	w.calls[0], w.returns[n] = math.MinInt64, Never
	for _, at := range c.opIndexes {
		w.addSpan(at, &c.h.Operations[at])
	}
	slices.SortStableFunc(w.polls, func(a, b span) int { return compare(a.from, b.from) })
	for i := range n {
		w.ends[i+1] = max(w.ends[i], c.sorted(i).end())
		w.calls[i+1] = max(w.calls[i], c.sorted(i).call)
	}
	for i := n - 1; i >= 0; i-- {
		w.returns[i] = min(w.returns[i+1], c.sorted(i).ret)
	}
	return w
}

// addSpan records which batches a poll or an end offset query touches.
func (w *windower) addSpan(at int32, o *Operation) {
	switch {
	case o.Outcome != OK:
	case o.Kind == Latest:
		from := w.below(o.Offset)
		w.polls = append(w.polls, span{from, from + 1, at})
		w.reaches(o.Offset, at)
	case o.Kind == Poll && len(o.Runs) > 0:
		lowest, highest := o.Runs[0].Offset, int64(0)
		for _, r := range o.Runs {
			lowest, highest = min(lowest, r.Offset), max(highest, r.Offset+int64(r.Count))
		}
		w.polls = append(w.polls, span{max(w.below(lowest+1)-1, 0), w.below(highest), at})
		w.reaches(highest, at)
	case o.Kind == Poll && o.Final:
		w.reaches(o.Offset, at)
	}
}

// window is the input of one Porcupine check: consecutive batches of a partition, and the
// operations that observed them.
type window struct {
	start      *logState
	operations []porcupine.Operation
	clients    map[uint32]int
	begin, end int64 // offsets
	records    int64 // of its polls; above windowRecordsMax, operations is incomplete
}

// check checks the batches [from, to), in offset order. Windows must be checked in ascending order.
func (w *windower) check(from, to int, limit budget) {
	cut := w.build(from, to)
	if cut.records > windowRecordsMax {
		w.addFinding(LinearizabilityUnknown, cut.begin, nil, "the polls of offsets %d to %d exceed Porcupine's limit of %d records",
			cut.begin, cut.end, windowRecordsMax)
		return
	}
	switch limit.check(logModel(cut.start), cut.operations) {
	case Illegal:
		w.addFinding(NotLinearizable, cut.begin, cut.sends(), "no order of operations explains offsets %d to %d", cut.begin, cut.end)
	case Undecided:
		w.addFinding(LinearizabilityUnknown, cut.begin, nil, "Porcupine could not decide offsets %d to %d", cut.begin, cut.end)
		return
	}
	w.report.Checked.PorcupineBatches += to - from
}

// proofMax limits how many sends of a window a finding names. The failure report shows the rest.
const proofMax = 8

func (w *window) sends() (ops []int32) {
	for i := range w.operations {
		if b, ok := w.operations[i].Input.(*batch); ok && b.send >= 0 && len(ops) < proofMax {
			ops = append(ops, b.send)
		}
	}
	return ops
}

func (w *windower) build(from, to int) *window {
	cut := &window{clients: make(map[uint32]int), begin: w.ends[from]}
	if from < to {
		cut.begin, cut.end = w.sorted(from).base, w.ends[to]
	}
	for i := from; i < to; i++ {
		w.addBatch(cut, from, i)
	}
	cut.start = emptyLog(len(cut.clients))
	cut.start.end = -1 // so that the head operation must come first
	for ; w.passed < from; w.passed++ {
		if at := w.sorted(w.passed); at.op >= 0 {
			w.newest[at.first.Client()] = max(w.newest[at.first.Client()], at.first+1)
		}
	}
	for client, local := range cut.clients {
		cut.start.newest[local] = w.newest[client]
	}
	head := &batch{send: -1, base: w.ends[from], epoch: NoEpoch, next: true, after: -1}
	cut.operations = append(cut.operations, porcupine.Operation{Input: head, Call: w.calls[from], Return: Never})
	if to < len(w.order) {
		tail := &batch{send: -1, base: w.sorted(to).base, count: 1, epoch: NoEpoch, class: Retrying, next: true, after: w.ends[to]}
		cut.operations = append(cut.operations, porcupine.Operation{Input: tail, Call: math.MinInt64, Return: w.returns[to]})
	}
	w.addObservations(cut, from, to)
	return cut
}

func (w *windower) addBatch(cut *window, from, n int) {
	i := w.sorted(n)
	if i.op < 0 || w.h.Operations[i.op].Outcome == Failed {
		return // an inexplicable batch is omitted, which makes its readers illegal
	}
	o := &w.h.Operations[i.op]
	local, ok := cut.clients[o.Client]
	if !ok {
		local = len(cut.clients)
		cut.clients[o.Client] = local
	}
	b := &batch{
		send: i.op, owner: local, first: i.first, count: i.count, base: i.base, epoch: i.epoch, class: w.h.Clients[o.Client].Class,
		next: true, after: w.ends[n],
	}
	cut.operations = append(cut.operations, porcupine.Operation{ClientId: int(o.Client), Input: b, Call: i.call, Return: i.ret})
}

// addObservations adds the polls and end offset queries that touch the window.
func (w *windower) addObservations(cut *window, from, to int) {
	seen := make(map[int64][]int) // indexes in operations of the polls, by last offset
	for len(w.polls) > 0 && w.polls[0].from < to {
		w.reached, w.polls = append(w.reached, w.polls[0]), w.polls[1:]
	}
	w.reached = slices.DeleteFunc(w.reached, func(s span) bool { return s.to <= from })
	for _, s := range w.reached {
		o := &w.h.Operations[s.op]
		if o.Kind == Latest {
			w.addLatest(cut, from, to, o)
		} else if total := cut.records + countBetween(o.Runs, w.ends[from], w.ends[to]); total > windowRecordsMax {
			cut.records = total
			return
		} else if records := between(o.Runs, w.ends[from], w.ends[to]); len(records) > 0 {
			w.addPoll(cut, seen, records, o)
		}
	}
}

// addPoll adds a poll, or merges it with an earlier one that returned the same suffix, keeping the
// earlier return and the longer result. A log is read many times, and each concurrent operation
// multiplies Porcupine's work.
func (w *windower) addPoll(cut *window, seen map[int64][]int, records []Run, o *Operation) {
	end := records[len(records)-1].Offset
	for _, at := range seen[end] {
		known := &cut.operations[at]
		l := known.Input.(*observation)
		if !agree(l.records, records) {
			continue
		}
		if len(records) > len(l.records) {
			cut.records += int64(len(records) - len(l.records))
			l.records, l.from = records, records[0].Offset
		}
		if o.Return < known.Return {
			known.Call, known.Return, known.ClientId = o.Call, o.Return, int(o.Client)
		}
		return
	}
	cut.records += int64(len(records))
	seen[end] = append(seen[end], len(cut.operations))
	l := &observation{kind: Poll, client: -1, from: records[0].Offset, epoch: NoEpoch, records: records}
	cut.operations = append(cut.operations, porcupine.Operation{ClientId: int(o.Client), Input: l, Call: o.Call, Return: o.Return})
}

// agree reports whether the shorter sequence of records is a suffix of the longer one.
func agree(a, b []Run) bool {
	n := min(len(a), len(b))
	a, b = a[len(a)-n:], b[len(b)-n:]
	for i := range a {
		if a[i].Offset != b[i].Offset || a[i].First != b[i].First {
			return false
		}
	}
	return true
}

func (w *windower) addLatest(cut *window, from, to int, o *Operation) {
	l := &observation{kind: Latest, client: -1, end: o.Offset, epoch: o.Epoch, final: o.Final}
	if w.ends[from] < o.Offset {
		l.batchesBefore = 1 // the head operation
	}
	for n := from; n < to; n++ {
		if i := w.sorted(n); i.base < o.Offset {
			l.batchesBefore++
		}
	}
	cut.operations = append(cut.operations, porcupine.Operation{ClientId: int(o.Client), Input: l, Call: o.Call, Return: o.Return})
}

// countBetween returns the number of records of the runs that lie in [from, to).
func countBetween(runs []Run, from, to int64) (count int64) {
	for _, r := range runs {
		count += max(0, min(int64(r.Count), to-r.Offset)-max(0, from-r.Offset))
	}
	return count
}

// between returns the single records of the runs that lie in [from, to).
func between(runs []Run, from, to int64) (records []Run) {
	for _, r := range runs {
		skip := max(0, from-r.Offset)
		for i := skip; i < min(int64(r.Count), to-r.Offset); i++ {
			one := Run{Offset: r.Offset + i, First: r.First, Count: 1, Epoch: r.Epoch}
			if r.First != Refused {
				one.First += Value(i)
			}
			records = append(records, one)
		}
	}
	return records
}
