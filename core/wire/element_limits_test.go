package wire_test

import (
	"slices"
	"strings"
	"testing"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// The limits here are those of released nodes. A request that is split to ElementsMax must pass
// their element limit, their decoding budget and socket.request.max.bytes.
func TestSplitRequestsAreAccepted(t *testing.T) {
	name := strings.Repeat("n", 249)
	for _, c := range []struct {
		key, version int16
		released     int
		build        func(elements int) protocol.Message
	}{
		{protocol.KeyAlterPartition, 3, 10_000, func(n int) protocol.Message {
			row := protocol.AlterPartitionRequestPartitionData{NewIsrWithEpochs: []protocol.BrokerState{{}}}
			topic := protocol.AlterPartitionRequestTopicData{Partitions: []protocol.AlterPartitionRequestPartitionData{row}}
			return &protocol.AlterPartitionRequest{Topics: slices.Repeat([]protocol.AlterPartitionRequestTopicData{topic}, n/3)}
		}},
		{protocol.KeyFetch, 18, 100_000, func(n int) protocol.Message {
			m := protocol.NewFetchRequest()
			m.Topics = slices.Repeat([]protocol.FetchTopic{{Partitions: []protocol.FetchPartition{protocol.NewFetchPartition()}}}, n/4)
			m.ForgottenTopicsData = slices.Repeat([]protocol.FetchForgottenTopic{{Partitions: []int32{0}}}, n/4)
			return m
		}},
		{protocol.KeyWriteTxnMarkers, 2, 10_000, func(n int) protocol.Message {
			topics := slices.Repeat([]protocol.WritableTxnMarkerTopic{{Name: name, PartitionIndexes: []int32{0}}}, (n-1)/2)
			return &protocol.WriteTxnMarkersRequest{Markers: []protocol.WritableTxnMarker{{Topics: topics}}}
		}},
		{protocol.KeyListOffsets, 7, 20_000, func(n int) protocol.Message {
			topic := protocol.ListOffsetsTopic{Name: "t", Partitions: []protocol.ListOffsetsPartition{{}}}
			return &protocol.ListOffsetsRequest{Topics: slices.Repeat([]protocol.ListOffsetsTopic{topic}, n/2)}
		}},
		{protocol.KeyWriteShareGroupState, 1, 10_000, func(n int) protocol.Message {
			row := protocol.WriteShareGroupStatePartitionData{StateBatches: make([]protocol.WriteShareGroupStateStateBatch, n-2)}
			topic := protocol.WriteStateData{Partitions: []protocol.WriteShareGroupStatePartitionData{row}}
			return &protocol.WriteShareGroupStateRequest{Topics: []protocol.WriteStateData{topic}}
		}},
	} {
		if got := wire.ElementsMax(nil, c.key, 100<<20); got != c.released {
			t.Errorf("key %d: elements: got %d, want %d", c.key, got, c.released)
		}
		if err := inspected(t, c.build(c.released), c.version).Err; err != nil {
			t.Errorf("key %d: %v", c.key, err)
		}
		if inspected(t, c.build(c.released+4), c.version).Err == nil {
			t.Errorf("key %d: a request beyond the limit is accepted", c.key)
		}
		const frameBytesMax = 100_000
		w := protocol.NewWriter(nil)
		err := protocol.EncodeRequest(w, protocol.RequestHeader{RequestApiVersion: c.version}, c.build(wire.ElementsMax(nil, c.key, frameBytesMax)))
		if err != nil || w.Len() > frameBytesMax {
			t.Errorf("key %d: bytes: got %d (%v), want at most %d", c.key, w.Len(), err, frameBytesMax)
		}
	}
}

// A request may name everything that the cluster has, and the fixed limit more, but nothing beyond.
func TestLimitsGrowWithTheCluster(t *testing.T) {
	const topics, partitions = 3_000, 30_000
	var size wire.ClusterSize
	size.Set(topics, partitions)
	inspect := wire.NewInspect(env.InlineWorkers{}, 1<<20, nil, &size)
	for _, c := range []struct {
		limit int
		build func(elements int) protocol.Message
	}{
		{20_000 + topics + partitions, func(n int) protocol.Message {
			return &protocol.ListOffsetsRequest{Topics: []protocol.ListOffsetsTopic{{Partitions: make([]protocol.ListOffsetsPartition, n-1)}}}
		}},
		{10_000 + topics + partitions, func(n int) protocol.Message {
			return &protocol.DescribeLogDirsRequest{Topics: []protocol.DescribableLogDirTopic{{Partitions: make([]int32, n-1)}}}
		}},
		{10_000 + topics, func(n int) protocol.Message {
			topic := protocol.MetadataRequestTopic{Name: protocol.String("a-name-of-usual-length")}
			return &protocol.MetadataRequest{Topics: slices.Repeat([]protocol.MetadataRequestTopic{topic}, n), AllowAutoTopicCreation: true}
		}},
		{10_000, func(n int) protocol.Message {
			return &protocol.DeleteGroupsRequest{GroupsNames: slices.Repeat([]string{"a-name-of-usual-length"}, n)}
		}},
	} {
		for _, n := range []int{c.limit, c.limit + 1} {
			w, m := protocol.NewWriter(nil), c.build(n)
			if err := protocol.EncodeRequest(w, protocol.RequestHeader{RequestApiVersion: 2}, m); err != nil {
				t.Fatal(err)
			}
			if err := inspect(w.Bytes()[4:], nil).(*wire.Facts).Err; (err == nil) != (n == c.limit) {
				t.Errorf("%T with %d elements and a limit of %d: got error %v", m, n, c.limit, err)
			}
		}
	}
}
