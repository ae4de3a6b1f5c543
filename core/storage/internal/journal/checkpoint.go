package journal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/task"
)

// The two checkpoint files (rule J9) are written alternately:
//
//	 0 magic "BARNJCHK"     28 journal ID   16 bytes   76 sequence of the last covered commit   uint64
//	 8 format   uint16      44 directory ID 16 bytes   84 hash of that commit                   uint64
//	10 high     uint16      60 generation   uint64     92 next commit: segment uint32, position uint32
//	12 features uint32      68 known durable uint64   100 state bytes uint32
//	16 number   uint64                                104 crc uint32 of bytes 0–103 and the state
//	24 oldest   uint32                                108 state, encoded by package storage
//
// Checkpoint numbers strictly increase. The state is as of the sequence, and replay resumes at the
// next commit. Segments from oldest on are in use, and the files of older ones are spares. Each
// file is preallocated to twice its contents, so that a later checkpoint fits on a full disk. Bytes
// after the state are ignored.
//
// The state size is a 48-bit number whose upper 16 bits are in high. Neither the writer nor the
// reader limits it further.
//
// A checkpoint either replaces a file's state or extends it. Both rewrite the header, whose checksum
// covers the whole state, so a reader sees no difference.
const (
	checkpointMagic       = "BARNJCHK"
	checkpointHeaderBytes = 108
)

func checkpointName(which uint64) string { return fmt.Sprintf("journal-%d.checkpoint", which%2) }

// checkpoint is the decoded contents of a checkpoint file.
type checkpoint struct {
	format     uint16 // the journal's format
	number     uint64
	id         identity
	generation uint64
	durable    uint64 // highest sequence known durable when it was written
	sequence   uint64
	hash       uint64
	next       Location
	oldest     uint32
	state      [][]byte // in chunks, so that no event loop step handles all of it
	extends    bool     // the state is appended to the one that the file has
}

// joinedState returns the state as one slice.
func (c *checkpoint) joinedState() []byte {
	if len(c.state) == 1 {
		return c.state[0]
	}
	return bytes.Join(c.state, nil)
}

// stateSum is the size and the checksum of a checkpoint's state.
type stateSum struct {
	bytes int
	crc   uint32
}

// add returns the sum of the state with the chunks appended. It yields after checksumming
// chunkBytes (rule T2).
func (s stateSum) add(t *task.Task, chunks [][]byte, chunkBytes int) stateSum {
	share := 0
	for _, p := range chunks {
		if share += len(p); share > chunkBytes {
			t.Yield()
			share = len(p)
		}
		s = stateSum{s.bytes + len(p), record.UpdateChecksum(s.crc, p)}
	}
	return s
}

// encodeHeader returns the header of a file whose whole state has the given sum.
func (c *checkpoint) encodeHeader(state stateSum) []byte {
	p := make([]byte, checkpointHeaderBytes)
	be := binary.BigEndian
	copy(p, checkpointMagic)
	be.PutUint16(p[8:], max(c.format, formatBase))
	be.PutUint64(p[16:], c.number)
	be.PutUint32(p[24:], c.oldest)
	copy(p[28:], c.id.journal[:])
	copy(p[44:], c.id.directory[:])
	be.PutUint64(p[60:], c.generation)
	be.PutUint64(p[68:], c.durable)
	be.PutUint64(p[76:], c.sequence)
	be.PutUint64(p[84:], c.hash)
	be.PutUint32(p[92:], c.next.Segment)
	be.PutUint32(p[96:], c.next.Position)
	be.PutUint16(p[10:], uint16(state.bytes>>32))
	be.PutUint32(p[100:], uint32(state.bytes))
	be.PutUint32(p[104:], record.CombineChecksums(record.Checksum(p[:104]), state.crc, state.bytes))
	return p
}

// CheckpointLength returns the size of the header and the state of the checkpoint file that begins
// with head, or 0 if head is not the header of a checkpoint.
func CheckpointLength(head []byte) int64 {
	if len(head) < checkpointHeaderBytes || string(head[:8]) != checkpointMagic {
		return 0
	}
	be := binary.BigEndian
	return checkpointHeaderBytes + int64(be.Uint16(head[10:]))<<32 + int64(be.Uint32(head[100:]))
}

