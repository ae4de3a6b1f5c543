package inspect

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"barnabas/core/storage"

	"barnabas/core/env"
	"barnabas/core/record"
)

// fileWindow is a read buffer that slides over a file.
type fileWindow struct {
	file       File
	memory     []byte
	base       int64 // the file position of memory[0]
	validBytes int   // how much of memory holds file contents
}

const windowBytes = 1 << 20

// peek returns at least need bytes from the position on, or fewer at the end of the file.
func (w *fileWindow) peek(position int64, need int) ([]byte, error) {
	if from := position - w.base; from >= 0 && from <= int64(w.validBytes) &&
		(int64(w.validBytes)-from >= int64(need) || w.base+int64(w.validBytes) == w.file.Size) {
		return w.memory[from:w.validBytes], nil
	}
	if size := max(need, windowBytes); len(w.memory) < size {
		w.memory = make([]byte, size)
	}
	n, err := w.file.read(w.memory, position)
	w.base, w.validBytes = position, n
	return w.memory[:n], err
}

// peekBatch returns bytes that begin at the position and include the whole batch there, if its
// length is plausible.
func (w *fileWindow) peekBatch(position int64) ([]byte, error) {
	p, err := w.peek(position, record.HeaderBytes)
	if err != nil || len(p) < record.HeaderBytes {
		return p, err
	}
	length := int64(int32(binary.BigEndian.Uint32(p[8:]))) + 12
	if length <= int64(len(p)) || length > w.file.Size-position {
		return p, nil
	}
	return w.peek(position, int(length))
}

// readBatch reads and verifies the batch at the position.
func (w *fileWindow) readBatch(position int64) (record.Header, error) {
	p, err := w.peekBatch(position)
	if err != nil {
		return record.Header{}, err
	}
	return record.Check(p)
}

// logSegment reports every batch of the segment with the given base offset. After a corrupt batch
// it continues at the next valid one.
func (in *inspector) logSegment(base record.Offset) error {
	w := &fileWindow{file: in.file}
	next, epoch := base, record.LeaderEpoch(-1)
	for at := int64(0); at < in.file.Size; {
		p, err := w.peekBatch(at)
		if err != nil {
			return err
		}
		h, reason := record.Check(p)
		if reason == nil {
			reason = checkBatchOrder(&h, next, epoch)
		}
		if reason == nil {
			if err := in.batch(&h, at, p[:h.Length], next); err != nil {
				return err
			}
			at, next, epoch = at+int64(h.Length), h.EndOffset(), h.LeaderEpoch
			continue
		}
		good, err := w.resync(at+1, next, base)
		if err != nil {
			return err
		}
		if padding, err := in.isPadding(at, good); err != nil || padding {
			return errors.Join(err, in.report("zeros", "", field("position", at), field("bytes", good-at)))
		}
		if err := in.report("damage", reason.Error(), field("position", at), field("bytes", good-at),
			field("expected", next)); err != nil {
			return err
		}
		at = good
	}
	return nil
}

// isPadding reports whether the file holds only padding from the position on. This broker pads the
// active segment with zeros to a whole block, and Kafka may preallocate it to its maximum size. A
// few zeros in any other file are the remains of a batch.
func (in *inspector) isPadding(at, good int64) (bool, error) {
	few := good-at < record.HeaderBytes && in.file.Size%env.BlockBytes != 0
	if good < in.file.Size || few {
		return false, nil
	}
	return in.onlyZeros(at)
}

// checkBatchOrder checks that neither the offset nor the leader epoch of a batch goes backwards.
// Gaps are allowed, because Kafka may have compacted the log.
func checkBatchOrder(h *record.Header, next record.Offset, epoch record.LeaderEpoch) error {
	if h.BaseOffset < next {
		return fmt.Errorf("unexpected base offset: got %d, want %d", h.BaseOffset, next)
	}
	if h.LeaderEpoch < epoch {
		return fmt.Errorf("the batch at offset %d has leader epoch %d, after epoch %d", h.BaseOffset, h.LeaderEpoch, epoch)
	}
	return nil
}

// resync searches byte by byte for the next valid batch of the segment, and returns its position or
// the file size.
func (w *fileWindow) resync(at int64, next, base record.Offset) (int64, error) {
	for ; at+record.HeaderBytes <= w.file.Size; at++ {
		p, err := w.peek(at, record.HeaderBytes)
		if err != nil {
			return 0, err
		}
		if len(p) < record.HeaderBytes {
			break
		}
		offset := record.Offset(binary.BigEndian.Uint64(p))
		if p[16] != 2 || offset < next || offset-base > math.MaxInt32 {
			continue
		}
		if p, err = w.peekBatch(at); err != nil {
			return 0, err
		}
		if _, err := record.Check(p); err == nil {
			return at, nil
		}
	}
	return w.file.Size, nil
}

// batch reports a batch with a valid CRC, and its records if they were requested. expected is the
// end offset of the previous batch.
func (in *inspector) batch(h *record.Header, at int64, p []byte, expected record.Offset) error {
	problem := ""
	if h.Attributes.Codec() == 0 {
		if err := record.Walk(p[record.HeaderBytes:], h.Count, nil); err != nil {
			problem = err.Error()
		}
	}
	fields := []storage.Field{
		field("base", h.BaseOffset),
		field("last", h.LastOffset()),
		field("position", at),
		field("bytes", h.Length),
		field("epoch", h.LeaderEpoch),
		field("records", h.Count),
		field("codec", storage.DescribeCodec(h.Attributes)),
		field("crc", fmt.Sprintf("%08x", h.CRC)),
		field("valid", problem == ""),
		field("base timestamp", h.BaseTimestamp),
		field("max timestamp", h.MaxTimestamp),
		field("producer", h.ProducerID),
		field("producer epoch", h.ProducerEpoch),
		field("sequence", h.BaseSequence),
		field("kind", batchKind(h.Attributes)),
	}
	if h.BaseOffset > expected {
		fields = append(fields, field("missing from", expected))
	}
	if err := in.report("batch", problem, fields...); err != nil || problem != "" || h.Attributes.Codec() != 0 {
		return err
	}
	return in.records(h, p[record.HeaderBytes:])
}

func batchKind(a record.Attributes) string {
	switch {
	case a.IsControl() && a.IsTransactional():
		return "transaction control"
	case a.IsControl():
		return "control"
	case a.IsTransactional():
		return "transactional"
	}
	return "data"
}
