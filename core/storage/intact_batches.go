package storage

import (
	"encoding/binary"
	"errors"

	"barnabas/core/env"
	"barnabas/core/internal/knob"
	"barnabas/core/record"
	"barnabas/core/task"
)

// EachIntactBatch calls visit for each batch with a valid CRC in a file of the given size, and skips
// all other bytes. read must fill its buffer from the position. The first error ends the iteration.
func EachIntactBatch(size int64, read func(p []byte, at int64) error, visit func(*record.Header, []byte) error) error {
	return scanIntactBatches(0, size, read, func(h *record.Header, p []byte, _ int64) error { return visit(h, p) })
}

// eachIntactBatchIn is EachIntactBatch for a range of an open file. visit also gets the position.
func eachIntactBatchIn(t *task.Task, file env.File, from, to int64, visit func(*record.Header, []byte, int64)) error {
	//core:task scanIntactBatches calls it before it returns
	read := func(p []byte, at int64) error { return readOrZero(t, file, p, at) }
	return scanIntactBatches(from, to, read, func(h *record.Header, p []byte, at int64) error {
		visit(h, p, at)
		return nil
	})
}

func scanIntactBatches(
	from, size int64, read func([]byte, int64) error, visit func(*record.Header, []byte, int64) error,
) error {
	scanBytes := int64(knob.ScanBytes.Of(nil))
	var p []byte       // the file from position at on
	expectedAt := from // the end of the last intact batch
	for at, need := from, int64(record.HeaderBytes); size-at >= record.HeaderBytes; {
		if int64(len(p)) < need {
			p = make([]byte, min(max(need, scanBytes), size-at))
			if err := read(p, at); err != nil {
				return err
			}
		}
		step, length := int64(1), int64(binary.BigEndian.Uint32(p[8:]))+12
		isHeader := p[16] == 2 && length >= record.HeaderBytes && length <= size-at // 2 is the magic byte
		// The records of a corrupt batch can resemble a thousand headers, and checking one may read the
		// rest of the file. So a large batch in an unexpected place needs a base offset below 2^48.
		isPlausible := at == expectedAt || length <= scanBytes || binary.BigEndian.Uint16(p) == 0
		if isHeader && isPlausible {
			if need = length; int64(len(p)) < need {
				continue
			}
			if h, err := record.Check(p[:length]); err == nil {
				if err := visit(&h, p[:length], at); err != nil {
					return err
				}
				step, expectedAt = length, at+length
			}
		}
		p, at, need = p[step:], at+step, record.HeaderBytes
	}
	return nil
}

// readOrZero fills p from the file, with zeros for unreadable blocks.
func readOrZero(t *task.Task, file env.File, p []byte, at int64) error {
	if _, err := file.ReadAt(p, at).Wait(t); !errors.Is(err, env.ErrIO) {
		return err
	}
	for len(p) > 0 {
		n := min(len(p), env.BlockBytes-int(at%env.BlockBytes))
		if _, err := file.ReadAt(p[:n], at).Wait(t); err != nil {
			clear(p[:n])
		}
		p, at = p[n:], at+int64(n)
	}
	return nil
}
