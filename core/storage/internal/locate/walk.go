package locate

import (
	"barnabas/core/record"
	"barnabas/core/storage/internal/placement"
)

// File is a segment file, and what its caller knows about it.
type File struct {
	// Read fills p from a position. It never gets a range beyond Size.
	Read      func(p []byte, at int64) error
	ReadBytes int // the size of a sequential read

	Start, Size int64         // the bytes before Start are missing
	End         record.Offset // no batch ends above this offset
	GapsEnd     record.Offset // a batch that begins at or below this offset may follow an offset gap

	// IsExact means that Size, End and GapsEnd are the log's own state. Otherwise they are estimates:
	// the file may be truncated, padded with zeros, or longer than expected.
	IsExact bool

	// Known returns what the log's state says about an intact batch. It may be nil.
	Known func(*Span) Evidence
	// Checksum returns what the placement checksums say about an intact batch (rule J44). It may be nil.
	// Its errors count as those of Read.
	Checksum func(*Span) (placement.Verdict, error)
}

// Cursor is the position and offset at which a confirmed batch ends, or a file begins.
type Cursor struct {
	Position int64
	Offset   record.Offset
}

// Span is a part of a file. It ends where the next one begins.
type Span struct {
	Position int64
	Kind     Kind

	Header record.Header // unless the span is damage
	Bytes  []byte        // likewise
	Case   Case          // likewise
	Err    error         // of damage: why its first bytes are no batch

	// IsRestored means that Bytes is a copy with a valid header, which the file lacks. Such a batch is
	// never confirmed.
	IsRestored bool
}

// Walk calls visit for the spans from a cursor on, until visit returns false. visit may change End.
// It gets damage before the bytes after the first invalid batch are read. Errors: those of Read.
func (f *File) Walk(from Cursor, visit func(*Span) bool) error {
	w := walker{reader: reader{File: f}}
	w.confirm(from)
	w.chain.isLost = from.Position < f.Start
	var err error
	searchErr := w.search(max(from.Position, f.Start), func(s *Span) bool {
		if s.Err == nil {
			err = w.place(s)
		}
		return err == nil && visit(s)
	})
	if err != nil {
		return err
	}
	return searchErr
}

// Place sets the kind and the case of an intact batch that begins at the cursor's position. It reads
// only the next few headers, unless they disagree. Errors: those of Read.
func (f *File) Place(from Cursor, s *Span) error {
	w := walker{reader: reader{File: f}}
	w.confirm(from)
	return w.place(s)
}

// EachIntact calls visit for each batch with a valid CRC from Start on, without placing it. The first
// error ends the iteration.
func (f *File) EachIntact(visit func(*Span) error) error {
	r := reader{File: f}
	var err error
	searchErr := r.search(f.Start, func(s *Span) bool {
		if s.Err == nil && !s.IsRestored {
			err = visit(s)
		}
		return err == nil
	})
	if err != nil {
		return err
	}
	return searchErr
}

// walker places the intact batches of a file in order.
type walker struct {
	reader
	confirmed Cursor
	chain     chain
}

func (w *walker) confirm(c Cursor) {
	w.confirmed, w.chain = c, chain{Cursor: c, claimedEnd: c.Offset}
}

// place decides a batch, and moves past it.
func (w *walker) place(s *Span) error {
	evidence, err := w.collect(s)
	if err != nil {
		return err
	}
	s.Case = decide(evidence)
	s.Kind = s.Case.Kind
	switch {
	case s.Kind == Confirmed:
		w.confirm(Cursor{s.end(), s.Header.EndOffset()})
	case w.chain.isLost: // an intact header shows again where batches begin
		w.chain = chain{Cursor: Cursor{s.Position, w.confirmed.Offset + 1}, isLowerBound: true}
	}
	return nil
}

func (s *Span) end() int64 { return s.Position + int64(s.Header.Length) }
