package iosched

import (
	"barnabas/core/env"
	"barnabas/core/internal/ioclass"
	"barnabas/core/task"
)

// kind is the method of env.File or env.Disk that an operation performs.
type kind uint8

const (
	syncFile kind = iota
	syncDir
	syncAll
	readAt
	readCached
	view
	writeAt
	writeParts
	writeCached
	writeSync
)

func (k kind) isTransfer() bool { return k >= readAt }

func (k kind) isWrite() bool { return k >= writeAt }

func (k kind) isRead() bool { return k.isTransfer() && !k.isWrite() }

// operation is one call of a method, which the host performs in one or more pieces.
type operation struct {
	scheduler *Scheduler
	kind      kind
	class     ioclass.Class
	isCached  bool // it needs only the page cache

	file       *file // nil for syncDir and syncAll
	dir        string
	offset     int64
	size       int
	buffer     []byte
	parts      [][]byte
	dirtyBytes int // what a sync has to flush

	started, piecesInFlight    int
	submittedAt, lastStartedAt task.Instant
	needsSync                  bool // the pieces of a writeSync were not synced
	validBytes                 int  // the prefix that no piece has failed to transfer
	err                        error
	deviceBytes                int64 // what a read has taken from the device

	// The kind determines which of these the caller has.
	done task.Pending[task.Done]
	read task.Pending[int]
	view *viewRequest
}

// poolSize bounds the operations and the pieces that are kept for reuse.
const poolSize = 64

func (s *Scheduler) newOperation(k kind, f *file, offset int64, size int) *operation {
	var o *operation
	if last := len(s.freeOperations) - 1; last >= 0 {
		o, s.freeOperations = s.freeOperations[last], s.freeOperations[:last]
	} else {
		o = new(operation)
	}
	*o = operation{
		scheduler: s, kind: k, class: ioclass.Of(s.host.Loop), file: f, offset: offset, size: size, validBytes: size,
		submittedAt: s.host.Loop.Now(),
	}
	if f != nil {
		f.retain()
	}
	return o
}

// TakeBack implements task.Owner.
func (o *operation) TakeBack() {
	o.file, o.buffer, o.parts = nil, nil, nil
	if s := o.scheduler; len(s.freeOperations) < poolSize {
		s.freeOperations = append(s.freeOperations, o)
	}
}

// cost returns what a piece of the given size counts for.
func (o *operation) cost(size int) int { return max(size, o.dirtyBytes, operationCost) }

// nextPieceSize returns the size of the next piece. Two pieces fit into a share, so that the device has
// work when one completes. A write that is alone cannot use the second, and gets the whole share.
func (o *operation) nextPieceSize(share int, isAlone bool) int {
	left, size := o.size-o.started, share/2
	if o.kind.isWrite() && isAlone {
		size = share
	}
	size = max(size, min(smallCost, o.scheduler.windowSize)) &^ (env.BlockBytes - 1)
	if left <= size+size/4 {
		return left
	}
	return size
}

// advance continues the operation after one of its pieces has completed.
func (o *operation) advance() {
	s := o.scheduler
	isUnfinished := o.started < o.size
	switch {
	case o.kind.isWrite() && o.err == nil && (isUnfinished || o.needsSync):
		s.lanes[o.class].queue.Push(o)
	case o.kind.isWrite() || !isUnfinished && o.piecesInFlight == 0:
		o.complete()
	}
}

func (o *operation) complete() {
	o.scheduler.account(o)
	if o.file != nil {
		if o.kind.isWrite() && o.isCached {
			o.file.dirtyBytes = min(o.file.dirtyBytes+o.size, dirtyCeiling)
		}
		o.file.release()
	}
	switch o.kind {
	case view:
		o.completeView()
	case readAt, readCached:
		o.read.Complete(o.validBytes, o.err)
	default:
		o.done.Complete(task.Done{}, o.err)
	}
}
