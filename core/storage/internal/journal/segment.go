package journal

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"barnabas/core/env"
	"barnabas/core/internal/damage"
	"barnabas/core/internal/ioclass"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/iosched"
	"barnabas/core/task"
)

const segmentMagic = "BARNJSEG"

// segmentHeaderBytes is the position of a segment's first commit.
const segmentHeaderBytes = env.BlockBytes

// segmentFiles holds the segment files of a journal.
//
// Invariant: segments[i] has the number first+i. One spare is kept for a full disk (rule J14).
type segmentFiles struct {
	segments []*segment
	first    uint32
	spares   []*segment // recycled files that wait for a new number

	preparing       uint32           // the number of the segment that is being created, or 0
	onPrepare       func(*task.Task) // runPrepareSegment, bound once
	pacer           iosched.Pacer    // of zero-filling
	spareAdded      *task.Signal     // ends the wait of runPrepareSegment for space
	isAwaited       bool             // an entry was not admitted for lack of a segment
	isSpaceWithheld bool             // see WithholdSpace
	replenishing    bool             // a spare is being created
	starved         error            // why there is no next segment, or nil
	space           spaceState       // see segment_space.go
	unfinished      []string         // names of files that recovery removes: incomplete, or unusable as spares
}

func (f *segmentFiles) segment(number uint32) *segment {
	if number < f.first || int(number-f.first) >= len(f.segments) {
		return nil
	}
	return f.segments[number-f.first]
}

// segment is one file of the journal.
type segment struct {
	number uint32
	bytes  uint32
	file   env.File
	path   string // derived from the number, and cached to avoid an allocation at each recycling
}

func segmentName(number uint32) string { return segmentPath("", number)[1:] }

// segmentPath returns the path of a segment file. It avoids fmt, which allocates more, because with
// large batches a new name is needed every few requests.
func segmentPath(dir string, number uint32) string {
	var digits [10]byte
	for i := len(digits) - 1; i >= 0; i-- {
		digits[i], number = byte('0'+number%10), number/10
	}
	return dir + "/journal-" + string(digits[:]) + ".segment"
}

// segmentNumber parses the segment number from a file name.
func segmentNumber(name string) (uint32, bool) {
	digits, isJournal := strings.CutPrefix(name, "journal-")
	digits, isSegment := strings.CutSuffix(digits, ".segment")
	if !isJournal || !isSegment || len(digits) != 10 {
		return 0, false
	}
	n, err := strconv.ParseUint(digits, 10, 32)
	return uint32(n), err == nil
}

// identity ties segments and checkpoints to one journal in one directory.
type identity struct {
	journal   [16]byte
	directory [16]byte
}

func (s *segment) encodeHeader(p []byte, id identity) {
	clear(p[:segmentHeaderBytes])
	copy(p, segmentMagic)
	binary.BigEndian.PutUint16(p[8:], formatBase)
	binary.BigEndian.PutUint64(p[16:], uint64(s.number))
	copy(p[24:], id.journal[:])
	copy(p[40:], id.directory[:])
	binary.BigEndian.PutUint64(p[56:], uint64(s.bytes))
	binary.BigEndian.PutUint32(p[64:], record.Checksum(p[:64]))
}

// parseSegmentHeader decodes a segment header. ok is false if it is not intact, as after a power
// loss during the segment's creation. An error means that this version must not open the journal.
func parseSegmentHeader(p []byte, number uint32) (id identity, bytes uint32, ok bool, err error) {
	if len(p) < 68 || string(p[:8]) != segmentMagic || binary.BigEndian.Uint32(p[64:]) != record.Checksum(p[:64]) {
		return id, 0, false, nil
	}
	if v := binary.BigEndian.Uint16(p[8:]); v > formatBase {
		return id, 0, false, fmt.Errorf("%s has format %d, but this broker supports up to %d: use a newer version with this directory",
			segmentName(number), v, formatBase)
	}
	if f := binary.BigEndian.Uint32(p[12:]); f&^featuresKnown != 0 {
		return id, 0, false, fmt.Errorf("%s requires unsupported features %#x: use a newer version with this directory",
			segmentName(number), f)
	}
	if n := binary.BigEndian.Uint64(p[16:]); n != uint64(number) {
		return id, 0, false, fmt.Errorf("%s has the header of segment %d: it was renamed or copied; %w",
			segmentName(number), n, damage.ErrRestore)
	}
	id = identity{[16]byte(p[24:40]), [16]byte(p[40:56])}
	return id, uint32(binary.BigEndian.Uint64(p[56:])), true, nil
}

