package diskformat

import "errors"

// Created returns the log that a Create entry describes.
func (e *Entry) Created() (topic [16]byte, partition int32, name string) {
	return [16]byte(e.Body), int32(be.Uint32(e.Body[16:])), string(e.Body[20:])
}

// LargeAppend is the body of a Filed or Written entry.
type LargeAppend struct {
	SegmentBase int64
	PayloadCRC  uint32
	Rows        []Row // at least one
}

// LargeAppend parses the body of a Filed or Written entry.
func (e *Entry) LargeAppend() (LargeAppend, error) {
	r := &reader{rest: e.Body}
	a := LargeAppend{SegmentBase: r.int64(), PayloadCRC: r.uint32()}
	if len(r.rest) == 0 || len(r.rest)%rowBytes != 0 {
		return a, errors.New("large-append entry is too short, or has a partial row")
	}
	a.Rows = r.rows(len(r.rest) / rowBytes)
	return a, nil
}

// SyncedSize returns the durable size of the last file of a Synced entry.
func (e *Entry) SyncedSize() int64 { return int64(be.Uint32(e.Body)) }

// Replacement is the body of a Replaced entry.
type Replacement struct {
	OffsetMapEnd int64 // the pass has read the records below it
	Replaced     int   // the number of old segments; 0 if the entry only records progress
	Segment      Segment
}

// Replacement parses the body of a Replaced entry.
func (e *Entry) Replacement() (Replacement, error) {
	r := &reader{rest: e.Body}
	r.take(8) // the clean end
	x := Replacement{OffsetMapEnd: r.int64(), Replaced: int(r.uint(2))}
	if r.take(12 * x.Replaced); x.Replaced > 0 {
		x.Segment = Segment{Base: e.Base, End: e.End, Generation: r.uint32(), Size: int64(r.uint32()), HasGenerationName: true}
	}
	return x, r.err
}
