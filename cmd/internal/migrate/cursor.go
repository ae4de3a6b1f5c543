package migrate

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/client"
	"barnabas/core/record"
)

// partitionLog is the range of one partition in one cluster that is compared.
type partitionLog struct {
	client.OffsetRange
	cluster cluster
	name    string
	fetch   func(offset int64) (batches.Fetched, error)
	read    *atomic.Int64 // counts the records read, for the progress line

	listStart func() (int64, error) // asks for the current start offset
}

// explain describes a failed read. It returns nil for nil.
func (l *partitionLog) explain(err error) error {
	if errors.Is(err, client.ErrCannotCount) {
		err = kerr.TopicAuthorizationFailed
	}
	return l.cluster.explain("read "+l.name, err)
}

// digest is a truncated SHA-256 hash.
type digest [16]byte

// entry stands for a committed record.
type entry struct {
	offset, timestamp int64
	key, content      digest // content covers the key, the value and the headers
	isTombstone       bool
	isHidden          bool // an aborted record or a marker; see cursor.showsHidden
}

// maxBufferedEntries bounds a cursor's memory, because a compressed fetch can hold any number of
// records.
const maxBufferedEntries = 1 << 16

// cursor iterates over the committed records of a log. After an error it has no more records.
type cursor struct {
	log      *partitionLog
	end      int64
	fetched  batches.Fetched // from its Offset on, not yet buffered
	buffered []entry
	err      error
	omits    func(entry) bool // optional

	lastFilled  int  // the number of entries in the previous buffer
	showsHidden bool // it also returns aborted records and transaction markers
}

// from returns a cursor at the first record at or after an offset.
func (l *partitionLog) from(offset int64) *cursor {
	return &cursor{log: l, end: l.End, fetched: batches.Fetched{Offset: max(offset, l.Start)}}
}

// clone returns an independent cursor at the same record.
func (c *cursor) clone() *cursor {
	other := *c
	other.buffered = slices.Clip(c.buffered)
	return &other
}

// peek returns the current record, if there is one.
func (c *cursor) peek() (entry, bool) {
	for len(c.buffered) == 0 {
		if c.err != nil || c.fetched.Offset >= c.end {
			return entry{}, false
		}
		c.err = c.log.explain(c.fill())
	}
	return c.buffered[0], true
}

// next returns the current record, and moves past it.
func (c *cursor) next() (entry, bool) {
	r, ok := c.peek()
	if ok {
		c.buffered = c.buffered[1:]
	}
	return r, ok
}

// skipTo moves to the next record that matches. It returns how many records it has skipped, and
// whether there is such a record.
func (c *cursor) skipTo(matches func(entry) bool) (skipped int, found bool) {
	for ; ; skipped++ {
		if r, ok := c.peek(); !ok || matches(r) {
			return skipped, ok
		}
		c.next()
	}
}

// count returns the number of records before an offset.
func (c *cursor) count(end int64) (int, error) {
	c.end = end
	n, _ := c.skipTo(func(entry) bool { return false })
	return n, c.err
}

// fill buffers the next records. It may find none, if there are only markers and aborted records.
func (c *cursor) fill() (err error) {
	offset := c.fetched.Offset
	if c.fetched.Batches == nil {
		if c.fetched, err = c.log.fetch(offset); err != nil {
			return err
		}
	}
	h := &hasher{Hash: sha256.New()}
	c.buffered = make([]entry, 0, c.lastFilled) // a clone may still use the previous buffer
	c.fetched.KeepsAborted = c.showsHidden
	c.fetched.Offset, err = c.fetched.Scan(time.Now().Add(client.RetryTimeout), func(r *batches.Record) bool {
		if r.Offset >= c.end || len(c.buffered) == maxBufferedEntries {
			return false
		}
		e := h.readEntry(r)
		if c.omits == nil || !c.omits(e) {
			c.buffered = append(c.buffered, e)
		}
		return true
	})
	c.lastFilled = len(c.buffered)
	c.log.read.Add(int64(len(c.buffered)))
	isExhausted := len(c.buffered) < maxBufferedEntries
	if c.showsHidden {
		c.addMarkers(offset)
	}
	if isExhausted {
		c.fetched.Batches = nil
	}
	if err == nil && c.fetched.Offset == offset {
		err = fmt.Errorf("the leader returned no complete batch at offset %d", offset)
	}
	if err != nil {
		c.buffered = nil
	}
	return err
}

// addMarkers buffers the markers from an offset up to the end of the last scan.
func (c *cursor) addMarkers(from int64) {
	rest := c.fetched.Batches
	for h, err := record.ParseHeader(rest); err == nil; h, err = record.ParseHeader(rest) {
		if offset := int64(h.BaseOffset); h.Attributes.IsControl() && from <= offset && offset < c.fetched.Offset {
			c.buffered = append(c.buffered, entry{offset: offset, isHidden: true})
		}
		rest = rest[h.Length:]
	}
	slices.SortFunc(c.buffered, func(a, b entry) int { return cmp.Compare(a.offset, b.offset) })
}

// hasher computes digests without allocating.
type hasher struct {
	hash.Hash
	scratch [sha256.Size]byte
}

func (h *hasher) readEntry(r *batches.Record) entry {
	e := entry{offset: r.Offset, timestamp: r.Timestamp, isHidden: r.IsAborted}
	addField := func() (isNull bool) { // the size delimits the field, and is -1 for null
		size := r.CopyField(h.Hash)
		h.Write(binary.BigEndian.AppendUint64(h.scratch[:0], uint64(size)))
		return size < 0
	}
	h.Reset()
	hasKey := !addField()
	e.key = digest(h.Sum(h.scratch[:0]))
	e.isTombstone = addField()
	for n := r.HeaderCount(); n > 0 && r.IsValid(); n-- {
		addField()
		addField()
	}
	e.content = digest(h.Sum(h.scratch[:0]))
	if !hasKey { // no later record supersedes this one
		e.key = e.content
	}
	return e
}
