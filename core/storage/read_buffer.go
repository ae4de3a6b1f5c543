package storage

import (
	"encoding/binary"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// wastedReadDivisor limits the part of a read that is discarded, because it belongs to a batch
// before or after the range.
const wastedReadDivisor = 16

// inlineVerifyDivisor is the ratio of the first read size to the most that a load verifies on the
// event loop. For less, waking a worker takes longer than the checksums.
const inlineVerifyDivisor = 4

// bufferRange makes the first read of a load, so that it ends at or shortly after a batch boundary,
// and verifies the batches. It returns an I/O error or errStale.
func (sc *scanner) bufferRange(t *task.Task) error {
	if sc.position >= sc.limit() {
		return nil
	}
	isAligned := sc.alignReadToBatch()
	if err := sc.refill(t, record.HeaderBytes); err != nil {
		return err
	}
	if !isAligned {
		if need := sc.bytesToBatchEnd(); need > 0 {
			if err := sc.refill(t, need); err != nil {
				return err
			}
		}
	}
	return sc.verifyBuffered(t)
}

// alignReadToBatch makes the next read end at a batch boundary known from the index, because a
// partial batch would be read twice. It reports whether the read ends at a boundary.
func (sc *scanner) alignReadToBatch() bool {
	base := sc.position &^ (env.BlockBytes - 1)
	end := base + uint32(roundUp(sc.readSize))
	if end >= sc.limit() {
		return true
	}
	if sc.segment.index == nil {
		return false
	}
	position := sc.segment.index.LookupPosition(end)
	if position > sc.position {
		sc.readSize = int(position - base)
	}
	return position > sc.position
}

// bytesToBatchEnd returns the distance to the end of the last, partly buffered batch, or 0 if
// discarding that part wastes little.
func (sc *scanner) bytesToBatchEnd() int {
	p := sc.buffered()
	for at := 0; len(p)-at >= max(record.HeaderBytes, len(p)/wastedReadDivisor) && p[at+16] == 2; {
		length := int(int32(binary.BigEndian.Uint32(p[at+8:]))) + 12
		if length < record.HeaderBytes || length > int(sc.limit()-sc.position)-at {
			break // the scan handles the corruption
		}
		if at += length; at > len(p) {
			return at
		}
	}
	return 0
}

// verifyBuffered checksums the buffered batches off the event loop, up to the first that is partial
// or corrupt. It returns errStale.
func (sc *scanner) verifyBuffered(t *task.Task) error {
	d, p := sc.log.directory, sc.buffered()
	if len(p) <= d.knobs.readBytes/inlineVerifyDivisor {
		return nil
	}
	verified, verifier := 0, sc.verifierAt(sc.position)
	_, _ = d.env.Work.Do(func(int) { verified = verifier.verify(p, nil) }).Wait(t)
	if verified > 0 && !sc.segment.sealed {
		d.env.Probe.Hit(simhook.ProbeVerifiedOffLoop)
	}
	sc.verifiedEnd = sc.position + uint32(verified)
	return sc.checkStale()
}
