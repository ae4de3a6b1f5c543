package diskmodel

import (
	"bytes"
	"fmt"
	"io"

	"barnabas/sim/internal/checks/diskformat"
)

// logFiles is what is known of a log's files. It outlasts the models, so each byte is read only once.
type logFiles struct {
	segments map[segmentKey]*segmentFile
	// appended has the batches of Append entries by base offset, until they are found in their file.
	appended map[int64]diskformat.BatchHeader
}

type segmentKey struct {
	base       int64
	generation uint32
}

// segmentFile is what is known of one file, until the next truncation of its log.
type segmentFile struct {
	verified cursor // the durable bytes before it are the segment's batches
	parsed   cursor // records has the batches before it
	records  []storedRecord
}

// cursor is a batch boundary in a file.
type cursor struct{ position, offset int64 }

func (m *Monitor) filesOf(l *Log) *logFiles {
	if m.files[l.Number] == nil {
		m.files[l.Number] = &logFiles{make(map[segmentKey]*segmentFile), make(map[int64]diskformat.BatchHeader)}
	}
	return m.files[l.Number]
}

func (f *logFiles) of(s *diskformat.Segment) *segmentFile {
	key := segmentKey{s.Base, s.Generation}
	if f.segments[key] == nil {
		f.segments[key] = &segmentFile{verified: cursor{0, s.Base}, parsed: cursor{0, s.Base}}
	}
	return f.segments[key]
}

// openSegment returns a segment's file under any name that recovery would accept, or nil.
func (m *Monitor) openSegment(l *Log, s diskformat.Segment, v version) *io.SectionReader {
	file := m.open(l.Name+"/"+s.FileName(), v)
	if s.HasGenerationName = false; file == nil && l.hasEitherName {
		return m.open(l.Name+"/"+s.FileName(), v)
	}
	return file
}

// verify checks that the bytes which a recovery would trust are durable, under a durable name, and
// are the log's batches (rules J9, J12, J13 and J18). who is the checkpoint or entry that says so.
func (m *Monitor) verify(l *Log, who string) {
	files := m.filesOf(l)
	for i := 0; i < len(l.segments) && m.isIntact(l.Name); i++ {
		s := &l.segments[i]
		known := files.of(&s.Segment)
		if s.trusted == 0 || known.verified.position >= s.trusted && l.blockOf(s) == nil {
			continue
		}
		if problem := m.verifySegment(l, s, known); problem != "" {
			m.reportf(NotDurable, "%s relies on %d bytes of %s/%s, but after a power loss %s", who, s.trusted, l.Name, s.FileName(), problem)
			m.Exempt(l.Name)
		}
	}
}

// verifySegment reads the trusted bytes that were not verified yet, and returns any problem.
func (m *Monitor) verifySegment(l *Log, s *segment, known *segmentFile) (problem string) {
	file := m.openSegment(l, s.Segment, durable)
	if file == nil {
		return "the file might not exist"
	}
	// Recovery restores the last block from its copy, so the file may lack those bytes.
	block, inFile := l.blockOf(s), s.trusted
	if start := s.trusted - int64(len(block)); !bytes.Equal(m.read(file, start, s.trusted), block) {
		if inFile = start; known.verified.position > start {
			known.verified = cursor{0, s.Base}
		}
	}
	at := known.verified
	if file.Size() < inFile {
		return fmt.Sprintf("the file might have only %d", file.Size())
	}
	p := m.read(file, at.position, inFile)
	if inFile < s.trusted {
		p = append(p, block...)
	}
	appended := m.filesOf(l).appended
	for len(p) > 0 {
		size, err := diskformat.CheckBatch(p)
		if err != nil {
			return fmt.Sprintf("position %d might not have the batch at offset %d", at.position, at.offset)
		}
		h := diskformat.ParseBatchHeader(p)
		want, isKnown := appended[h.Base]
		if h.Base < at.offset || h.Base > at.offset && !s.MayHaveGaps || isKnown && s.Generation == 0 && h != want {
			return fmt.Sprintf("position %d might have another batch than the log's at offset %d", at.position, at.offset)
		}
		delete(appended, h.Base)
		if p, at = p[size:], (cursor{at.position + h.Size, h.End}); at.position <= inFile {
			known.verified = at
		}
	}
	if s.trusted == s.Size && at.position == s.Size && at.offset != s.End && !s.MayHaveGaps {
		return fmt.Sprintf("they would end at offset %d instead of %d", at.offset, s.End)
	}
	return ""
}

// verifyWritten checks that large appends which are acknowledged from the page cache are there, in a
// file with a durable name (rule J13).
func (m *Monitor) verifyWritten(l *Log, a *diskformat.LargeAppend) {
	s := l.containing(a.SegmentBase)
	if !m.isIntact(l.Name) {
		return
	}
	if m.openSegment(l, s.Segment, durable) == nil {
		m.reportf(NotDurable, "the entry of a large append relies on %s/%s, but after a power loss the file might not exist", l.Name, s.FileName())
		return
	}
	file := m.openSegment(l, s.Segment, live)
	for _, row := range a.Rows {
		if !m.hasBatch(file, row) {
			m.reportf(NotDurable, "the entry of a large append relies on offset %d at position %d of %s/%s, where it was not written",
				row.Base, row.Position, l.Name, s.FileName())
			return
		}
	}
}

// hasBatch reports whether the file has the intact batch of an unsynced large append.
func (m *Monitor) hasBatch(file *io.SectionReader, row diskformat.Row) bool {
	p := m.read(file, row.Position, row.Position+row.Size)
	if _, err := diskformat.CheckBatch(p); err != nil {
		return false
	}
	h := diskformat.ParseBatchHeader(p)
	return h.Base == row.Base && h.CRC == row.JournalPosition
}
