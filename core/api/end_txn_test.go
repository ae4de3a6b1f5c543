package api_test

import (
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/wire"
)

func (r txnHarness) expectOver(peer *wire.Peer, m protocol.Message, version int16, want protocol.Error) {
	r.t.Helper()
	q := r.sendOver(peer, version, m)[0]
	r.waitUntil("the response", func() bool { return q.done })
	if q.err != nil || codeIn(q.response) != want {
		r.t.Fatalf("%T: got %+v and the error %v, want %s", m, q.response, q.err, want.Name())
	}
}

func (r txnHarness) handshake(peer *wire.Peer, version int16) *wire.Peer {
	r.t.Helper()
	m := protocol.NewApiVersionsRequest()
	m.ClientSoftwareName, m.ClientSoftwareVersion = "test", "1"
	r.expectOver(peer, m, version, protocol.ErrNone)
	return peer
}

func TestEndTxnOnAConnectionFromBeforeTheTransaction(t *testing.T) {
	for _, test := range []struct {
		name                         string
		handshakeVersion, endVersion int16
		addsOffsets, isUsed          bool
		want                         protocol.Error
	}{
		{"unused", 3, 4, false, false, protocol.ErrCoordinatorLoadInProgress},
		{"unused, only offsets", 3, 4, true, false, protocol.ErrCoordinatorLoadInProgress},
		{"used for partitions", 3, 4, false, true, protocol.ErrNone},
		{"used for offsets", 3, 4, true, true, protocol.ErrNone},
		{"KIP-890", 3, 5, false, false, protocol.ErrNone},
		{"without KIP-511", 2, 4, false, false, protocol.ErrCoordinatorLoadInProgress},
	} {
		t.Run(test.name, func(t *testing.T) {
			r := newTxnHarness(t)
			peer, add := r.handshake(r.peer(), test.handshakeVersion), protocol.Message(r.addRequest())
			if test.addsOffsets {
				add = &protocol.AddOffsetsToTxnRequest{TransactionalId: "shop", ProducerId: r.producer, GroupId: "billing"}
			}
			r.expect("first request", add, 3, protocol.ErrNone)
			if test.isUsed {
				r.expectOver(peer, add, 3, protocol.ErrCoordinatorLoadInProgress)
				r.expectOver(peer, add, 3, protocol.ErrNone)
			}
			r.handshake(peer, test.handshakeVersion) // may have been delayed together with the EndTxn
			r.expectOver(peer, r.commitRequest(), test.endVersion, test.want)
		})
	}
}

func TestEndTxnOfALargePoolSucceeds(t *testing.T) {
	r := newTxnHarness(t)
	var pool [16]*wire.Peer
	for i := range pool {
		pool[i] = r.handshake(r.peer(), 3)
	}
	r.expect("AddPartitionsToTxn", r.addRequest(), 3, protocol.ErrNone)
	for _, peer := range pool {
		r.expectOver(peer, r.commitRequest(), 3, protocol.ErrCoordinatorLoadInProgress)
	}
	r.expectOver(pool[0], r.commitRequest(), 3, protocol.ErrNone)
}
