package storage

import (
	"fmt"

	"barnabas/core/record"
	"barnabas/core/storage/segment"
)

// indexInterval is only there for ParseIndex to have one: nothing is appended to what is parsed here.
const indexInterval = 4096

// openLogFile opens the .log that an index belongs to. ok is false when it is not there.
func (in *inspector) openLogFile(base record.Offset) (w *fileWindow, ok bool) {
	name := segment.FileName{Offset: base, Kind: segment.Log}
	of := name.String()
	if f, ok := segment.ParseRewritten(in.file.Name); ok {
		of = segment.Rewritten{FileName: name, Generation: f.Generation}.String()
	}
	file, err := in.file.openSibling(of)
	return &fileWindow{file: file}, err == nil
}

// reportUnverified tells that there is nothing to compare an index with.
func (in *inspector) reportUnverified(entries int) error {
	return in.report("verified", "", Field{"entries", entries}, Field{"is", "not compared: its .log is not beside it"})
}

// offsetIndex tells an offset index, and compares each entry with the batch that stands at its position.
func (in *inspector) offsetIndex(base record.Offset) error {
	p, err := in.file.readAll()
	if err != nil {
		return err
	}
	x, err := segment.ParseKafkaIndex(base, indexInterval, p, nil)
	if err != nil {
		return in.report("index", err.Error(), Field{"base", base})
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
		if err := in.report("entry", problem, Field{"last", e.Last}, Field{"position", e.Position}); err != nil {
			return err
		}
	}
	if !hasLog {
		return in.reportUnverified(entries)
	}
	return nil
}

// timeIndex tells a time index, and compares each entry with the batch that holds its offset.
func (in *inspector) timeIndex(base record.Offset) error {
	p, err := in.file.readAll()
	if err != nil {
		return err
	}
	x, err := segment.ParseKafkaIndex(base, indexInterval, nil, p)
	if err != nil {
		return in.report("index", err.Error(), Field{"base", base})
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
		if err := in.report("entry", problem, Field{"timestamp", e.Timestamp}, Field{"last", e.Last}); err != nil {
			return err
		}
	}
	if !hasLog {
		return in.reportUnverified(entries)
	}
	return nil
}

// find walks on from a position to the good batch that holds the offset, and returns where it stopped: at that batch, or at the
// first beyond it.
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
