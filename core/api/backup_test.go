package api_test

import (
	"bytes"
	"testing"
	"time"

	"barnabas/core/api"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

func backupRequest(q protocol.BackupQuery) *protocol.DescribeClusterRequest {
	m := protocol.NewDescribeClusterRequest()
	m.Backup = &q
	return m
}

func TestHoldOfCommits(t *testing.T) {
	for _, test := range []struct {
		name              string
		next              protocol.BackupQuery
		isHolder, isAbort bool
		want              time.Duration
	}{
		{"the holder ends it", protocol.BackupQuery{EndsHold: true}, true, false, time.Second},
		{"another connection cannot end it", protocol.BackupQuery{EndsHold: true}, false, false, 5 * time.Second},
		{"it cannot be extended", protocol.BackupQuery{HoldMs: 60_000}, true, false, 5 * time.Second},
		{"an abort does not wait", protocol.BackupQuery{}, true, true, time.Second},
	} {
		t.Run(test.name, func(t *testing.T) {
			r := newTxnHarness(t)
			r.expect("batch", r.produceRequest(0), 12, protocol.ErrNone)
			peer, end, began := r.peer(), r.commitRequest(), r.machine.Kernel.Now()
			r.expectOver(peer, backupRequest(protocol.BackupQuery{HoldMs: 60_000}), 2, protocol.ErrNone)
			end.Committed = !test.isAbort
			call := r.sendOver(r.peer(), 5, end)[0]
			r.advance(time.Second)
			if call.done != test.isAbort {
				t.Fatalf("EndTxn is done during the hold: got %t, want %t", call.done, test.isAbort)
			}
			if !test.isHolder {
				peer = r.peer()
			}
			r.expectOver(peer, backupRequest(test.next), 2, protocol.ErrNone)
			r.waitUntil("EndTxn", func() bool { return call.done })
			if got := r.machine.Kernel.Now().Sub(began).Round(time.Second); got != test.want || codeIn(call.response) != protocol.ErrNone {
				t.Errorf("got %+v after %v, want success after %v", call.response, got, test.want)
			}
		})
	}
}

func TestBackupNeedsClusterAction(t *testing.T) {
	r := newTxnHarness(t)
	r.authorizer = func(_ *wire.Request, a api.Action) bool { return a.Operation != api.OperationClusterAction }
	r.expect("batch", r.produceRequest(0), 12, protocol.ErrNone)
	response := r.request(backupRequest(protocol.BackupQuery{ExportsMetadata: true, HoldMs: 5000}), 2).(*protocol.DescribeClusterResponse)
	call := r.send(r.commitRequest(), 5)
	r.advance(time.Second)
	if response.ErrorCode != protocol.ErrClusterAuthorizationFailed || response.Backup != nil || !call.done {
		t.Errorf("got %+v, want a denial; the next commit is done: %t", response, call.done)
	}
}

func TestMetadataExportOmitsSecretConfigs(t *testing.T) {
	r := newScriptedHarness(t)
	for _, name := range []string{"listener.name.a.ssl.key.password", "log.retention.ms"} {
		r.publish(protocol.Record{Message: &protocol.ConfigRecord{
			ResourceType: metadata.ResourceBroker, ResourceName: "7", Name: name, Value: protocol.String("1000"),
		}})
	}
	got := r.request(backupRequest(protocol.BackupQuery{ExportsMetadata: true}), 2).(*protocol.DescribeClusterResponse).Backup.Metadata
	if bytes.Contains(got, []byte("password")) || !bytes.Contains(got, []byte("log.retention.ms")) {
		t.Errorf("got %q, want only the config that is not secret", got)
	}
}
