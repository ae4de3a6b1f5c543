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

// The model in this file knows the end of one partition. It shows in which order the broker serves the requests of a connection.

const linesTopic = "lines"

func connectionsSetup(d *scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 1}.With("connections.max.idle.ms", fmt.Sprint(d.Between(12_000, 20_000)),
		"socket.request.max.bytes", fmt.Sprint(d.Between(70_000, 90_000)),
		"queued.max.response.bytes", "100000", "durability", scenario.Pick(d, "fsync", "fsync", "replicated"))
}

type connections struct {
	r   *scenario.Run
	end int64 // of the partition, once all that was sent is served
}

func playConnections(r *scenario.Run) {
	w := &connections{r: r}
	r.MakeTopic(linesTopic, 1)
	for _, passage := range scenario.Shuffled(r, []func(){
		w.pipeline, w.pipeline, w.badRequests, w.badLengths, w.oddRequests, w.twiceNamed, w.idle, w.hangUp, w.pressure, w.unreadAnswers,
	}) {
		passage()
		r.To(1).Close() // or the broker might close it as idle under a request
		w.judgeEnd()
	}
}

func (w *connections) dial() *line { return dial(w.r, w.r.Address(1), "") }

// judgeEnd writes a record, which must be the next one.
func (w *connections) judgeEnd() {
	scenario.Same(w.r, "the offset of the next record", w.r.Write(linesTopic, 0, w.r.Values("end")), w.end)
	w.end++
}

func (w *connections) produceRequest(acks int16, bytes int) *protocol.ProduceRequest {
	b := w.r.Values(strings.Repeat("v", bytes))
	b.Codec = scenario.Codec(scenario.Pick(w.r, 0, 0, 0, 2))
	request := w.r.ProduceRequest(linesTopic, 0, b.Bytes())
	request.Acks = acks
	return request
}

// waitRequest is a fetch that waits at the end of the partition.
func (w *connections) waitRequest(wait time.Duration) *protocol.FetchRequest {
	request := w.r.FetchRequest(linesTopic, 0, w.end)
	request.MinBytes, request.MaxWaitMs = 1, int32(wait.Milliseconds())
	return request
}

// piped is a request in a pipeline, and what looks at its answer. Without that, it has no answer.
type piped struct {
	*call
	judge func(protocol.Message)
}

// drawPiped draws a request whose answer shows that it sees all earlier requests of the connection, and no later one.
func (w *connections) drawPiped(l *line) piped {
	r, end := w.r, w.end
	prepare := func(request protocol.Message) *call {
		return l.prepare(request, r.Version(request, 0, scenario.Latest))
	}
	switch r.Below(8) {
	case 0:
		return piped{prepare(protocol.NewMetadataRequest()), func(protocol.Message) {}}
	case 1:
		return piped{prepare(w.waitRequest(time.Duration(r.Below(50)) * time.Millisecond)), func(answer protocol.Message) {
			r.Expect(answer, protocol.ErrNone, protocol.ErrOffsetNotAvailable)
			scenario.Same(r, "the bytes of later records", len(answer.(*protocol.FetchResponse).Responses[0].Partitions[0].Records.Bytes), 0)
		}}
	}
	w.end++
	request := w.produceRequest(scenario.Pick[int16](r, -1, -1, 1, 0), scenario.Pick(r, 1, 100, 3000))
	if request.Acks == 0 {
		return piped{call: prepare(request)}
	}
	return piped{prepare(request), func(answer protocol.Message) {
		r.Expect(answer)
		scenario.Same(r, "the offset of a record", answer.(*protocol.ProduceResponse).Responses[0].PartitionResponses[0].BaseOffset, end)
	}}
}

// sendPiped sends requests and then more bytes, in pieces that end anywhere. It judges the answers.
func (w *connections) sendPiped(l *line, most int, more func() []byte) {
	r, all := w.r, several(w.r, most, func() piped { return w.drawPiped(l) })
	all = append(all, piped{l.prepare(protocol.NewApiVersionsRequest(), 0), func(answer protocol.Message) { r.Expect(answer) }})
	bytes := append(slices.Concat(each(all, func(p piped) []byte { return framed(p.bytes) })...), more()...)
	for range r.Below(4) {
		cut := r.Below(len(bytes))
		l.write(bytes[:cut:cut])
		bytes = bytes[cut:]
		r.Sleep(time.Millisecond)
	}
	l.write(bytes)
	for _, p := range all {
		if p.judge != nil {
			p.judge(l.answer(p.call))
		}
	}
}

func (w *connections) pipeline() {
	w.r.Step("a client sends many requests at once")
	l := w.dial()
	w.sendPiped(l, 90, func() []byte { return nil })
	l.close()
}

