package clienttable

import (
	"math/bits"
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/task"
)

const (
	maxNameBytes    = 255   // longer names are truncated
	maxUsesPerEntry = 5_000 // so that one client cannot take the room of all others
)

// Identity is what the connections of one client have in common. Clients choose most of it.
type Identity struct {
	Host, User, ClientID      string
	Software, SoftwareVersion string
	IsBroker                  bool
}

// SetName stores a name that a client has chosen. It does not allocate if the name is unchanged.
func SetName(field *string, name string) {
	if name = truncate(name); *field != name {
		*field = strings.Clone(name)
	}
}

func truncate(name string) string { return name[:min(len(name), maxNameBytes)] }

// UseKind says how a client uses a topic or group. The values are those of protocol.ClientUse.
type UseKind int8

// The kinds of use.
const (
	Writes UseKind = iota
	Reads
	MemberOf
)

type useKey struct {
	kind UseKind
	name string
}

type use struct {
	useKey
	bytes int64
	last  task.Instant
}

// Entry describes an open connection, or the closed connections of one client.
type Entry struct {
	Identity // constant once the entry is closed

	table       *Table
	key         uint64
	address     string // of the latest connection
	first, last task.Instant
	connections int32
	meter       meter
	lastError   protocol.Error
	lastErrorOf int16 // the API key

	uses        []*use // in the order of their first occurrence
	usesByKey   map[useKey]*use
	latestUse   *use // saves the lookup for a client of one topic
	omitsUses   bool
	isClosed    bool
	isDiscarded bool // no longer in the table
}

// Count adds to the entry's traffic.
func (e *Entry) Count(now task.Instant, c protocol.ClientCounts) {
	e.last = now
	e.meter.advance(now)
	add(&e.meter.total, &c)
}

// Reject counts a response with an error.
func (e *Entry) Reject(now task.Instant, apiKey int16, code protocol.Error) {
	e.Count(now, protocol.ClientCounts{Errors: 1})
	e.lastErrorOf, e.lastError = apiKey, code
}

// Use records that the client has used a topic or group, for that many bytes of records.
func (e *Entry) Use(now task.Instant, kind UseKind, name string, bytes int64) {
	key, u := useKey{kind, truncate(name)}, e.latestUse
	if u == nil || u.useKey != key {
		u = e.findOrAdd(key)
	}
	if u != nil {
		e.latestUse, u.bytes, u.last = u, u.bytes+bytes, max(u.last, now)
	}
}

// findOrAdd returns nil if there is no room.
func (e *Entry) findOrAdd(key useKey) *use {
	if u := e.usesByKey[key]; u != nil {
		return u
	}
	if len(e.uses) >= maxUsesPerEntry || !e.table.admitUse(e) {
		e.omitsUses = true
		return nil
	}
	if bits.OnesCount(uint(len(e.uses))) == 1 { // whenever the list has doubled, so the cost is amortized
		e.dropDeletedTopics()
	}
	if e.usesByKey == nil {
		e.usesByKey = make(map[useKey]*use)
	}
	u := &use{useKey: useKey{key.kind, strings.Clone(key.name)}}
	e.uses, e.usesByKey[u.useKey] = append(e.uses, u), u
	return u
}

func (e *Entry) dropDeletedTopics() {
	e.latestUse = nil
	e.uses = slices.DeleteFunc(e.uses, func(u *use) bool {
		isDeleted := u.kind != MemberOf && !e.table.HasTopic(u.name)
		if isDeleted {
			delete(e.usesByKey, u.useKey)
			e.table.uses--
		}
		return isDeleted
	})
}

// absorb adds a later connection of the same client.
func (e *Entry) absorb(later *Entry, now task.Instant) {
	uses := later.uses
	later.discard() // first, so that its room is free
	for _, u := range uses {
		e.Use(u.last, u.kind, u.name, u.bytes)
	}
	e.meter.absorb(&later.meter, now)
	e.address, e.first, e.last = later.address, min(e.first, later.first), now
	e.connections, e.omitsUses = max(e.connections, e.connections+1), e.omitsUses || later.omitsUses
	if later.lastError != protocol.ErrNone {
		e.lastErrorOf, e.lastError = later.lastErrorOf, later.lastError
	}
}

func (e *Entry) discard() {
	e.table.uses -= len(e.uses)
	e.uses, e.usesByKey, e.latestUse, e.isDiscarded = nil, nil, nil, true
}

// Describe returns false if the entry is no longer in the table.
func (e *Entry) Describe(now task.Instant) (protocol.ClientEntry, bool) {
	e.dropDeletedTopics()
	recent, span := e.meter.recent(now)
	row := protocol.ClientEntry{
		Address: e.address, User: e.User, ClientId: e.ClientID, Software: e.Software, SoftwareVersion: e.SoftwareVersion,
		IsBroker: e.IsBroker, IsClosed: e.isClosed, Connections: e.connections,
		AgeMs: now.Sub(e.first).Milliseconds(), IdleMs: now.Sub(e.last).Milliseconds(),
		Total: e.meter.total, Recent: recent, RecentMs: span.Milliseconds(),
		LastErrorApiKey: e.lastErrorOf, LastError: int16(e.lastError), OmitsUses: e.omitsUses,
	}
	for _, u := range e.uses {
		row.Uses = append(row.Uses, protocol.ClientUse{
			Kind: int8(u.kind), Name: u.name, Bytes: u.bytes, IdleMs: now.Sub(u.last).Milliseconds(),
		})
	}
	return row, !e.isDiscarded
}
