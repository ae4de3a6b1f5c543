package queues

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// compactedLog lets compaction remove records before and after their delivery. The group must
// receive each remaining record once, and reach the end of the log.
func compactedLog(l *fixture) {
	s := l.newSession("reader")
	l.Set(scenario.TopicSettings, l.topic, "internal.segment.bytes", "1")
	for range l.Between(4, 8) {
		b := l.newBatch(l.Run, l.Between(1, 3), 0, dataEntry)
		for i := range b.Records {
			b.Records[i].Key = fmt.Append(nil, l.Below(4))
		}
		l.Write(l.topic, l.index, b)
	}
	tried := int64(len(l.deliveries(l.poll(s, l.Between(1, 8), longWait))))
	l.acknowledgeRange(s, 0, tried-1, release)
	l.Step("compact the log")
	l.Set(scenario.TopicSettings, l.topic, "min.cleanable.dirty.ratio", "0")
	l.Set(scenario.TopicSettings, l.topic, "cleanup.policy", "compact")
	l.Sleep(2 * time.Second)
	var got, want []delivery
	for _, one := range l.Read(l.topic, l.index, 0, false) {
		if want = append(want, delivery{one.Offset, 1}); one.Offset < tried {
			want[len(want)-1].Count++
		}
	}
	for range l.end() {
		got = append(got, l.acceptNext(s)...)
	}
	scenario.Same(l.Run, "offsets and delivery counts in a compacted log", got, want)
	l.awaitStart(l.end())
}

// acceptNext fetches, accepts the records that it receives, and acknowledges the other acquired
// offsets as gaps. It returns the records.
func (l *fixture) acceptNext(s *session) (records []delivery) {
	response := scenario.Await[*protocol.ShareFetchResponse](l.poll(s, l.Between(1, 4), responseTime))
	l.Expect(response)
	row := rowOf(response, l.sharePartition)
	batches, err := scenario.ParseBatches(row.Records.Bytes)
	if err != nil {
		l.Wrong("%v: %v", l.sharePartition, err)
	}
	for _, d := range deliveriesIn(row) {
		kind := gap
		if slices.ContainsFunc(batches, func(b scenario.Batch) bool {
			return slices.ContainsFunc(b.Records, func(one scenario.Record) bool { return one.Offset == d.Offset })
		}) {
			kind, records = accept, append(records, d)
		}
		l.acknowledgeRange(s, d.Offset, d.Offset, kind)
	}
	return records
}
