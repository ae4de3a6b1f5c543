package iosched

import (
	"barnabas/core/env"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// piece is a part of an operation that the host is performing.
type piece struct {
	operation  *operation
	from, size int // within the operation

	lane              *lane // nil if the piece is not in the window
	issuedIndex       int   // in Scheduler.issued
	occupancy         int
	startedAt         task.Instant
	transferredBefore int64 // Scheduler.transferred at that time
	isAlone           bool  // it is small, and little else was in flight

	result interface{ Release() }
	onDone func(task.Done, error) // bound once
	onRead func(int, error)       // bound once
}

func (s *Scheduler) newPiece() *piece {
	if last := len(s.freePieces) - 1; last >= 0 {
		p := s.freePieces[last]
		s.freePieces = s.freePieces[:last]
		return p
	}
	p := new(piece)
	p.onDone, p.onRead = func(_ task.Done, err error) { p.complete(p.size, err) }, p.complete
	return p
}

// issue calls the host.
func (p *piece) issue() {
	o := p.operation
	at, isWhole := o.offset+int64(p.from), p.size == o.size
	if !isWhole {
		o.scheduler.host.Probe.Hit(simhook.ProbeIOSplit)
	}
	switch {
	case o.kind == syncDir:
		p.await(o.scheduler.Disk.SyncDir(o.dir))
	case o.kind == syncAll:
		p.await(o.scheduler.Disk.SyncAll())
	case o.kind == syncFile || o.needsSync && p.size == 0:
		o.needsSync = false
		p.await(o.file.File.Sync())
	case o.kind == readAt:
		p.awaitRead(o.file.File.ReadAt(p.bytes(), at))
	case o.kind == readCached:
		p.awaitRead(o.file.File.ReadCached(p.bytes(), at))
	case o.kind == view:
		p.issueView()
	case o.kind == writeParts && isWhole:
		p.await(o.file.File.WriteParts(o.parts, at))
	case o.kind == writeParts:
		p.await(o.file.File.WriteParts(sliceParts(o.parts, p.from, p.size), at))
	case o.kind == writeCached:
		p.await(o.file.File.WriteCached(p.bytes(), at))
	case o.kind == writeSync && isWhole:
		p.await(o.file.File.WriteSync(p.bytes(), at))
	default:
		o.needsSync = o.kind == writeSync // one sync follows as an empty piece
		p.await(o.file.File.WriteAt(p.bytes(), at))
	}
}

func (p *piece) bytes() []byte { return p.operation.buffer[p.from : p.from+p.size] }

func (p *piece) await(result *task.Pending[task.Done]) {
	p.result = result
	result.Then(p.onDone)
}

func (p *piece) awaitRead(result *task.Pending[int]) {
	p.result = result
	result.Then(p.onRead)
}

// complete handles the host's result. Reads complete in any order, and the first piece in the file that
// is short or has failed determines the operation's result.
func (p *piece) complete(bytes int, err error) {
	o, s := p.operation, p.operation.scheduler
	p.result.Release()
	s.removeIssued(p)
	if p.lane != nil {
		p.lane.remove(p)
	}
	if !o.isCached {
		s.inFlight -= o.cost(p.size)
	}
	if err != nil {
		bytes = 0
	}
	transferred, isHit := bytes, false
	if o.kind.isRead() {
		var counted int64
		counted, transferred = o.file.deviceBytes(bytes, o.isCached)
		o.deviceBytes += counted
		isHit = transferred == 0 && bytes > 0
	}
	if err == nil && !o.isCached && !isHit {
		s.observe(p, transferred)
	}
	if end := p.from + bytes; (err != nil || bytes < p.size) && end <= o.validBytes {
		o.validBytes, o.err = end, err
	}
	p.operation, p.result = nil, nil
	if len(s.freePieces) < poolSize {
		s.freePieces = append(s.freePieces, p)
	}
	o.piecesInFlight--
	o.advance()
	s.dispatch()
}

// sliceParts returns a range of the concatenated parts.
func sliceParts(parts [][]byte, from, size int) (sliced [][]byte) {
	for _, part := range parts {
		skipped := min(from, len(part))
		taken := min(size, len(part)-skipped)
		if taken > 0 {
			sliced = append(sliced, part[skipped:skipped+taken])
		}
		from, size = from-skipped, size-taken
	}
	return sliced
}

func isWholeBlocks(offset int64, size int) bool {
	return offset%env.BlockBytes == 0 && size%env.BlockBytes == 0
}
