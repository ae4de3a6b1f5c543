package journal

import (
	"barnabas/core/env"
	"barnabas/core/task"
)

// segmentReader reads whole segments, with one segment of read-ahead. It reuses two buffers,
// because faulting in fresh memory costs more than the read.
type segmentReader struct {
	disk     env.Disk
	segments []*segment
	buffers  [2][]byte
	ahead    *task.Pending[int] // the read-ahead of segment number
	number   uint32
}

func (r *segmentReader) buffer(s *segment) []byte { return r.buffers[s.number%2][:s.bytes] }

// start starts reading a segment into its buffer.
func (r *segmentReader) start(s *segment) {
	which := s.number % 2
	if len(r.buffers[which]) < int(s.bytes) {
		if r.buffers[which] != nil {
			r.disk.FreeBuffer(r.buffers[which])
		}
		r.buffers[which] = r.disk.Buffer(int(s.bytes))
	}
	r.number, r.ahead = s.number, s.file.ReadAt(r.buffer(s), 0)
}

// read returns a segment's bytes, padded with zeros, and starts reading the next segment. The bytes
// are valid until the next call.
func (r *segmentReader) read(t *task.Task, s *segment) ([]byte, error) {
	if r.ahead == nil || r.number != s.number {
		r.drain(t)
		r.start(s)
	}
	n, err := r.ahead.Wait(t)
	r.ahead = nil
	if err != nil {
		return nil, err
	}
	memory := r.buffer(s)
	clear(memory[n:])
	if next := int(s.number-r.segments[0].number) + 1; next < len(r.segments) {
		r.start(r.segments[next])
	}
	return memory, nil
}

// drain waits for an abandoned read, which owns its buffer until it completes.
func (r *segmentReader) drain(t *task.Task) {
	if r.ahead != nil {
		_, _ = r.ahead.Wait(t)
		r.ahead = nil
	}
}

// close frees the buffers.
func (r *segmentReader) close(t *task.Task) {
	r.drain(t)
	for i, b := range r.buffers {
		if b != nil {
			r.disk.FreeBuffer(b)
			r.buffers[i] = nil
		}
	}
}
