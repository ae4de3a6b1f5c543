package access

import (
	"fmt"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

const (
	// largeBatchBytes exceeds what the simulated network buffers for a connection.
	largeBatchBytes    = 300_000
	responseLimitBytes = 10 * largeBatchBytes
)

func slowConsumersSetup(*scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 1, NoRandomization: true}.With("queued.max.response.bytes", fmt.Sprint(responseLimitBytes),
		"message.max.bytes", "400000", "journal.max.bytes", "67108864", "journal.segment.bytes", "1048576",
		"journal.commit.max.bytes", "1048576", "arena.max.bytes", "4194304")
}

// playSlowConsumers keeps the response memory at its limit with consumers that do not read, and
// checks that they delay no other client (rule T9).
func playSlowConsumers(r *scenario.Run) {
	r.MakeTopic(pipelineTopic, 1)
	r.Write(pipelineTopic, 0, r.Values(strings.Repeat("v", largeBatchBytes)))
	fetch := r.FetchRequest(pipelineTopic, 0, 0)
	connections := []*rawConn{dial(r, r.Address(1), "")}
	prompt := connections[0]
	r.Expect(prompt.roundTrip(fetch, scenario.Latest))
	for range r.Between(30, 40) {
		frozen := dial(r, r.Address(1), "")
		frozen.isPaused = true
		frozen.mustReceive(frozen.ping()) // the client holds this response, and reads no further
		frozen.send(fetch, scenario.Latest)
		connections = append(connections, frozen)
	}
	checkServed := func(client string, l *rawConn) {
		r.Step("%s sends requests while the response memory is full", client)
		r.Sleep(time.Second)
		if unsent := r.Process(1).UnsentBytes(); unsent < responseLimitBytes || unsent > responseLimitBytes*11/8 {
			r.Wrong("unsent bytes: got %d, want %d plus at most the reserve", unsent, responseLimitBytes)
		}
		for _, request := range []protocol.Message{protocol.NewMetadataRequest(), fetch} {
			c := l.send(request, scenario.Latest)
			r.Expect(l.mustReceive(c))
			checkDuration(r, "the response to "+client, c.respondedAt.Sub(c.sentAt), 0)
		}
	}
	checkServed("a prompt consumer", prompt)
	for _, l := range connections[1:6] { // consumers that have queued take their places
		l.resumeReading()
	}
	newcomer := dial(r, r.Address(1), "")
	checkServed("a new consumer", newcomer)
	for _, l := range append(connections, newcomer) {
		l.resumeReading()
		l.close()
	}
}
