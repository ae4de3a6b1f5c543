package simstore

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/kernel"
)

// Op is an operation of env.Store.
type Op uint8

// The operations.
const (
	OpPut Op = iota
	OpGet
	OpList
	OpDelete
	NumOps
)

// String returns the operation's name in S3.
func (o Op) String() string { return [...]string{"PUT", "GET", "LIST", "DELETE"}[o] }

// Request is one operation of a client.
type Request struct {
	Op     Op
	Broker int32
	Name   string // the prefix of a List
	Offset int64  // of a Get
	Bytes  []byte // the client's buffer of a Put or Get
	Effect Effect
	Delay  time.Duration

	client   *client
	number   uint64 // among the broker's requests
	after    string
	limit    int
	complete func()

	content []byte
	listing env.Listing
	err     error
}

// streamStore is the random stream of this package.
const streamStore = env.StreamSimulator + 600

// choice keys the random choices about one request.
type choice uint64

const (
	choiceRule choice = iota
	choiceDelay
	choiceLatency
	choiceSurvivesSender
	choicePosition
	choiceOmitted
)

func (r *Request) random(n uint64, c choice, index uint64) uint64 {
	return r.client.store.kernel.Random.Below(n, streamStore, uint64(r.Broker), r.number, uint64(c), index)
}

// nanosPerByte corresponds to 80 MB/s on one connection.
const nanosPerByte = 12

// legs returns how long the request and its response travel without a fault.
func (r *Request) legs() (out, back time.Duration) {
	quarter := r.client.store.Latency / 4
	leg := func(index uint64) time.Duration {
		return quarter + time.Duration(r.random(uint64(2*quarter)+1, choiceLatency, index))
	}
	return leg(0), leg(1) + time.Duration(len(r.Bytes))*nanosPerByte
}

// begin counts the request, chooses its fault and sends it.
func (r *Request) begin() {
	s := r.client.store
	s.sent[r.Broker]++
	s.Requests[r.Op]++
	if r.number = s.sent[r.Broker]; r.Op == OpPut {
		s.BytesPut += uint64(len(r.Bytes))
	}
	if s.OnSend != nil {
		s.OnSend(r)
	}
	if s.applyRules(r); s.Intercept != nil {
		s.Intercept(r)
	}
	if !r.Effect.appliesTo(r.Op) {
		r.Effect = None
	}
	until := task.Never
	if r.Effect != Hold {
		until = r.transmit()
	}
	if r.Effect != None && s.OnFault != nil {
		s.OnFault(r, until)
	}
}

// Release sends a request that has the effect Hold. It gets the given effect instead.
func (r *Request) Release(e Effect) {
	if r.Effect = e; !e.appliesTo(r.Op) {
		r.Effect = None
	}
	r.transmit()
}

// transmit schedules the request's effect and its response, and returns when that arrives.
func (r *Request) transmit() task.Instant {
	k := r.client.store.kernel
	out, back := r.legs()
	switch r.Effect {
	case Slow:
		before := time.Duration(r.random(uint64(r.Delay)+1, choiceDelay, 1))
		out, back = out+before, back+r.Delay-before
	case Down, FailAfter:
		back += r.Delay
	case Late:
		k.At(k.Now().Add(out+r.Delay), r.execute)
	}
	respondAt := k.Now().Add(out + back)
	k.At(k.Now().Add(out), func() {
		switch r.Effect {
		case Down, Deny, Late, DenyDelete, Full:
		default:
			if r.client.isAlive() || r.random(2, choiceSurvivesSender, 0) == 0 {
				r.execute()
			}
		}
		r.respond(respondAt)
	})
	return respondAt
}

// execute applies the request to the store.
func (r *Request) execute() {
	s := r.client.store
	switch r.Op {
	case OpPut:
		if s.Write(r.Name, r.Bytes); s.OnPut != nil {
			content, _ := s.Read(r.Name)
			s.OnPut(r, content)
		}
	case OpDelete:
		if s.Remove(r.Name) && s.OnDelete != nil {
			s.OnDelete(r)
		}
	case OpGet:
		r.get()
	case OpList:
		r.list()
	}
}

func (r *Request) get() {
	s := r.client.store
	at, found := s.find(r.Name)
	if !found {
		r.err = env.ErrNotExist
		return
	}
	offset := r.Offset
	switch {
	case r.Effect == WrongRange && offset == 0:
		offset = 1
	case r.Effect == WrongRange:
		offset = 0
	case r.Effect == WrongObject:
		at = (at + 1) % len(s.objects)
	}
	content := s.objects[at].content
	content = content[min(offset, int64(len(content))):]
	content = content[:min(len(r.Bytes), len(content))]
	switch position := r.random(uint64(max(len(content), 1)), choicePosition, 0); {
	case len(content) == 0:
	case r.Effect == ShortRead:
		content = content[:position]
	case r.Effect == FlipBit:
		content = slices.Clone(content)
		content[position] ^= 1 << r.random(8, choicePosition, 1)
	}
	r.content = content
	s.BytesGot += uint64(len(content))
}

func (r *Request) list() {
	s, limit := r.client.store, r.limit
	when := s.kernel.Now()
	if r.Effect == Stale {
		when = when.Add(-min(r.Delay, MaxDelay))
	}
	all := s.listAsOf(when, r.Name, r.after)
	switch r.Effect {
	case Incomplete:
		all = slices.DeleteFunc(all, func(o env.ListedObject) bool {
			return r.random(3, choiceOmitted, kernel.HashBytes([]byte(o.Name))) == 0
		})
	case ShortPage:
		limit = 1 + int(r.random(uint64(max(min(limit, len(all)), 1)), choicePosition, 0))
	}
	r.listing = env.Listing{Objects: all[:min(limit, len(all))], More: len(all) > limit}
}

// respond delivers the response, if the process that sent the request is still running.
func (r *Request) respond(when task.Instant) {
	switch r.Effect {
	case Down, FailAfter, Late, Full:
		r.err = env.ErrStoreUnavailable
	case Deny, DenyDelete:
		r.err = env.ErrStoreDenied
	}
	if r.client.isAlive() {
		payload := kernel.HashBytes([]byte(r.Name)) + uint64(r.Op)<<8 + uint64(r.Effect) + uint64(len(r.content)+len(r.listing.Objects))<<16
		r.client.node.Deliver(when, kernel.KindStore, true, payload, response{r})
	}
}

// response is the input that completes a request.
type response struct{ *Request }

// Happen completes the request.
func (r response) Happen() {
	if s := r.client.store; r.Effect != None && s.OnFaultReceived != nil {
		s.OnFaultReceived(r.Request)
	}
	r.complete()
}

// What describes the response for the event log.
func (r response) What() string {
	if r.err != nil {
		return fmt.Sprintf("%v %s: %v", r.Op, r.Name, r.err)
	}
	return fmt.Sprintf("%v %s", r.Op, r.Name)
}