// A new segment is zero-filled in chunks, each followed by a sync. The chunks are small if commits
// wait for the device, to avoid delaying them (rule A2). They are large if commits go to the page
// cache, because such commits fill a segment faster than many syncs complete and would then wait
// for the next segment.
const prewriteBytes = 1 << 20

// zeroFillBytes returns the chunk size for zero-filling a segment.
func (j *Journal) zeroFillBytes() int {
	bytes := roundUp(j.env.Knobs.Of(simhook.KnobPrewrite))
	if j.options.Synced {
		return min(bytes, prewriteBytes)
	}
	return bytes
}

// minZeroFillRate is the pace of zero-filling under a light load, in bytes per second (rule A13).
const minZeroFillRate = 16 << 20

// zeroFill writes one chunk of a new segment. That is urgent if the commits would otherwise reach the
// segment before it is complete. The space for a full disk is not paced: a spare, and the second
// segment of a new journal, without which a disk that fills up early would accept no records.
func (j *Journal) zeroFill(t *task.Task, s *segment, zeros []byte, at int) error {
	isBehind := func() bool {
		return s.number != spareNumber &&
			(j.files.isAwaited || j.position.Segment >= s.number || int(j.position.Position) > (int(s.bytes)+at)/2)
	}
	isReserve := s.number == spareNumber || j.position.Segment == 1
	mustHurry := func() bool { return isReserve || isBehind() || j.closed || j.Starved() }
	j.files.pacer.Wait(t, j.env.Disk, iosched.Step{Bytes: len(zeros), MinRate: minZeroFillRate, IsBehind: mustHurry})
	defer ioclass.Enter(j.env.Loop, ioclass.Preallocation.UrgentIf(isBehind())).Leave()
	_, err := s.file.WriteSync(zeros, int64(at)).Take(t)
	return err
}

// createSegment creates a segment file, fills it with zeros, writes its header, and syncs it.
// Commits to written space are three times faster than to merely allocated space, and cannot fail
// with ENOSPC.
func (j *Journal) createSegment(t *task.Task, s *segment) (err error) {
	if j.files.isSpaceWithheld {
		return env.ErrNoSpace
	}
	disk, dir := j.env.Disk, j.options.Dir
	s.path = segmentPath(dir, s.number)
	file, err := disk.Open(s.path, env.OpenCreate).Wait(t)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			file.Close() // a retry reopens it
		}
	}()
	s.file = file
	fill := func(t *task.Task) error { return j.fillSegment(t, s) }
	if err := j.allocate(t, s, int(s.bytes), fill); err != nil {
		return err
	}
	return SyncDir(t, disk, dir)
}

// fillSegment writes the zeros of a new segment, and then its header.
func (j *Journal) fillSegment(t *task.Task, s *segment) error {
	disk := j.env.Disk
	piece := disk.Buffer(min(j.zeroFillBytes(), int(s.bytes)))
	defer disk.FreeBuffer(piece)
	if len(piece) > prewriteBytes { // the page faults of a new buffer would stall the loop
		_, _ = j.env.Work.Do(func(int) { clear(piece) }).Wait(t)
	} else {
		clear(piece)
	}
	for at := 0; at < int(s.bytes); at += len(piece) {
		p := piece[:min(len(piece), int(s.bytes)-at)]
		if err := j.zeroFill(t, s, p, at); err != nil {
			return err
		}
	}
	s.encodeHeader(piece, j.id)
	_, err := s.file.WriteSync(piece[:segmentHeaderBytes], 0).Take(t)
	return err
}
