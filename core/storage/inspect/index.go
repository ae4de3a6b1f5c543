package inspect

import (
	"fmt"

	"barnabas/core/record"
	"barnabas/core/storage/internal/segment"
)

// indexInterval is a placeholder for the parser. It has no effect, because nothing is appended to
// these indexes.
const indexInterval = 4096

// openLogFile opens the .log file that belongs to the index. ok is false if it does not exist.
func (in *inspector) openLogFile(base record.Offset) (w *fileWindow, ok bool) {
	name := segment.FileName{Offset: base, Kind: segment.Log}
	of := name.String()
	if f, ok := segment.ParseRewritten(in.file.Name); ok {
		of = segment.Rewritten{FileName: name, Generation: f.Generation}.String()
	}
	file, err := in.file.openSibling(of)
	return &fileWindow{file: file}, err == nil
}

// reportUnverified reports that the index has no .log file to be checked against.
func (in *inspector) reportUnverified(entries int) error {
	return in.report("verified", "", field("entries", entries), field("is", "not verified: no .log file next to it"))
}

// offsetIndex reports the entries of an offset index, and checks each against the batch at its
// position.
func (in *inspector) offsetIndex(base record.Offset) error {
	p, err := in.file.readAll()
	if err != nil {
		return err
	}
	x, err := segment.ParseKafkaIndex(base, indexInterval, p, nil)
	if err != nil {
		return in.report("index", err.Error(), field("base", base))
	}
	w, hasLog := in.openLogFile(base)
	entries, _ := x.Len()
	for i := range entries {
		e, problem := x.Entry(i), ""
		if hasLog {
			h, err := w.readBatch(int64(e.Position))
			if err == nil {
				err = e.Verify(&h)
			}
			if err != nil {
				problem = fmt.Sprintf("at position %d of its .log: %v", e.Position, err)
			}
		}
		if err := in.report("entry", problem, field("last", e.Last), field("position", e.Position)); err != nil {
			return err
		}
	}
	if !hasLog {
		return in.reportUnverified(entries)
	}
	return nil
}

// timeIndex reports the entries of a time index, and checks each against the batch that holds its
// offset.
func (in *inspector) timeIndex(base record.Offset) error {
	p, err := in.file.readAll()
	if err != nil {
		return err
	}
	x, err := segment.ParseKafkaIndex(base, indexInterval, nil, p)
	if err != nil {
		return in.report("index", err.Error(), field("base", base))
	}
	w, hasLog := in.openLogFile(base)
	_, entries := x.Len()
	position, next := int64(0), base
	for i := range entries {
		e, problem := x.TimeEntry(i), ""
		if hasLog {
			var h record.Header
			var found bool
			if h, position, next, found, err = w.find(e.Last, position, next, base); err != nil {
				return err
			}
			switch {
			case !found:
				problem = fmt.Sprintf("its .log has no batch with offset %d", e.Last)
			default:
				if err := e.Verify(&h); err != nil {
					problem = err.Error()
				}
			}
		}
		if err := in.report("entry", problem, field("timestamp", e.Timestamp), field("last", e.Last)); err != nil {
			return err
		}
	}
	if !hasLog {
		return in.reportUnverified(entries)
	}
	return nil
}

// find scans from a position for the valid batch that holds the offset. It returns where it
// stopped: at that batch, or at the first one after the offset.
func (w *fileWindow) find(
	offset record.Offset, at int64, next, base record.Offset,
) (record.Header, int64, record.Offset, bool, error) {
	for at < w.file.Size {
		p, err := w.peekBatch(at)
		if err != nil {
			return record.Header{}, at, next, false, err
		}
		h, problem := record.Check(p)
		if problem != nil {
			if at, err = w.resync(at+1, next, base); err != nil {
				return h, at, next, false, err
			}
			continue
		}
		if h.LastOffset() >= offset {
			return h, at, next, h.BaseOffset <= offset, nil
		}
		at, next = at+int64(h.Length), h.EndOffset()
	}
	return record.Header{}, at, next, false, nil
}
