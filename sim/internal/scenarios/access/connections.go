package access

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The model in this file tracks the end offset of one partition, which reveals the order in which
// the broker processes a connection's requests.

const pipelineTopic = "lines"

func connectionsSetup(d *scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 1}.With("connections.max.idle.ms", fmt.Sprint(d.Between(12_000, 20_000)),
		"socket.request.max.bytes", fmt.Sprint(d.Between(70_000, 90_000)),
		"queued.max.response.bytes", "100000", "durability", scenario.Pick(d, "fsync", "fsync", "replicated"))
}

type connectionsRun struct {
	r   *scenario.Run
	end int64 // the partition's end offset after all sent requests are processed
}

func playConnections(r *scenario.Run) {
	w := &connectionsRun{r: r}
	r.MakeTopic(pipelineTopic, 1)
	for _, part := range scenario.Shuffled(r, []func(){
		w.pipeline, w.pipeline, w.badRequests, w.badLengths, w.unusualRequests, w.duplicatePartitions, w.idle, w.hangUp, w.memoryPressure, w.unreadResponses,
		w.malformedFields, w.truncatedRequests, w.unknownTags,
	}) {
		part()
		r.To(1).Close() // otherwise the broker might close it as idle just as a request is sent
		w.checkEndOffset()
	}
	w.slowConsumer()
}

func (w *connectionsRun) dial() *rawConn { return dial(w.r, w.r.Address(1), "") }

// checkEndOffset produces a record and checks that it gets the expected offset.
func (w *connectionsRun) checkEndOffset() {
	scenario.Same(w.r, "offset of the next record", w.r.Write(pipelineTopic, 0, w.r.Values("end")), w.end)
	w.end++
}

func (w *connectionsRun) produceRequest(acks int16, bytes int) *protocol.ProduceRequest {
	b := w.r.Values(strings.Repeat("v", bytes))
	b.Codec = scenario.Codec(scenario.Pick(w.r, 0, 0, 0, 2))
	request := w.r.ProduceRequest(pipelineTopic, 0, b.Bytes())
	request.Acks = acks
	return request
}

// longPollRequest returns a fetch that waits at the end of the partition.
func (w *connectionsRun) longPollRequest(wait time.Duration) *protocol.FetchRequest {
	request := w.r.FetchRequest(pipelineTopic, 0, w.end)
	request.MinBytes, request.MaxWaitMs = 1, int32(wait.Milliseconds())
	return request
}

// pipelinedCall is a pipelined request and the check for its response. A call without a check
// expects no response.
type pipelinedCall struct {
	*call
	check func(protocol.Message)
}

// randomPipelined returns a random request whose response proves that it observed all earlier
// requests on the connection and no later ones.
func (w *connectionsRun) randomPipelined(l *rawConn) pipelinedCall {
	r, end := w.r, w.end
	prepare := func(request protocol.Message) *call {
		return l.prepare(request, r.Version(request, 0, scenario.Latest))
	}
	switch r.Below(8) {
	case 0:
		return pipelinedCall{prepare(protocol.NewMetadataRequest()), func(protocol.Message) {}}
	case 1:
		return pipelinedCall{prepare(w.longPollRequest(time.Duration(r.Below(50)) * time.Millisecond)), func(response protocol.Message) {
			r.Expect(response, protocol.ErrNone, protocol.ErrOffsetNotAvailable)
			scenario.Same(r, "bytes of later records", len(response.(*protocol.FetchResponse).Responses[0].Partitions[0].Records.Bytes), 0)
		}}
	}
	w.end++
	request := w.produceRequest(scenario.Pick[int16](r, -1, -1, 1, 0), scenario.Pick(r, 1, 100, 3000))
	if request.Acks == 0 {
		return pipelinedCall{call: prepare(request)}
	}
	return pipelinedCall{prepare(request), func(response protocol.Message) {
		r.Expect(response)
		scenario.Same(r, "offset of a record", response.(*protocol.ProduceResponse).Responses[0].PartitionResponses[0].BaseOffset, end)
	}}
}

// sendPipelined sends requests followed by extra bytes, split at random positions, and checks the
// responses.
func (w *connectionsRun) sendPipelined(l *rawConn, limit int, more func() []byte) {
	r, all := w.r, randomList(w.r, limit, func() pipelinedCall { return w.randomPipelined(l) })
	all = append(all, pipelinedCall{l.prepare(protocol.NewApiVersionsRequest(), 0), func(response protocol.Message) { r.Expect(response) }})
	bytes := append(slices.Concat(mapSlice(all, func(p pipelinedCall) []byte { return framed(p.bytes) })...), more()...)
	for range r.Below(4) {
		cut := r.Below(len(bytes))
		l.write(bytes[:cut:cut])
		bytes = bytes[cut:]
		r.Sleep(time.Millisecond)
	}
	l.write(bytes)
	for _, p := range all {
		if p.check != nil {
			p.check(l.mustReceive(p.call))
		}
	}
}

func (w *connectionsRun) pipeline() {
	w.r.Step("a client pipelines many requests")
	l := w.dial()
	w.sendPipelined(l, 90, func() []byte { return nil })
	l.close()
}

