package costs

import (
	"fmt"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The size of the log that playReads reads.
const (
	longLogBatches    = 400
	longLogBatchBytes = 4000
	longLogBytes      = longLogBatches * longLogBatchBytes
)

// playReads writes a long log, and measures how much of it the broker reads after a restart.
func playReads(r *scenario.Run) {
	const topic = "long"
	r.MakeTopic(topic, 1, "internal.segment.bytes", scenario.Pick(r, "500000", "4000000"))
	first := r.Wall()
	for i := range int64(longLogBatches) {
		b := batchOfSize(r, longLogBatchBytes)
		b.Records[0].Time = first + i
		r.Write(topic, 0, b)
	}
	r.Stop(1)
	r.Step("restart after a clean shutdown")
	cost := measure(r, func() {
		r.Start(1)
		r.Calm()
	})
	checkAtMost(r, "bytes read at startup", cost.bytesRead, 4*journalSegmentBytes)
	checkAtMost(r, "startup time", cost.elapsed, 100*time.Millisecond)

	at := int64(r.Below(longLogBatches))
	r.Step("look up the timestamp of offset %d", at)
	r.Offset(topic, 0, first+longLogBatches-1, false) // the first lookup after a restart may have to build an index
	cost = measure(r, func() { scenario.Same(r, "offset for the timestamp", r.Offset(topic, 0, first+at, false), at) })
	checkAtMost(r, "bytes read for a timestamp lookup", cost.bytesRead, longLogBytes/2)
	r.Sleep(100 * time.Millisecond) // a read at the log start offset is followed by read-ahead

	at = int64(r.Below(longLogBatches))
	r.Step("fetch the batch at offset %d", at)
	cost = measure(r, func() { fetch(r, topic, at, 1) })
	checkAtMost(r, "bytes read for one batch", cost.bytesRead, longLogBytes/3)

	r.Step("consume the whole log")
	fetches := 0
	cost = measure(r, func() {
		for at := int64(0); at < longLogBatches; fetches++ {
			at = fetch(r, topic, at, longLogBytes/8)
		}
	})
	checkAtMost(r, "bytes read for the whole log", cost.bytesRead, 2*longLogBytes)
	checkAtMost(r, "fetches for the whole log", fetches, 24)
	checkAtMost(r, "time to consume the whole log", cost.elapsed, 50*time.Millisecond)

	r.Step("delete the topic")
	r.DeleteTopic(topic)
	r.Within(2*time.Minute, func() string {
		for _, path := range r.Disk(1).Files() {
			if strings.Contains(path, topic+"-0") {
				return fmt.Sprintf("%s still exists", path)
			}
		}
		return ""
	})
}

// fetch waits for records at an offset, and returns the offset after them.
func fetch(r *scenario.Run, topic string, from int64, bytesMax int32) int64 {
	request := r.FetchRequest(topic, 0, from)
	request.MinBytes, request.MaxWaitMs, request.Topics[0].Partitions[0].PartitionMaxBytes = 1, 5000, bytesMax
	response := scenario.Call[*protocol.FetchResponse](r.To(1), request, scenario.Latest)
	r.Expect(response)
	batches, err := scenario.ParseBatches(response.Responses[0].Partitions[0].Records.Bytes)
	if err != nil || len(batches) == 0 {
		r.Wrong("a fetch from offset %d returned no batch: %v", from, err)
	}
	return batches[len(batches)-1].Last + 1
}
