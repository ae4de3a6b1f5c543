package journal

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/kernel"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

var directoryID = [16]byte{0: 0xd1, 15: 0x01}

// smallOptions are options under which segments roll, chunks are dropped and the journal fills up soon.
var smallOptions = Options{
	Dir: "data", SegmentBytes: 64 << 10, BytesMax: 512 << 10, CommitBytesMax: 16 << 10, ArenaBytesMax: 96 << 10,
	ChunkBytes: 16 << 10, Synced: true,
}

// harness is one simulated machine, and a journal on it.
type harness struct {
	host    *simworld.Machine
	kernel  *kernel.Kernel   // of its world
	node    *kernel.Node     // of the host
	machine *simdisk.Machine // the host's disk
	loop    *task.Loop
	seed    uint64
	starts  uint64
	wrap    func(*harness, env.Disk) env.Disk // puts a fault injector before the disk

	options     Options
	recyclesAll bool // see story
	probe       env.Probe
	journal     *Journal
	replayed    *history
	recovered   Recovered
	failures    []error
}

func newHarness(seed uint64, s simdisk.Strictness, o Options) *harness {
	return newHarnessOn(simworld.New(env.NewRandom(seed, 11)).Add(simdisk.Plain(s)), seed, o)
}

// newHarnessOnDisk returns a rig of its own that goes on with a machine no process uses.
func newHarnessOnDisk(machine *simdisk.Machine, seed uint64, o Options) *harness {
	return newHarnessOn(simworld.New(env.NewRandom(seed, 11)).AddWith(machine), seed, o)
}

func newHarnessOn(host *simworld.Machine, seed uint64, o Options) *harness {
	return &harness{host: host, kernel: host.Kernel, node: host.Node, machine: host.Disk, seed: seed, options: o, probe: env.NoProbe{}}
}

// runTask runs a story to its end.
func (r *harness) runTask(fn func(t *task.Task)) {
	ended := false
	r.loop.Go("story", func(t *task.Task) {
		fn(t)
		ended = true
	})
	r.node.Poke()
	for limit := r.kernel.Now().Add(time.Minute); !ended; {
		if !r.kernel.Run(r.kernel.Now()+5000) && !ended || r.kernel.Now() > limit {
			panic("the story waits for nothing")
		}
	}
}

// step has f run within one step.
func (r *harness) step(f func()) { r.host.Do(f) }

// advance lets time go by.
func (r *harness) advance(d time.Duration) { r.kernel.Run(r.kernel.Now().Add(d)) }

// startProcess starts a process that has no journal open.
func (r *harness) startProcess() env.Env {
	r.starts++
	e := r.host.Start()
	r.loop = e.Loop
	e.Random, e.Probe = env.NewRandom(r.seed, r.starts), r.probe
	return e
}

// startOpen starts a process that opens the journal; run the kernel to let it.
func (r *harness) startOpen(opened func(error)) {
	e := r.startProcess()
	if r.wrap != nil {
		e.Disk = r.wrap(r, e.Disk)
	}
	r.journal, r.replayed, r.failures = nil, &history{recyclesAll: r.recyclesAll}, nil
	r.loop.Go("open", func(t *task.Task) {
		if _, err := e.Disk.MakeFolder("data").Wait(t); err != nil {
			opened(err)
			return
		}
		if _, err := e.Disk.SyncDir("").Wait(t); err != nil {
			opened(err)
			return
		}
		j, finding, err := Open(t, e, r.options, directoryID, r.replayed)
		if err == nil {
			r.journal, r.recovered = j, finding
			j.OnFailure(func(err error) { r.failures = append(r.failures, err) })
			r.loop.AtStepEnd(j.Flush)
		}
		opened(err)
	})
	r.node.Poke()
}

// open starts a process and waits until it has opened the journal.
func (r *harness) open() error {
	var result error
	done := false
	r.startOpen(func(err error) { result, done = err, true })
	for !done {
		if !r.kernel.Run(r.kernel.Now()+5000) && !done {
			panic("opening waits for nothing")
		}
	}
	return result
}

// mustOpen opens and panics if it does not.
func (r *harness) mustOpen() {
	if err := r.open(); err != nil {
		panic(err)
	}
}

// crash ends the process.
func (r *harness) crash(kind simdisk.Crash) {
	r.host.Crash(kind == simdisk.PowerLoss)
	r.journal = nil
}

// close stops cleanly.
func (r *harness) close() error {
	var err error
	r.runTask(func(t *task.Task) { err = r.journal.Close(t) })
	r.crash(simdisk.ProcessDeath)
	return err
}

// historyEntry is one entry that was issued.
type historyEntry struct {
	number    int64
	sequence  uint64 // of its commit; 0 once it was recovered
	at        Location
	payload   []byte
	synced    bool
	relocated bool // a start wrote it anew, at another place
}

func (i *historyEntry) String() string {
	return fmt.Sprintf("entry %d (%d bytes, commit %d)", i.number, len(i.payload), i.sequence)
}

// history is what a journal holds, in order. It is a Redo.
type history struct {
	items       []*historyEntry
	recyclesAll bool // what is in a checkpoint needs no segment any more
}