// parseCheckpoint decodes a checkpoint file. ok is false if the file is not intact. An error means
// that this version must not open the journal.
func parseCheckpoint(p []byte) (c checkpoint, ok bool, err error) {
	be := binary.BigEndian
	length := CheckpointLength(p)
	if length == 0 || length > int64(len(p)) {
		return c, false, nil
	}
	c.state = [][]byte{p[checkpointHeaderBytes:length]}
	if be.Uint32(p[104:]) != record.ChecksumOf(p[:104], c.state[0]) {
		return c, false, nil
	}
	if v, f := be.Uint16(p[8:]), be.Uint32(p[12:]); v > formatNewest || f&^featuresKnown != 0 {
		return c, false, fmt.Errorf("the journal checkpoint has format %d and features %#x, but this broker supports up to format %d: use a newer version with this directory",
			v, f, formatNewest)
	}
	c.format = be.Uint16(p[8:])
	c.number, c.oldest = be.Uint64(p[16:]), be.Uint32(p[24:])
	c.id = identity{[16]byte(p[28:44]), [16]byte(p[44:60])}
	c.generation, c.durable = be.Uint64(p[60:]), be.Uint64(p[68:])
	c.sequence, c.hash = be.Uint64(p[76:]), be.Uint64(p[84:])
	c.next = Location{be.Uint32(p[92:]), be.Uint32(p[96:])}
	return c, true, nil
}

// loadedCheckpoints is the result of reading both checkpoint files.
type loadedCheckpoints struct {
	newest     checkpoint
	name       string // file name of the newest checkpoint
	intact     int    // number of intact files
	problem    string // names the file that is neither intact nor empty, and the reason
	unreadable string // name of the file that cannot be read
}

// readCheckpoints reads both checkpoint files. An unreadable file is treated as corrupt, which is
// safe because the segments that the other one needs are retained (rule J9). It fails on a newer
// format or an I/O error.
func (s *checkpointFiles) readCheckpoints(t *task.Task) (found loadedCheckpoints, err error) {
	for which := range uint64(2) {
		name := checkpointName(which)
		p, blank, err := s.readWithRetry(t, name)
		switch {
		case errors.Is(err, env.ErrNotExist):
			found.problem = name + " is missing"
			continue
		case errors.Is(err, env.ErrIO):
			found.unreadable, found.problem = name, fmt.Sprintf("%s cannot be read: %v", name, err)
			continue
		case err != nil:
			return found, err
		}
		c, ok, err := parseCheckpoint(p)
		if err != nil {
			return found, err
		}
		if !ok {
			if !blank {
				found.problem = name + " is invalid: a crash interrupted its write, or it was damaged later"
			}
			continue
		}
		if found.intact == 0 || c.number > found.newest.number {
			found.newest, found.name = c, name
		}
		found.intact++
	}
	hasFallback := found.intact > 0
	if mutant.On(mutant.OneCheckpointTooFew) {
		hasFallback = false
	}
	if found.unreadable != "" && !hasFallback {
		return found, fmt.Errorf("%w: %s, and the other checkpoint is invalid. Nothing was changed; repair the disk, or restore the directory from a backup",
			env.ErrIO, found.problem)
	}
	return found, nil
}

// fallbackMessage describes which checkpoint was skipped and which is used instead, or returns "".
func (c *loadedCheckpoints) fallbackMessage() string {
	if c.intact != 1 || c.problem == "" {
		return ""
	}
	return fmt.Sprintf("%s; recovering from %s (checkpoint %d) and the journal that was retained for it",
		c.problem, c.name, c.newest.number)
}

// annotate adds to a recovery error that recovery had to fall back to the older checkpoint.
func (c *loadedCheckpoints) annotate(err error) error {
	if c.fallbackMessage() == "" {
		return err
	}
	return fmt.Errorf("%w (%s; restore the first of these files if there is a backup)", err, c.fallbackMessage())
}

// readWithRetry calls read and retries for three seconds, because an error may be transient.
func (s *checkpointFiles) readWithRetry(t *task.Task, name string) (p []byte, blank bool, err error) {
	for try := 0; ; try++ {
		p, blank, err = s.read(t, name)
		if !errors.Is(err, env.ErrIO) || try == maxReadRetries {
			return p, blank, err
		}
		t.Sleep(t.Loop().Now().Add(retryDelay << try))
	}
}

