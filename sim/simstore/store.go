// Package simstore simulates the object store of tiered storage.
//
// A run has one Store, which outlives all brokers. Each process gets a client of its own. A request
// travels to the store, takes effect there, and its response travels back, so concurrent requests
// take effect in any order. The requests of a killed process never complete, but may still take
// effect.
//
// Faults are injected by rules (Store.Inject), or into single requests (Store.Intercept). Objects
// can also be read and changed directly, which takes no time and notifies no observer.
package simstore

import (
	"slices"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/kernel"
)

// Store is the object store of a run.
type Store struct {
	// Latency is the mean round-trip time of a request, without the transfer of its bytes.
	Latency time.Duration
	// Requests counts the requests that were sent, including failed ones.
	Requests [NumOps]uint64
	// BytesPut and BytesGot count the bytes of all Puts that were sent, and of successful Gets.
	BytesPut, BytesGot uint64

	// Intercept, if set, is called when a request is sent, after the rules were applied. It may set
	// the request's Effect and Delay.
	Intercept func(*Request)
	// OnSend, if set, is called for each request when it is sent.
	OnSend func(*Request)
	// OnFault, if set, is called for each request with an effect. until is when the response
	// arrives, or task.Never for Hold.
	OnFault func(r *Request, until task.Instant)
	// OnFaultReceived, if set, is called when the client handles that response, which is later than
	// its arrival if the client's process was paused.
	OnFaultReceived func(r *Request)
	// OnPut, if set, is called after a Put has taken effect. It must not change the content.
	OnPut func(r *Request, content []byte)
	// OnDelete, if set, is called after a Delete has removed an object.
	OnDelete func(r *Request)

	kernel  *kernel.Kernel
	objects []object // sorted by name
	deleted []object // those that a stale listing may still show, oldest first
	rules   []Rule
	sent    map[int32]uint64 // requests by broker; keys their random choices
}

// object is a stored object. Its content is replaced as a whole, and never modified.
type object struct {
	name                 string
	content              []byte
	createdAt, deletedAt task.Instant
}

// defaultLatency is that of a store in the same data center.
const defaultLatency = 2 * time.Millisecond

// New returns an empty store.
func New(k *kernel.Kernel) *Store {
	return &Store{Latency: defaultLatency, kernel: k, sent: make(map[int32]uint64)}
}

// find returns the index of the first object whose name is not below the given one.
func (s *Store) find(name string) (at int, found bool) {
	return slices.BinarySearchFunc(s.objects, name, func(o object, name string) int { return strings.Compare(o.name, name) })
}

// Names returns the sorted names that begin with the prefix.
func (s *Store) Names(prefix string) (names []string) {
	for at, _ := s.find(prefix); at < len(s.objects) && strings.HasPrefix(s.objects[at].name, prefix); at++ {
		names = append(names, s.objects[at].name)
	}
	return names
}

// Read returns an object's content, which the caller must not change.
func (s *Store) Read(name string) (content []byte, found bool) {
	at, found := s.find(name)
	if !found {
		return nil, false
	}
	return s.objects[at].content, true
}

// Write creates or replaces an object with a copy of the content.
func (s *Store) Write(name string, content []byte) {
	at, found := s.find(name)
	if !found {
		s.objects = slices.Insert(s.objects, at, object{name: name, createdAt: s.kernel.Now()})
	}
	s.objects[at].content = slices.Clone(content)
}

// Remove deletes an object, and reports whether it existed.
func (s *Store) Remove(name string) bool {
	at, found := s.find(name)
	if !found {
		return false
	}
	gone := s.objects[at]
	gone.deletedAt = s.kernel.Now()
	for len(s.deleted) > 0 && gone.deletedAt.Sub(s.deleted[0].deletedAt) > MaxDelay {
		s.deleted = s.deleted[1:]
	}
	s.objects, s.deleted = slices.Delete(s.objects, at, at+1), append(s.deleted, gone)
	return true
}

// Corrupt flips a bit of an object's byte at the position, and reports whether that byte exists.
func (s *Store) Corrupt(name string, position int) bool {
	at, found := s.find(name)
	if !found || position < 0 || position >= len(s.objects[at].content) {
		return false
	}
	s.Write(name, s.objects[at].content)
	s.objects[at].content[position] ^= 1
	return true
}

// listAsOf returns the objects that had the prefix and sorted after a name at the given time.
func (s *Store) listAsOf(when task.Instant, prefix, after string) (all []env.ListedObject) {
	add := func(o *object) {
		if o.createdAt <= when && o.name > after && strings.HasPrefix(o.name, prefix) {
			all = append(all, env.ListedObject{Name: o.name, Bytes: int64(len(o.content))})
		}
	}
	for at, _ := s.find(max(prefix, after)); at < len(s.objects) && strings.HasPrefix(s.objects[at].name, prefix); at++ {
		add(&s.objects[at])
	}
	for i := len(s.deleted) - 1; i >= 0 && s.deleted[i].deletedAt > when; i-- {
		add(&s.deleted[i])
	}
	slices.SortStableFunc(all, func(a, b env.ListedObject) int { return strings.Compare(a.Name, b.Name) })
	return all
}
