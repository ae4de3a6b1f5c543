package api_test

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/protocol"
)

func (r *harness) describeClients() *protocol.DescribeClusterResponse {
	m := protocol.NewDescribeClusterRequest()
	m.IncludesClients = true
	return r.request(m, 2).(*protocol.DescribeClusterResponse)
}

func TestClientTableShowsWhatAConnectionDid(t *testing.T) {
	r := newScriptedHarness(t)
	r.publish(topic("orders", 1, []int32{1}, []int32{1})...)
	peer, handshake, records := r.peer(), protocol.NewApiVersionsRequest(), batch("a", "b")
	handshake.ClientSoftwareName, handshake.ClientSoftwareVersion = "library", "1.2"
	r.sendOver(peer, 3, handshake)
	r.sendOver(peer, 9, produce("orders", 1, records, 9), produce("missing", 1, records, 9))
	r.advance(time.Second)
	for _, isClosed := range []bool{false, true} {
		entries := r.describeClients().Clients.Entries
		at := slices.IndexFunc(entries, func(e protocol.ClientEntry) bool { return e.Software == "library" })
		if at < 0 {
			t.Fatalf("the client is not among %+v", entries)
		}
		e := entries[at]
		if e.ClientId != "test" || e.User != "ANONYMOUS" || e.SoftwareVersion != "1.2" || e.IsClosed != isClosed {
			t.Errorf("closed %t: got %+v", isClosed, e)
		}
		if e.Total.Requests != 3 || e.Total.BytesIn < int64(2*len(records)) || e.Total.BytesOut == 0 || e.Recent != e.Total {
			t.Errorf("counts: got %+v, of which recent %+v", e.Total, e.Recent)
		}
		if e.Total.Errors != 1 || protocol.Error(e.LastError) != protocol.ErrUnknownTopicOrPartition {
			t.Errorf("errors: got %d, the last %v", e.Total.Errors, protocol.Error(e.LastError))
		}
		if len(e.Uses) != 1 || e.Uses[0].Name != "orders" || e.Uses[0].Bytes != int64(len(records)) {
			t.Errorf("uses: got %+v, want %d bytes written to orders", e.Uses, len(records))
		}
		r.clientMachine.Do(peer.Close)
		r.advance(time.Second)
	}
}

func TestClientTableNeedsDescribeOnTheCluster(t *testing.T) {
	r := newHarness(t)
	r.authorizer = denyTopic("")
	if response := r.describeClients(); response.ErrorCode != protocol.ErrClusterAuthorizationFailed || response.Clients != nil {
		t.Errorf("got %v and %+v, want CLUSTER_AUTHORIZATION_FAILED and no clients", response.ErrorCode, response.Clients)
	}
}
