package costs

import (
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// writes measures single writes, many at once, and large ones.
func writes(r *scenario.Run) {
	const topic = "written"
	r.MakeTopic(topic, 1)
	r.Write(topic, 0, filled(r, 100))
	r.Sleep(time.Second) // the journal makes its first segments meanwhile
	replicas := uint64(len(r.Brokers()))

	r.Step("one record after the other")
	const singles = 21
	var times, heard []time.Duration
	consumer := r.Connect(r.Leader(topic, 0), scenario.Who{})
	cost := measure(r, func() {
		for i := range int64(singles) {
			fetch := r.FetchRequest(topic, 0, 1+i)
			fetch.MinBytes, fetch.MaxWaitMs = 1, 5000
			waiting, began := consumer.Send(fetch, scenario.Latest), r.Now()
			r.Write(topic, 0, filled(r, 100))
			times = append(times, r.Now().Sub(began))
			r.Expect(scenario.Answer[*protocol.FetchResponse](waiting))
			heard = append(heard, waiting.Ended.Sub(began))
		}
	})
	trip := time.Duration(1+replicas/2) * time.Millisecond
	atMost(r, "the median time of a write", median(times), trip)
	atMost(r, "the median time until a waiting consumer has the record", median(heard), trip)
	atMost(r, "syncs for single writes", cost.syncs, 2*singles*replicas)
	atMost(r, "bytes read from disks for single writes", cost.read, 0)
	atMost(r, "events for single writes", cost.events, 12*singles*replicas)

	r.Step("many records at once")
	const many = 60
	cost = measure(r, func() { writeAtOnce(r, topic, many, 100) })
	atMost(r, "syncs for writes that come together", cost.syncs, many/3*replicas)
	atMost(r, "the time of writes that come together", cost.took, 10*trip)

	r.Step("large records")
	const large, bytes = 30, 40_000
	cost = measure(r, func() {
		writeAtOnce(r, topic, large, bytes)
		r.Sleep(3 * time.Second)
	})
	atMost(r, "bytes written for large records", cost.written, (2*large*bytes+2*journalSegment)*replicas)
	atMost(r, "bytes sent for large records", cost.sent, large*bytes*replicas*5/4)
	atMost(r, "operations of disks for large records", cost.operations, 120*replicas)
}

// journalSegment is the size of a segment of the journal, which is written once when it is made.
const journalSegment = 1 << 20

// writeAtOnce sends so many batches over one connection before it waits for the first answer.
func writeAtOnce(r *scenario.Run, topic string, batches, bytes int) {
	var all []*scenario.Sent
	for range batches {
		all = append(all, r.To(r.Leader(topic, 0)).Send(r.ProduceRequest(topic, 0, filled(r, bytes).Bytes()), scenario.Latest))
	}
	for _, sent := range all {
		r.Expect(scenario.Answer[*protocol.ProduceResponse](sent))
	}
}

func median(times []time.Duration) time.Duration {
	return slices.Sorted(slices.Values(times))[len(times)/2]
}