// badRequests checks that an invalid request closes the connection. Earlier requests get their
// responses, and later ones have no effect.
func (w *connectionsRun) badRequests() {
	r := w.r
	set := func(request protocol.Message, at int, value int16) func(*rawConn) []byte {
		return func(l *rawConn) []byte {
			p := l.prepare(request, scenario.Latest).bytes
			binary.BigEndian.PutUint16(p[at:], uint16(value))
			return p
		}
	}
	const keyAt, versionAt, vote, maxElements = 0, 2, 52, 10_000
	metadata, _ := protocol.APIByKey(protocol.KeyMetadata)
	for i, bad := range []func(*rawConn) []byte{
		set(protocol.NewMetadataRequest(), keyAt, scenario.Pick[int16](r, -1, 4, 1000, math.MaxInt16)),
		set(protocol.NewMetadataRequest(), versionAt, scenario.Pick(r, -1, metadata.Max+1)),
		set(w.produceRequest(1, 1), versionAt, int16(r.Below(3))),
		func(l *rawConn) []byte { return l.prepare(protocol.NewRequest(vote), 0).bytes },
		func(l *rawConn) []byte {
			p := l.prepare(scenario.Pick[protocol.Message](r, w.longPollRequest(0), w.produceRequest(1, 1)), 8).bytes
			return p[:r.Below(len(p))]
		},
		func(l *rawConn) []byte {
			return l.prepare(&protocol.ListGroupsRequest{StatesFilter: slices.Repeat([]string{"Empty"}, maxElements+1)}, scenario.Latest).bytes
		},
	} {
		r.Step("send invalid request %d between valid ones", i)
		l := w.dial()
		w.sendPipelined(l, 3, func() []byte { return append(framed(bad(l)), framed(l.prepare(w.produceRequest(1, 1), 8).bytes)...) })
		l.awaitImmediateClose()
	}
	r.Step("a request with acks=0 fails")
	l, request := w.dial(), w.produceRequest(0, 1)
	request.TopicData[0].PartitionData[0].Index = 1
	l.send(request, r.Version(request, 0, scenario.Latest))
	l.awaitImmediateClose()
}

func (w *connectionsRun) badLengths() {
	for _, length := range []int{intConfig(w.r, "socket.request.max.bytes") + 1, -1, scenario.Pick(w.r, math.MinInt32, math.MaxInt32)} {
		w.r.Step("send a frame with length %d", length)
		l := w.dial()
		l.write(binary.BigEndian.AppendUint32(nil, uint32(length)))
		l.awaitImmediateClose()
	}
}

// unusualRequests checks that unusual but valid requests are served and leave the connection open.
func (w *connectionsRun) unusualRequests() {
	r, l := w.r, w.dial()
	r.Step("send a request of the maximum size")
	c := l.prepare(protocol.NewMetadataRequest(), 1)
	l.write(padded(c, intConfig(r, "socket.request.max.bytes")))
	r.Expect(l.mustReceive(c))

	r.Step("send ApiVersions in an unsupported version")
	api, _ := protocol.APIByKey(protocol.KeyApiVersions)
	c = l.prepare(protocol.NewApiVersionsRequest(), api.Max)
	binary.BigEndian.PutUint16(c.bytes[2:], uint16(int(api.Max)+r.Between(1, 100)))
	l.write(framed(c.bytes))
	c.header.RequestApiVersion = 0 // the response uses version 0 (KIP-511)
	response := l.mustReceive(c).(*protocol.ApiVersionsResponse)
	r.Expect(response, protocol.ErrUnsupportedVersion)
	scenario.Same(r, "supported versions", response.ApiKeys, []protocol.ApiVersion{{ApiKey: api.Key, MinVersion: api.Min, MaxVersion: api.Max}})

	r.Step("send ApiVersions with an invalid client software name")
	request := &protocol.ApiVersionsRequest{ClientSoftwareName: "a-1.B", ClientSoftwareVersion: "1.0", NodeId: -1}
	r.Expect(l.roundTrip(request, api.Max))
	*scenario.Pick(r, &request.ClientSoftwareName, &request.ClientSoftwareVersion) = scenario.Pick(r, "-a", "a.", "a b", "a_b")
	r.Expect(l.roundTrip(request, r.Version(request, 3, api.Max)), protocol.ErrInvalidRequest)
	l.mustReceive(l.ping())
	l.close()
}

// duplicatePartitions sends a fetch that lists topics and partitions more than once. Each must
// appear once in the response, and the last occurrence determines the fetch position.
func (w *connectionsRun) duplicatePartitions() {
	r := w.r
	request := r.FetchRequest(pipelineTopic, 0, w.end)
	last, named := request.Topics[0], []string{pipelineTopic + "-0"}
	request.Topics = randomList(r, 14, func() protocol.FetchTopic {
		t := r.FetchRequest(pipelineTopic, int32(r.Below(3)), w.end+1).Topics[0]
		t.Topic = scenario.Pick(r, allTopics()[0], allTopics()[1], pipelineTopic)
		named = append(named, fmt.Sprint(t.Topic, "-", t.Partitions[0].Partition))
		return t
	})
	request.Topics = append(request.Topics, last)
	r.Step("fetch %v, with the first of them repeated", named)
	var reported []string
	for _, t := range scenario.Call[*protocol.FetchResponse](r.To(1), request, r.Version(request, 0, fetchIDsSince-1)).Responses {
		for _, p := range t.Partitions {
			reported = append(reported, fmt.Sprint(t.Topic, "-", p.PartitionIndex))
			scenario.Same(r, "whether "+reported[len(reported)-1]+" can be read", p.ErrorCode == protocol.ErrNone, reported[len(reported)-1] == named[0])
		}
	}
	sameSet(r, "partitions in the response", reported, slices.Compact(slices.Sorted(slices.Values(named))))
}
