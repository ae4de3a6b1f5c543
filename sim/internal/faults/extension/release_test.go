package extension

import (
	"reflect"
	"testing"

	"barnabas/core/protocol"
)

func TestDropKeepsWhatTheReleaseHas(t *testing.T) {
	fetch := func(needsCompleteLog bool, startBySize int64) protocol.Message {
		p := protocol.FetchPartition{FetchOffset: 7, NeedsCompleteLog: needsCompleteLog, StartBySize: startBySize}
		return &protocol.FetchRequest{Topics: []protocol.FetchTopic{{Partitions: []protocol.FetchPartition{p}}}}
	}
	verdict := func(slow ...int32) protocol.Message {
		return &protocol.BrokerHeartbeatResponse{Health: &protocol.BrokerHeartbeatHealth{HasGivenWay: true, SlowBrokers: slow}}
	}
	header := func(recipient string, expiresMs int64) protocol.Message {
		return &protocol.RequestHeader{CorrelationId: 7, Recipient: recipient, ExpiresMs: expiresMs}
	}
	for _, test := range []struct {
		release string
		m, want protocol.Message
	}{
		{"0.6", fetch(true, 5), fetch(false, -2)},
		{"0.7", fetch(true, 5), fetch(true, -2)},
		{"0.10", fetch(true, 5), fetch(true, 5)},
		{"0.6", verdict(2), &protocol.BrokerHeartbeatResponse{}},
		{"0.7", verdict(2), verdict()},
		{"0.8", verdict(2), verdict(2)},
		{"0.4", header("2", 100), header("", 0)},
		{"0.7", header("2", 100), header("2", 0)},
		{"1.0", header("2", 100), header("2", 100)},
	} {
		r, ok := ParseRelease(test.release)
		r.Drop(test.m)
		if !ok || !reflect.DeepEqual(test.m, test.want) {
			t.Errorf("release %s: got %+v, want %+v", test.release, test.m, test.want)
		}
	}
}
