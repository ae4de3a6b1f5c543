// Package clienttable records who uses a broker: one entry for each open connection, and one for all
// the recently closed connections of a client. Its memory has a fixed bound, and no decision of the
// broker depends on it.
package clienttable

import (
	"time"

	"barnabas/core/ordered"
	"barnabas/core/task"
)

const (
	maxOpen   = 20_000 // entries of open connections; further connections have none until some close
	maxClosed = 2_000  // entries of closed connections; the oldest gives way
	maxUses   = 50_000 // topics and groups of all entries together

	// Retention is how long a client stays visible after its last connection has closed.
	Retention = 15 * time.Minute
)

// Table holds the entries of one broker. Its zero value needs only HasTopic.
type Table struct {
	HasTopic func(name string) bool

	open       ordered.Map[uint64, *Entry] // by sequence number, in the order of arrival
	closed     ordered.Map[uint64, *Entry] // by sequence number, in the order of departure
	byIdentity map[Identity]*Entry         // the closed entries
	sequence   uint64
	uses       int
}

// Open returns an entry for a connection, or nil if the table is full.
func (t *Table) Open(address string, opened task.Instant) *Entry {
	if t.IsFull() {
		return nil
	}
	t.sequence++
	e := &Entry{table: t, key: t.sequence, address: address, first: opened, last: opened, connections: 1}
	t.open.Set(e.key, e)
	return e
}

// IsFull reports whether a further connection would get no entry.
func (t *Table) IsFull() bool { return t.open.Len() >= maxOpen }

// Close records that the entry's connection has ended. The closed connections of a client share one
// entry, so a client that connects for each request displaces no other.
func (e *Entry) Close(now task.Instant) {
	t := e.table
	t.open.Delete(e.key)
	t.expire(now)
	e.isClosed, e.last = true, now
	if earlier := t.byIdentity[e.Identity]; earlier != nil {
		t.closed.Delete(earlier.key)
		earlier.absorb(e, now)
		e = earlier
	} else if t.closed.Len() >= maxClosed {
		t.removeOldest()
	}
	if t.byIdentity == nil {
		t.byIdentity = make(map[Identity]*Entry)
	}
	t.sequence++
	e.key, t.byIdentity[e.Identity] = t.sequence, e
	t.closed.Set(e.key, e)
}

func (t *Table) oldest() *Entry { return t.closed.At(t.closed.Keys()[0]) }

func (t *Table) expire(now task.Instant) {
	for t.closed.Len() > 0 && now.Sub(t.oldest().last) > Retention {
		t.removeOldest()
	}
}

func (t *Table) removeOldest() {
	e := t.oldest()
	t.closed.Delete(e.key)
	delete(t.byIdentity, e.Identity)
	e.discard()
}

// admitUse reserves room for one more topic or group. Open connections take it from closed ones.
func (t *Table) admitUse(by *Entry) bool {
	for t.uses >= maxUses && !by.isClosed && t.closed.Len() > 0 {
		t.removeOldest()
	}
	if t.uses >= maxUses {
		return false
	}
	t.uses++
	return true
}

// Entries returns all entries. The closed ones come last, so a caller that waits between entries finds
// there the counts of a connection that has closed before its turn.
func (t *Table) Entries(now task.Instant) (entries []*Entry) {
	t.expire(now)
	for _, m := range []*ordered.Map[uint64, *Entry]{&t.open, &t.closed} {
		for _, e := range m.All {
			entries = append(entries, e)
		}
	}
	return entries
}
