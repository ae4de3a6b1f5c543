package replicas

// In this scenario acks=all producers keep more requests in flight than a connection may hold, and
// the followers' disks set the pace. Healthy followers must stay in the ISR, a follower that is far
// behind must rejoin it under the same load, and no producer may starve or see an error.

import (
	"fmt"
	"strings"
	"time"

	"barnabas/core"
	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

const (
	busyTopic    = "busy"
	busyInFlight = core.RequestsHeldMax + 6 // requests per connection
	busyMaxLag   = time.Second
	busySlowdown = 50  // slowdown of the followers' disks; keeps the number of batches small
	busyBehind   = 100 // batches that a follower misses
)

func backpressureSetup(d *scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 3, Voters: 1, NoBuggify: true}.With("replica.lag.time.max.ms", millis(busyMaxLag),
		"replica.fetch.wait.max.ms", "100", "replica.fetch.max.bytes", scenario.Pick(d, "1", "1", "1", "400"))
}

// busyLoad is the state of the scenario's producers.
type busyLoad struct {
	r        *scenario.Run
	acked    []int // by producer
	running  int
	stopping bool
}

func playBackpressure(r *scenario.Run) {
	const leader, steady, lagging = 1, 2, 3
	r.MakeTopicOn(busyTopic, [][]int32{{leader, steady, lagging}})
	// a follower causes congestion only once the leader knows its log end (rule S23)
	first := r.Write(busyTopic, 0, r.Values("first")) + 1
	r.Slow(steady, busySlowdown, time.Hour)
	r.Slow(lagging, busySlowdown*3/2, time.Hour)
	l := &busyLoad{r: r, acked: make([]int, r.Between(1, 2))}
	epoch := r.Partition(busyTopic, 0).PartitionEpoch
	r.Step("%d producers write as fast as they can", len(l.acked))
	for i := range l.acked {
		l.running++
		r.Go(func(r *scenario.Run) { l.produce(r, i) })
	}
	r.Sleep(2 * busyMaxLag)
	if p := r.Partition(busyTopic, 0); p.PartitionEpoch != epoch {
		r.Wrong("the ISR changed although all followers are healthy; it is %d now", p.ISR)
	}
	l.expectProgress(busyMaxLag)

	r.Step("broker %d misses %d batches", lagging, busyBehind)
	r.End(lagging)
	r.Settle()
	l.awaitAcks(busyBehind)
	r.Start(lagging)
	if r.OneIn(3) {
		r.Sleep(300 * time.Millisecond)
		r.Step("broker %d stalls while it catches up", lagging)
		r.Freeze(lagging)
		r.Sleep(busyMaxLag)
		l.expectProgress(busyMaxLag)
		r.Thaw(lagging)
	}
	r.Step("broker %d catches up under load", lagging)
	l.expectProgress(busyMaxLag)
	r.Within(2*scenario.RecoveryTimeout, func() string {
		if p := r.Partition(busyTopic, 0); !p.IsInISR(lagging) {
			return fmt.Sprintf("the ISR is %d", p.ISR)
		}
		return ""
	})

	l.stopping = true
	r.Within(scenario.RecoveryTimeout, func() string {
		if l.running > 0 {
			return fmt.Sprintf("%d producers still wait for responses", l.running)
		}
		return ""
	})
	scenario.Same(r, "the end offset", r.Offset(busyTopic, 0, scenario.End, false), first+int64(l.total()))
}

// produce keeps busyInFlight requests in flight until the load ends.
func (l *busyLoad) produce(r *scenario.Run, producer int) {
	conn, last := r.To(r.Leader(busyTopic, 0)), int64(-1)
	var sent []*scenario.Sent
	for ; !l.stopping || len(sent) > 0; sent = sent[1:] {
		for !l.stopping && len(sent) < busyInFlight {
			batch := r.Values(strings.Repeat("x", 100)).Bytes()
			sent = append(sent, conn.Send(r.ProduceRequest(busyTopic, 0, batch), scenario.Latest))
		}
		response := scenario.Await[*protocol.ProduceResponse](sent[0])
		r.Expect(response)
		offset := response.Responses[0].PartitionResponses[0].BaseOffset
		if offset <= last {
			r.Wrong("producer %d: offset %d follows offset %d", producer, offset, last)
		}
		last = offset
		l.acked[producer]++
	}
	l.running--
}

func (l *busyLoad) total() (acked int) {
	for _, n := range l.acked {
		acked += n
	}
	return acked
}

// expectProgress waits for span, during which each producer must get an acknowledgment.
func (l *busyLoad) expectProgress(span time.Duration) {
	before := append([]int(nil), l.acked...)
	l.r.Sleep(span)
	for i, n := range l.acked {
		if n == before[i] {
			l.r.Missing("producer %d got no acknowledgment for %v", i, span)
		}
	}
}

func (l *busyLoad) awaitAcks(count int) {
	want := l.total() + count
	l.r.Within(scenario.RecoveryTimeout, func() string {
		if got := l.total(); got < want {
			return fmt.Sprintf("acknowledged batches: got %d, want %d", got, want)
		}
		return ""
	})
}