func (s *history) Entry(e Entry, _ Moment, at Location, payload []byte) error {
	if e.Kind == Relocated {
		s.Relocated(BatchRef{Base: e.Base}, at)
		return nil
	}
	s.items = append(s.items, &historyEntry{number: e.Base, at: at, payload: bytes.Clone(payload), synced: e.Kind == Vote})
	return nil
}

// CorruptEntry takes an append of a damaged commit for what it is: number −1 − its own if its payload is not whole.
func (s *history) CorruptEntry(e Entry, after Moment, at Location, payload []byte, _ string) error {
	if h, err := record.Check(payload); err != nil || int64(h.BaseOffset) != e.Base || h.LeaderEpoch != 1 {
		e.Base = -1 - e.Base
	}
	return s.Entry(e, after, at, payload)
}

// Unsynced returns the items with a payload from the place on.
func (s *history) Unsynced(from Location) (pieces []BatchRef) {
	for _, it := range s.items {
		if !it.at.Before(from) && len(it.payload) > 0 {
			pieces = append(pieces, BatchRef{Base: it.number, At: it.at, Bytes: uint32(len(it.payload))})
		}
	}
	return pieces
}

// Relocated moves an item.
func (s *history) Relocated(p BatchRef, at Location) {
	for _, it := range s.items {
		if it.number == p.Base {
			it.at, it.relocated = at, true
		}
	}
}

// Snapshot returns all items, and that none of them may be recycled.
func (s *history) Snapshot(_ Moment, position Location) ([][]byte, uint32) {
	be := binary.BigEndian
	p := be.AppendUint32(nil, uint32(len(s.items)))
	for _, it := range s.items {
		p = be.AppendUint64(p, uint64(it.number))
		p = be.AppendUint32(be.AppendUint32(p, it.at.Segment), it.at.Position)
		p = append(be.AppendUint32(p, uint32(len(it.payload))), it.payload...)
		p = append(p, map[bool]byte{true: 1}[it.synced]|map[bool]byte{true: 2}[it.relocated])
	}
	if s.recyclesAll {
		return [][]byte{p}, position.Segment
	}
	return [][]byte{p}, 1
}

// State takes the items of a snapshot.
func (s *history) State(p []byte) error {
	be := binary.BigEndian
	n := int(be.Uint32(p))
	for p = p[4:]; n > 0; n-- {
		size := int(be.Uint32(p[16:]))
		s.items = append(s.items, &historyEntry{
			number: int64(be.Uint64(p)), at: Location{be.Uint32(p[8:]), be.Uint32(p[12:])},
			payload: bytes.Clone(p[20 : 20+size]), synced: p[20+size]&1 != 0, relocated: p[20+size]&2 != 0,
		})
		p = p[21+size:]
	}
	return nil
}

// newBatch returns a whole record batch that no other number has.
func newBatch(number int64, size int) []byte {
	value := bytes.Repeat([]byte{byte(number)}, size)
	b := record.NewBuilder(nil, 0, 1)
	b.Append(number, nil, value)
	return b.Finish(record.Offset(number))
}

// append issues an entry: a batch, or with size < 0 a vote, which must be synced.
func (r *harness) append(s *history, size int) {
	number := int64(len(s.items))
	e, synced := Entry{Kind: Append, Flags: FlagRequired, Log: 1, Base: number, End: number + 1, Epoch: 1}, size < 0
	var payload []byte
	if synced {
		e = Entry{Kind: Vote, Flags: FlagRequired, Base: number, Body: []byte{1, 2, 3}}
	} else {
		payload = newBatch(number, size)
	}
	at, _ := r.journal.Append(e, payload, synced)
	s.items = append(s.items, &historyEntry{number: number, sequence: r.journal.LastSequence(), at: at, payload: payload, synced: synced})
}

// compare says how what was found differs from what is allowed: the first acked items for sure, then any more of those
// issued, in order.
func (s *history) compare(found *history, acked int) error {
	if len(found.items) < acked {
		return fmt.Errorf("%d entries recovered, %d were acknowledged: %v is lost", len(found.items), acked, s.items[len(found.items)])
	}
	if len(found.items) > len(s.items) {
		return fmt.Errorf("%d entries recovered, %d were issued", len(found.items), len(s.items))
	}
	for i, f := range found.items {
		issued := s.items[i]
		if f.number != issued.number || f.synced != issued.synced || !bytes.Equal(f.payload, issued.payload) {
			return fmt.Errorf("%v was recovered, %v was issued there", f, issued)
		}
		if len(f.payload) > 0 && !f.relocated && f.at != issued.at {
			return fmt.Errorf("%v was found at %v, it was written at %v", f, f.at, issued.at)
		}
	}
	return nil
}

// acked counts the items, from the first on, that a commit up to the sequence holds.
func (s *history) acked(sequence uint64) int {
	for i, it := range s.items {
		if it.sequence > sequence {
			return i
		}
	}
	return len(s.items)
}

// borders says whether a count of items ends where a commit ends.
func (s *history) isCommitBoundary(count int) bool {
	return count == 0 || count >= len(s.items) || s.items[count].sequence == 0 ||
		s.items[count-1].sequence != s.items[count].sequence
}