// maxReadRetries is the number of times a failed read is retried, with exponential backoff.
const maxReadRetries = 5

func isZero(p []byte) bool {
	for _, b := range p {
		if b != 0 {
			return false
		}
	}
	return true
}

// Moment is a point in the entry stream: after all commits up to a sequence and a number of entries
// of the next commit.
type Moment struct {
	Sequence uint64
	Entries  uint32
}

// Before reports whether m precedes o.
func (m Moment) Before(o Moment) bool {
	return m.Sequence < o.Sequence || m.Sequence == o.Sequence && m.Entries < o.Entries
}

// Now returns the moment after the latest entry.
func (j *Journal) Now() Moment {
	if c := j.commits.open; c != nil {
		return Moment{c.header.sequence - 1, c.moments}
	}
	return Moment{Sequence: j.sequence}
}

// Boundary is a point between two commits. A state captured at or after the boundary includes the
// effects of everything before it.
type Boundary struct {
	sequence uint64
	hash     uint64
	next     Location
}

// Sequence returns the sequence of the commit before the boundary.
func (b Boundary) Sequence() uint64 { return b.sequence }

// Next returns the location of the commit after the boundary.
func (b Boundary) Next() Location { return b.next }

// Boundary seals the open commit and returns the boundary after it. It must be called within an
// event loop step. The boundary is never before the end of recovered commits that are not known to
// be durable, because the next recovery might not find those.
func (j *Journal) Boundary() Boundary {
	if j.commits.open == nil && j.startup.lastUnsynced > 0 && j.sequence <= j.startup.lastUnsynced {
		j.openFor(0, 0)
	}
	if j.commits.open != nil {
		j.seal()
	}
	return Boundary{j.sequence, j.sealed.hash, j.position}
}

// Checkpoint waits until the commits that the state reflects are durable, writes a checkpoint, and
// recycles the segments below oldest. Replay resumes at the boundary. The state may have been
// captured in parts at or after the boundary, and reflects commits up to until.
//
// The previous checkpoint stays usable: its segments are recycled only by the next checkpoint, so
// corruption of either file loses nothing. Everything that exists only in older segments must
// already be durable elsewhere. Checkpoint returns an I/O error or ErrOffline.
func (j *Journal) Checkpoint(t *task.Task, b Boundary, until uint64, state [][]byte, oldest uint32) error {
	return j.checkpoint(t, b, until, checkpoint{state: state, oldest: oldest})
}

// ErrCannotExtend means that a checkpoint file no longer holds what this process wrote to it.
var ErrCannotExtend = errors.New("the checkpoint file was changed or removed")

// ExtendCheckpoint is Checkpoint, except that it appends the increment to the state of the
// checkpoint before the last one. It returns ErrCannotExtend unless the file still has that state.
func (j *Journal) ExtendCheckpoint(t *task.Task, b Boundary, until uint64, increment [][]byte, oldest uint32) error {
	return j.checkpoint(t, b, until, checkpoint{state: increment, extends: true, oldest: oldest})
}

// Extensible returns the size of the state that ExtendCheckpoint would extend, and the number of
// increments in it.
func (j *Journal) Extensible() (bytes, increments int) {
	c := &j.checkpointFiles.contents[(j.lastCheckpoint.number+1)%2]
	return c.state.bytes, c.increments
}

// checkpoint completes the header fields of c and writes it.
func (j *Journal) checkpoint(t *task.Task, b Boundary, until uint64, c checkpoint) error {
	if _, err := j.AwaitDurable(until).Wait(t); err != nil {
		return err
	}
	c = checkpoint{
		format: j.format, number: j.lastCheckpoint.number + 1, id: j.id, generation: j.generation,
		durable:  j.checkpointDurable(until),
		sequence: b.sequence, hash: b.hash, next: b.next, oldest: min(c.oldest, b.next.Segment),
		state: c.state, extends: c.extends,
	}
	if mutant.On(mutant.RecycledEarly) {
		j.recycle(c.oldest)
	}
	if err := j.checkpointFiles.write(t, c); err != nil {
		return err
	}
	before := j.lastCheckpoint.oldest
	if mutant.On(mutant.OlderCheckpointForgotten) {
		before = c.oldest
	}
	j.startup.limitsDurable = false
	c.state = nil
	j.lastCheckpoint = c
	j.recycle(min(c.oldest, before))
	return nil
}