// badRequests end their connections. What came before is answered, and what comes behind has no effect.
func (w *connections) badRequests() {
	r := w.r
	set := func(request protocol.Message, at int, value int16) func(*line) []byte {
		return func(l *line) []byte {
			p := l.prepare(request, scenario.Latest).bytes
			binary.BigEndian.PutUint16(p[at:], uint16(value))
			return p
		}
	}
	const keyAt, versionAt, vote, namedMost = 0, 2, 52, 10_000
	metadata, _ := protocol.APIByKey(protocol.KeyMetadata)
	for i, bad := range []func(*line) []byte{
		set(protocol.NewMetadataRequest(), keyAt, scenario.Pick[int16](r, -1, 4, 1000, math.MaxInt16)),
		set(protocol.NewMetadataRequest(), versionAt, scenario.Pick(r, -1, metadata.Max+1)),
		set(w.produceRequest(1, 1), versionAt, int16(r.Below(3))),
		func(l *line) []byte { return l.prepare(protocol.NewRequest(vote), 0).bytes },
		func(l *line) []byte {
			p := l.prepare(scenario.Pick[protocol.Message](r, w.waitRequest(0), w.produceRequest(1, 1)), 8).bytes
			return p[:r.Below(len(p))]
		},
		func(l *line) []byte {
			return l.prepare(&protocol.ListGroupsRequest{StatesFilter: slices.Repeat([]string{"Empty"}, namedMost+1)}, scenario.Latest).bytes
		},
	} {
		r.Step("bad request %d stands between good ones", i)
		l := w.dial()
		w.sendPiped(l, 3, func() []byte { return append(framed(bad(l)), framed(l.prepare(w.produceRequest(1, 1), 8).bytes)...) })
		l.awaitEndNow()
	}
	r.Step("a request with acks=0 fails")
	l, request := w.dial(), w.produceRequest(0, 1)
	request.TopicData[0].PartitionData[0].Index = 1
	l.send(request, r.Version(request, 0, scenario.Latest))
	l.awaitEndNow()
}

func (w *connections) badLengths() {
	for _, length := range []int{number(w.r, "socket.request.max.bytes") + 1, -1, scenario.Pick(w.r, math.MinInt32, math.MaxInt32)} {
		w.r.Step("a frame has the length %d", length)
		l := w.dial()
		l.write(binary.BigEndian.AppendUint32(nil, uint32(length)))
		l.awaitEndNow()
	}
}

// oddRequests are served, and the connection goes on.
func (w *connections) oddRequests() {
	r, l := w.r, w.dial()
	r.Step("a request has the greatest length")
	c := l.prepare(protocol.NewMetadataRequest(), 1)
	l.write(padded(c, number(r, "socket.request.max.bytes")))
	r.Expect(l.answer(c))

	r.Step("ApiVersions has a version that the broker does not know")
	api, _ := protocol.APIByKey(protocol.KeyApiVersions)
	c = l.prepare(protocol.NewApiVersionsRequest(), api.Max)
	binary.BigEndian.PutUint16(c.bytes[2:], uint16(int(api.Max)+r.Between(1, 100)))
	l.write(framed(c.bytes))
	c.header.RequestApiVersion = 0 // of the answer (KIP-511)
	answer := l.answer(c).(*protocol.ApiVersionsResponse)
	r.Expect(answer, protocol.ErrUnsupportedVersion)
	scenario.Same(r, "the versions", answer.ApiKeys, []protocol.ApiVersion{{ApiKey: api.Key, MinVersion: api.Min, MaxVersion: api.Max}})

	r.Step("ApiVersions has a wrong name of the client's software")
	request := &protocol.ApiVersionsRequest{ClientSoftwareName: "a-1.B", ClientSoftwareVersion: "1.0"}
	r.Expect(l.ask(request, api.Max))
	*scenario.Pick(r, &request.ClientSoftwareName, &request.ClientSoftwareVersion) = scenario.Pick(r, "-a", "a.", "a b", "a_b")
	r.Expect(l.ask(request, r.Version(request, 3, api.Max)), protocol.ErrInvalidRequest)
	l.answer(l.ping())
	l.close()
}

// twiceNamed has a fetch name topics and partitions more than once. Each has one row, and the last place says where it is read.
func (w *connections) twiceNamed() {
	r := w.r
	request := r.FetchRequest(linesTopic, 0, w.end)
	last, named := request.Topics[0], []string{linesTopic + "-0"}
	request.Topics = several(r, 14, func() protocol.FetchTopic {
		t := r.FetchRequest(linesTopic, int32(r.Below(3)), w.end+1).Topics[0]
		t.Topic = scenario.Pick(r, allTopics()[0], allTopics()[1], linesTopic)
		named = append(named, fmt.Sprint(t.Topic, "-", t.Partitions[0].Partition))
		return t
	})
	request.Topics = append(request.Topics, last)
	r.Step("a fetch names %v, and the first of them again", named)
	var told []string
	for _, t := range scenario.Ask[*protocol.FetchResponse](r.To(1), request, r.Version(request, 0, fetchIDsSince-1)).Responses {
		for _, p := range t.Partitions {
			told = append(told, fmt.Sprint(t.Topic, "-", p.PartitionIndex))
			scenario.Same(r, "whether "+told[len(told)-1]+" can be read", p.ErrorCode == protocol.ErrNone, told[len(told)-1] == named[0])
		}
	}
	sameSet(r, "the rows", told, slices.Compact(slices.Sorted(slices.Values(named))))
}
