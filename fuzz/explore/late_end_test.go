package explore_test

import (
	"fmt"
	"testing"

	"barnabas/fuzz/explore"
)

type lateEndFlaw int8

const (
	followsS35 lateEndFlaw = iota
	endsOnAnyConnection
	trustsAfterFailover
	trustsEarlierConnections
	forgetsRejection
)

// txnRequest numbers a producer's requests: 1 adds a partition to the first transaction, 2 commits
// it, 3 adds one to the second, and so on. 0 is no request.
type txnRequest int8

const lastTxnRequest txnRequest = 6

func (r txnRequest) isEnd() bool       { return r%2 == 0 }
func (r txnRequest) transaction() int8 { return int8(r+1) / 2 }

func (r txnRequest) String() string {
	if r.isEnd() {
		return fmt.Sprint("EndTxn ", r.transaction())
	}
	return fmt.Sprint("AddPartitionsToTxn ", r.transaction())
}

type txnConnection struct {
	isOpen, isAbandoned bool
	isAwaited           bool
	inFlight            txnRequest
	hasSucceeded        bool // the response that the producer has yet to read
	isCurrent           bool // the coordinator accepts a request on it
	wasRejected         bool // since the coordinator last accepted a request or was loaded
}

// lateEnd is a coordinator and a producer whose epoch never changes. The producer may use any open
// connection, as a pool does, and abandons a connection whose request it gives up on.
type lateEnd struct {
	flaw        lateEndFlaw
	connections [4]txnConnection
	next        txnRequest
	isWaiting   bool
	ongoing     int8 // the newest transaction that has added to the coordinator's open one, or 0
}

const (
	txnConnect explore.Move = iota
	txnSend
	txnDeliver
	txnReceive
	txnAbandon
	txnFailOver
	txnMoveKinds
)

func (w lateEnd) Moves(into []explore.Move) []explore.Move {
	for i, c := range w.connections {
		for kind, isPossible := range []bool{
			txnConnect:  !c.isOpen,
			txnSend:     c.isOpen && !c.isAbandoned && !w.isWaiting && w.next <= lastTxnRequest,
			txnDeliver:  c.inFlight != 0,
			txnReceive:  c.isAwaited && c.inFlight == 0,
			txnAbandon:  c.isAwaited,
			txnFailOver: i == 0,
		} {
			if isPossible {
				into = append(into, explore.Move(i)*txnMoveKinds+explore.Move(kind))
			}
		}
	}
	return into
}

func (w lateEnd) After(m explore.Move) (_ lateEnd, err error) {
	switch c := &w.connections[m/txnMoveKinds]; m % txnMoveKinds {
	case txnConnect:
		c.isOpen, c.isCurrent = true, true
	case txnSend:
		c.inFlight, c.isAwaited, w.isWaiting = w.next, true, true
	case txnDeliver:
		err = w.deliver(c)
	case txnReceive:
		if c.hasSucceeded {
			w.next++
		}
		c.isAwaited, c.hasSucceeded, w.isWaiting = false, false, false
	case txnAbandon:
		c.isAbandoned, c.isAwaited, c.hasSucceeded, w.isWaiting = true, false, false, false
	case txnFailOver:
		w.resetConnections(w.flaw == trustsAfterFailover)
	}
	return w, err
}

func (w *lateEnd) resetConnections(areCurrent bool) {
	for i := range w.connections {
		w.connections[i].isCurrent, w.connections[i].wasRejected = areCurrent, false
	}
}

func (w *lateEnd) deliver(c *txnConnection) error {
	r := c.inFlight
	c.inFlight, c.hasSucceeded = 0, c.isAwaited
	if !c.isCurrent && w.flaw != endsOnAnyConnection {
		if c.wasRejected {
			return fmt.Errorf("%v is rejected twice on one connection", r)
		}
		c.hasSucceeded, c.wasRejected, c.isCurrent = false, true, w.flaw != forgetsRejection
		return nil
	}
	if w.flaw != trustsEarlierConnections {
		w.resetConnections(false)
	}
	c.isCurrent = true
	switch {
	case r.transaction() < w.next.transaction() && !r.isEnd():
		return fmt.Errorf("%v takes effect after its transaction", r)
	case !r.isEnd():
		w.ongoing = r.transaction()
	case w.ongoing == 0: // the retry of a commit
	case r.transaction() < w.ongoing:
		return fmt.Errorf("%v ends transaction %d", r, w.ongoing)
	default:
		w.ongoing = 0
	}
	return nil
}

// Key does not depend on the order of the connections.
func (w lateEnd) Key() uint64 {
	key := mix(0, int8(w.next), w.ongoing)
	for _, c := range w.connections {
		flags := toInt(c.isOpen) | toInt(c.isAbandoned)<<1 | toInt(c.isAwaited)<<2 |
			toInt(c.hasSucceeded)<<3 | toInt(c.isCurrent)<<4 | toInt(c.wasRejected)<<5
		key += mix(1, int8(c.inFlight), int8(flags))
	}
	return key
}

func (w lateEnd) Tell(m explore.Move) string {
	i := m / txnMoveKinds
	return []string{
		txnConnect:  fmt.Sprintf("the producer opens connection %d", i),
		txnSend:     fmt.Sprintf("the producer sends %v on connection %d", w.next, i),
		txnDeliver:  fmt.Sprintf("the coordinator receives %v on connection %d", w.connections[i].inFlight, i),
		txnReceive:  fmt.Sprintf("the producer reads the response on connection %d", i),
		txnAbandon:  fmt.Sprintf("the producer times out, and abandons connection %d", i),
		txnFailOver: "the coordinator moves away and back",
	}[m%txnMoveKinds]
}

// No request takes effect in a later transaction, and a retry on the same connection is accepted (rule S35).
func TestLateEndInvariants(t *testing.T) {
	r := explore.Walk(lateEnd{flaw: followsS35, next: 1}, maxStates)
	if t.Log(r); !r.Complete {
		t.Fail()
	}
}

func TestLateEndNeedsItsRules(t *testing.T) {
	for _, test := range []struct {
		name string
		flaw lateEndFlaw
	}{
		{"end-on-any-connection", endsOnAnyConnection},
		{"trust-connections-after-failover", trustsAfterFailover},
		{"trust-earlier-connections", trustsEarlierConnections},
		{"reject-end-again", forgetsRejection},
	} {
		t.Run(test.name, func(t *testing.T) {
			r := explore.Walk(lateEnd{flaw: test.flaw, next: 1}, maxStates)
			if t.Log(r); r.Err == nil {
				t.Error("got no counterexample")
			}
		})
	}
}
