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

// smallOptions make segments roll, chunks get evicted and the journal fill up quickly.
var smallOptions = Options{
	Dir: "data", SegmentBytes: 64 << 10, BytesMax: 512 << 10, CommitBytesMax: 16 << 10, ArenaBytesMax: 96 << 10,
	ChunkBytes: 16 << 10, Synced: true,
}

// harness is one simulated machine with a journal.
type harness struct {
	host    *simworld.Machine
	kernel  *kernel.Kernel   // the simulation kernel
	node    *kernel.Node     // the simulated host
	machine *simdisk.Machine // the host's disk
	loop    *task.Loop
	seed    uint64
	starts  uint64
	wrap    func(*harness, env.Disk) env.Disk // wraps the disk in a fault injector

	options     Options
	recyclesAll bool // checkpointed entries need no journal segments
	probe       env.Probe
	journal     *Journal
	replayed    *history
	recovered   Recovered
	failures    []error
}

func newHarness(seed uint64, s simdisk.Strictness, o Options) *harness {
	return newHarnessOn(simworld.New(env.NewRandom(seed, 11)).Add(simdisk.Plain(s)), seed, o)
}

// newHarnessOnDisk returns an independent harness on a machine that no process is using.
func newHarnessOnDisk(machine *simdisk.Machine, seed uint64, o Options) *harness {
	return newHarnessOn(simworld.New(env.NewRandom(seed, 11)).AddWith(machine), seed, o)
}

func newHarnessOn(host *simworld.Machine, seed uint64, o Options) *harness {
	return &harness{host: host, kernel: host.Kernel, node: host.Node, machine: host.Disk, seed: seed, options: o, probe: env.NoProbe{}}
}

// runTask runs a task to completion.
func (r *harness) runTask(fn func(t *task.Task)) {
	ended := false
	r.loop.Go("story", func(t *task.Task) {
		fn(t)
		ended = true
	})
	r.node.Poke()
	for limit := r.kernel.Now().Add(time.Minute); !ended; {
		if !r.kernel.Run(r.kernel.Now()+5000) && !ended || r.kernel.Now() > limit {
			panic("the task is deadlocked")
		}
	}
}

// step runs f within one event loop step.
func (r *harness) step(f func()) { r.host.Do(f) }

// advance advances virtual time.
func (r *harness) advance(d time.Duration) { r.kernel.Run(r.kernel.Now().Add(d)) }

// startProcess starts a process without opening the journal.
func (r *harness) startProcess() env.Env {
	r.starts++
	e := r.host.Start()
	r.loop = e.Loop
	e.Random, e.Probe = env.NewRandom(r.seed, r.starts), r.probe
	return e
}

// startOpen starts a process that opens the journal once the kernel runs.
func (r *harness) startOpen(opened func(error)) {
	e := r.startProcess()
	if r.wrap != nil {
		e.Disk = r.wrap(r, e.Disk)
	}
	r.journal, r.replayed, r.failures = nil, &history{recyclesAll: r.recyclesAll}, nil
	r.loop.Go("open", func(t *task.Task) {
		if _, err := e.Disk.MkdirAll("data").Wait(t); err != nil {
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
	for start := r.kernel.Now(); !done; {
		if !r.kernel.Run(r.kernel.Now()+5000) && !done {
			panic("Open is deadlocked")
		}
		if r.kernel.Now().Sub(start) > time.Minute {
			panic("Open did not return within a simulated minute")
		}
	}
	return result
}

// mustOpen opens the journal and panics on an error.
func (r *harness) mustOpen() {
	if err := r.open(); err != nil {
		panic(err)
	}
}

// crash kills the process.
func (r *harness) crash(kind simdisk.Crash) {
	r.host.Crash(kind == simdisk.PowerLoss)
	r.journal = nil
}

// close shuts down cleanly.
func (r *harness) close() error {
	var err error
	r.runTask(func(t *task.Task) { err = r.journal.Close(t) })
	r.crash(simdisk.ProcessDeath)
	return err
}

// historyEntry is one appended entry.
type historyEntry struct {
	number    int64
	sequence  uint64 // sequence of its commit, or 0 once recovered
	at        Location
	payload   []byte
	synced    bool
	relocated bool // recovery rewrote it at another location
}

func (i *historyEntry) String() string {
	return fmt.Sprintf("entry %d (%d bytes, commit %d)", i.number, len(i.payload), i.sequence)
}

// history is the ordered contents of a journal. It implements Replayer.
type history struct {
	items       []*historyEntry
	recyclesAll bool // checkpointed entries need no segments
}

func (s *history) Entry(e Entry, _ Moment, at Location, payload []byte) error {
	if e.Kind == Relocated {
		s.Relocated(BatchRef{Base: e.Base}, at)
		return nil
	}
	s.items = append(s.items, &historyEntry{number: e.Base, at: at, payload: bytes.Clone(payload), synced: e.Kind == Vote})
	return nil
}

// CorruptEntry records an append from a corrupt commit. If its payload is invalid, its number n is
// recorded as −1 − n.
func (s *history) CorruptEntry(e Entry, after Moment, at Location, payload []byte, _ string) error {
	if h, err := record.Check(payload); err != nil || int64(h.BaseOffset) != e.Base || h.LeaderEpoch != 1 {
		e.Base = -1 - e.Base
	}
	return s.Entry(e, after, at, payload)
}

// Unsynced returns the entries with a payload at or after the location.
func (s *history) Unsynced(from Location) (pieces []BatchRef) {
	for _, it := range s.items {
		if !it.at.Before(from) && len(it.payload) > 0 {
			pieces = append(pieces, BatchRef{Base: it.number, At: it.at, Bytes: uint32(len(it.payload))})
		}
	}
	return pieces
}

func (*history) VerifyEnd([16]byte, uint64) error { return nil }

func (*history) Salvage(*task.Task, *Journal, []DroppedEntry) error { return nil }

// Relocated updates an entry's location.
func (s *history) Relocated(p BatchRef, at Location) {
	for _, it := range s.items {
		if it.number == p.Base {
			it.at, it.relocated = at, true
		}
	}
}

// Snapshot encodes all entries and retains their segments.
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

// State loads the entries of a snapshot.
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

// newBatch returns a valid record batch that is unique to the number.
func newBatch(number int64, size int) []byte {
	value := bytes.Repeat([]byte{byte(number)}, size)
	b := record.NewBuilder(nil, 0, 1)
	b.Append(number, nil, value)
	return b.Finish(record.Offset(number))
}

// append appends a batch or, if size < 0, a vote, which must be synced.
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

// compare checks the recovered entries: they must be a prefix of the appended ones and include all
// acknowledged ones.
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

// acked counts the leading entries that are in commits up to the sequence.
func (s *history) acked(sequence uint64) int {
	for i, it := range s.items {
		if it.sequence > sequence {
			return i
		}
	}
	return len(s.items)
}

// isCommitBoundary reports whether the first count entries end at a commit boundary.
func (s *history) isCommitBoundary(count int) bool {
	return count == 0 || count >= len(s.items) || s.items[count].sequence == 0 ||
		s.items[count-1].sequence != s.items[count].sequence
}
