package costs

import (
	"fmt"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The log that is read has so many batches of so many bytes.
const (
	longBatches = 400
	longBytes   = 4000
	longLog     = longBatches * longBytes
)

// reads writes a long log, and measures what a broker reads of it after a start.
func reads(r *scenario.Run) {
	const topic = "long"
	r.MakeTopic(topic, 1, "internal.segment.bytes", scenario.Pick(r, "500000", "4000000"))
	first := r.Wall()
	for i := range int64(longBatches) {
		b := filled(r, longBytes)
		b.Records[0].Time = first + i
		r.Write(topic, 0, b)
	}
	r.Stop(1)
	r.Step("a start after a clean stop")
	cost := measure(r, func() {
		r.Start(1)
		r.Calm()
	})
	atMost(r, "bytes read at a start", cost.read, 4*journalSegment)
	atMost(r, "the time of a start", cost.took, 100*time.Millisecond)

	at := int64(r.Below(longBatches))
	r.Step("a search for the time of offset %d", at)
	r.Offset(topic, 0, first+longBatches-1, false) // the first search after a start may have to build an index
	cost = measure(r, func() { scenario.Same(r, "the offset of a time", r.Offset(topic, 0, first+at, false), at) })
	atMost(r, "bytes read for a search by time", cost.read, longLog/2)

	at = int64(r.Below(longBatches))
	r.Step("a fetch of the batch at offset %d", at)
	cost = measure(r, func() { fetch(r, topic, at, 1) })
	atMost(r, "bytes read for one batch", cost.read, longLog/3)

	r.Step("a consumer reads everything")
	fetches := 0
	cost = measure(r, func() {
		for at := int64(0); at < longBatches; fetches++ {
			at = fetch(r, topic, at, longLog/8)
		}
	})
	atMost(r, "bytes read for the whole log", cost.read, 2*longLog)
	atMost(r, "fetches for the whole log", fetches, 24)
	atMost(r, "the time for the whole log", cost.took, 50*time.Millisecond)

	r.Step("the topic is deleted")
	r.DeleteTopic(topic)
	r.Within(2*time.Minute, func() string {
		for _, path := range r.Disk(1).Files() {
			if strings.Contains(path, topic+"-0") {
				return fmt.Sprintf("%s is still there", path)
			}
		}
		return ""
	})
}

// fetch waits for records from an offset on, and returns the offset after them.
func fetch(r *scenario.Run, topic string, from int64, bytesMax int32) int64 {
	request := r.FetchRequest(topic, 0, from)
	request.MinBytes, request.MaxWaitMs, request.Topics[0].Partitions[0].PartitionMaxBytes = 1, 5000, bytesMax
	answer := scenario.Ask[*protocol.FetchResponse](r.To(1), request, scenario.Latest)
	r.Expect(answer)
	batches, err := scenario.ParseBatches(answer.Responses[0].Partitions[0].Records.Bytes)
	if err != nil || len(batches) == 0 {
		r.Wrong("a fetch from offset %d brings no batch: %v", from, err)
	}
	return batches[len(batches)-1].Last + 1
}
