package journal

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
)

const segmentMagic = "BARNJSEG"

// segmentHeaderBytes is where the first commit of a segment stands.
const segmentHeaderBytes = env.BlockBytes

// segmentFiles holds the segment files of a journal.
//
// Invariant: segments[i] has the number first+i. One spare is kept for a full disk (rule J14).
type segmentFiles struct {
	segments []*segment
	first    uint32
	spares   []*segment // recycled files that wait for a new number

	preparing    uint32           // the number of the segment that is being created, or 0
	onPrepare    func(*task.Task) // runPrepareSegment, bound once
	replenishing bool             // a spare is being created
	starved      error            // why there is no next segment, or nil
	unfinished   []string         // names of files that recovery removes: incomplete, or unusable as spares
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
	path   string // the file's; it follows from the number, and to make it anew would cost the heap at each recycling
}

func segmentName(number uint32) string { return segmentPath("", number)[1:] }

// segmentPath returns the name in the folder. It is not formatted, which gives more to the heap: there is a new name every few requests
// with large batches.
func segmentPath(dir string, number uint32) string {
	var digits [10]byte
	for i := len(digits) - 1; i >= 0; i-- {
		digits[i], number = byte('0'+number%10), number/10
	}
	return dir + "/journal-" + string(digits[:]) + ".segment"
}

// segmentNumber returns the number in a segment's file name.
func segmentNumber(name string) (uint32, bool) {
	digits, isJournal := strings.CutPrefix(name, "journal-")
	digits, isSegment := strings.CutSuffix(digits, ".segment")
	if !isJournal || !isSegment || len(digits) != 10 {
		return 0, false
	}
	n, err := strconv.ParseUint(digits, 10, 32)
	return uint32(n), err == nil
}

// identity is what ties segments and checkpoints to one journal in one directory.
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

// parseSegmentHeader reads a segment's header. ok is false when it is not a whole one (a segment that was being made when
// the power went); an error means that this version must not touch the journal.
func parseSegmentHeader(p []byte, number uint32) (id identity, bytes uint32, ok bool, err error) {
	if len(p) < 68 || string(p[:8]) != segmentMagic || binary.BigEndian.Uint32(p[64:]) != record.Checksum(p[:64]) {
		return id, 0, false, nil
	}
	if v := binary.BigEndian.Uint16(p[8:]); v > formatBase {
		return id, 0, false, fmt.Errorf("%s has format %d, this version reads up to %d: start a newer version on this folder",
			segmentName(number), v, formatBase)
	}
	if f := binary.BigEndian.Uint32(p[12:]); f&^featuresKnown != 0 {
		return id, 0, false, fmt.Errorf("%s requires features %#x that this version does not know: start a newer version on this folder",
			segmentName(number), f)
	}
	if n := binary.BigEndian.Uint64(p[16:]); n != uint64(number) {
		return id, 0, false, fmt.Errorf("%s says it is segment %d: it was renamed or copied", segmentName(number), n)
	}
	id = identity{[16]byte(p[24:40]), [16]byte(p[40:56])}
	return id, uint32(binary.BigEndian.Uint64(p[56:])), true, nil
}

// A new segment is written in pieces, each with a sync. They are small where commits wait for the device, so as not to hold those up (rule A2).
// They are large where commits go to the system's memory: these fill a segment in less time than many syncs take, and then wait for the next.
const prewriteBytes = 1 << 20

// zeroFillBytes returns the size of those pieces.
func (j *Journal) zeroFillBytes() int {
	bytes := roundUp(j.env.Limits.Of(env.LimitPrewrite))
	if j.options.Synced {
		return min(bytes, prewriteBytes)
	}
	return bytes
}

// createSegment makes a segment's file, writes it full of zeros and then its header, and makes all of it durable. Written
// space is three times faster to commit to than allocated space, and can't fail for want of room later.
func (j *Journal) createSegment(t *task.Task, s *segment) (err error) {
	disk, dir := j.env.Disk, j.options.Dir
	s.path = segmentPath(dir, s.number)
	file, err := disk.Open(s.path, env.OpenCreate).Wait(t)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			file.Close() // who tries again opens it again
		}
	}()
	s.file = file
	piece := disk.Buffer(min(j.zeroFillBytes(), int(s.bytes)))
	defer disk.FreeBuffer(piece)
	clear(piece)
	for at := 0; at < int(s.bytes); at += len(piece) {
		p := piece[:min(len(piece), int(s.bytes)-at)]
		if _, err := file.WriteSync(p, int64(at)).Take(t); err != nil {
			return err
		}
	}
	s.encodeHeader(piece, j.id)
	if _, err := file.WriteSync(piece[:segmentHeaderBytes], 0).Take(t); err != nil {
		return err
	}
	return SyncDir(t, disk, dir)
}
