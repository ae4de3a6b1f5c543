package costs

import (
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// playWrites measures sequential, concurrent and large writes.
func playWrites(r *scenario.Run) {
	const topic = "written"
	r.MakeTopic(topic, 1)
	r.Write(topic, 0, batchOfSize(r, 100))
	r.Sleep(time.Second) // lets the journal create its first segments
	replicas := uint64(len(r.Brokers()))

	r.Step("sequential writes")
	const singles = 21
	var times, heard []time.Duration
	consumer := r.Connect(r.Leader(topic, 0), scenario.Identity{})
	cost := measure(r, func() {
		for i := range int64(singles) {
			fetch := r.FetchRequest(topic, 0, 1+i)
			fetch.MinBytes, fetch.MaxWaitMs = 1, 5000
			waiting, began := consumer.Send(fetch, scenario.Latest), r.Now()
			r.Write(topic, 0, batchOfSize(r, 100))
			times = append(times, r.Now().Sub(began))
			r.Expect(scenario.Await[*protocol.FetchResponse](waiting))
			heard = append(heard, waiting.Ended.Sub(began))
		}
	})
	trip := time.Duration(1+replicas/2) * time.Millisecond
	checkAtMost(r, "median write latency", median(times), trip)
	checkAtMost(r, "median latency until a waiting consumer has the record", median(heard), trip)
	checkAtMost(r, "syncs for sequential writes", cost.syncs, 2*singles*replicas)
	checkAtMost(r, "disk bytes read for sequential writes", cost.bytesRead, 0)
	checkAtMost(r, "events for sequential writes", cost.events, 12*singles*replicas)

	r.Step("pipelined writes")
	const many = 60
	cost = measure(r, func() { writePipelined(r, topic, many, 100) })
	checkAtMost(r, "syncs for pipelined writes", cost.syncs, many/3*replicas)
	checkAtMost(r, "time for pipelined writes", cost.elapsed, 10*trip)

	r.Step("large records")
	const large, bytes = 30, 40_000
	cost = measure(r, func() {
		writePipelined(r, topic, large, bytes)
		r.Sleep(3 * time.Second)
	})
	checkAtMost(r, "bytes written for large records", cost.bytesWritten, (2*large*bytes+2*journalSegmentBytes)*replicas)
	checkAtMost(r, "bytes sent for large records", cost.bytesSent, large*bytes*replicas*5/4)
	checkAtMost(r, "disk operations for large records", cost.diskOperations, 120*replicas)

	writeBesideBulk(r)
}

// writeBesideBulk writes small batches to many partitions, while large ones for another topic pass
// through the arena twice. No writeback may have to read the journal (rule A2).
func writeBesideBulk(r *scenario.Run) {
	const topic, bulk = "small", "bulk"
	const partitions, rounds, bulkBatches, bulkBytes = 8, 10, 4, 200_000
	r.MakeTopic(bulk, 1, "max.message.bytes", "262144")
	r.MakeTopic(topic, partitions)
	r.Step("small batches beside large ones")
	cost := measure(r, func() {
		for range rounds {
			for p := range int32(partitions) {
				r.Write(topic, p, batchOfSize(r, 20_000))
			}
			writePipelined(r, bulk, bulkBatches, bulkBytes)
		}
		r.Sleep(time.Second)
	})
	checkAtMost(r, "disk bytes read for small batches beside large ones", cost.bytesRead, 0)
}

// journalSegmentBytes is the size of a journal segment, which is written in full when it is
// created.
const journalSegmentBytes = 1 << 20

// writePipelined sends all batches on one connection before it waits for a response.
func writePipelined(r *scenario.Run, topic string, batches, bytes int) {
	var all []*scenario.Sent
	for range batches {
		all = append(all, r.To(r.Leader(topic, 0)).Send(r.ProduceRequest(topic, 0, batchOfSize(r, bytes).Bytes()), scenario.Latest))
	}
	for _, sent := range all {
		r.Expect(scenario.Await[*protocol.ProduceResponse](sent))
	}
}

func median(times []time.Duration) time.Duration {
	return slices.Sorted(slices.Values(times))[len(times)/2]
}
