package costs

import (
	"fmt"
	"reflect"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/core/simhook"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

const (
	compactedTopic = "compacted"
	// hugeFieldBytes is the size of a key, value or header that compresses to almost nothing.
	hugeFieldBytes = 2 << 20
	// outputBytes is how much output compaction may hold, besides one batch.
	outputBytes = 128 << 10
)

func compactionSetup(d *scenario.Draws) scenario.Setup {
	s := singleBrokerSetup(d).With("log.cleaner.backoff.ms", "100", "message.max.bytes", "200000")
	s.Limits = []plan.Limit{{Name: simhook.KnobSequentialRead.String(), Value: outputBytes}}
	return s
}

// playCompaction checks that compaction holds neither a decompressed batch nor a segment (rule A8).
func playCompaction(r *scenario.Run) {
	r.MakeTopic(compactedTopic, 1, "segment.bytes", "1048576", "min.cleanable.dirty.ratio", "0.01")
	huge := scenario.Record{Time: r.Wall(), Key: []byte("huge"), Value: []byte{1}, Headers: []kmsg.Header{{Key: "h"}}}
	*scenario.Pick(r, &huge.Key, &huge.Value, &huge.Headers[0].Value) = make([]byte, hugeFieldBytes)
	superseded := scenario.Record{Time: r.Wall(), Key: []byte("0"), Value: []byte{1}}
	codec := scenario.Pick(r, scenario.Gzip, scenario.Snappy, scenario.LZ4, scenario.Zstd)
	r.Write(compactedTopic, 0, &scenario.Batch{Codec: codec, Records: []scenario.Record{superseded, huge}})
	for i := range 22 {
		b := batchOfSize(r, 50_000)
		b.Records[0].Key = fmt.Append(nil, i)
		r.Write(compactedTopic, 0, b)
	}
	r.Stop(1) // so that compaction is the only writer
	r.Start(1)
	r.Calm()
	r.Sleep(time.Second)

	r.Step("compact a segment with a highly compressed %v batch", codec)
	r.Set(scenario.TopicSettings, compactedTopic, "cleanup.policy", "compact")
	checkAtMost(r, "bytes in one write", largestWrite(r, 900_000), 3*outputBytes)
	var first scenario.Record
	r.Within(scenario.RecoveryTimeout, func() string {
		r.Sleep(time.Second)
		first = r.Read(compactedTopic, 0, 0, false)[0]
		if first.Offset == 0 {
			return "the superseded record is still there"
		}
		return ""
	})
	size := func(x scenario.Record) []int { return []int{len(x.Key), len(x.Value), len(x.Headers[0].Value)} }
	scenario.Same(r, "field sizes of the remaining record", size(first), size(huge))
	compactor := reflect.ValueOf(r.Process(1).Directory()).Elem().FieldByName("compactor")
	checkAtMost(r, "bytes in the compactor's buffers", bufferBytes(compactor), hugeFieldBytes/4)
}

// largestWrite waits until the broker has written that many bytes, and returns a lower bound on the
// size of its largest write.
func largestWrite(r *scenario.Run, total uint64) (largest uint64) {
	deadline := r.Now().Add(scenario.RecoveryTimeout)
	for written := uint64(0); written < total; {
		if r.Now() > deadline {
			r.Missing("compaction has written %d of %d bytes", written, total)
		}
		used := measure(r, func() { r.Sleep(50 * time.Microsecond) })
		written, largest = written+used.bytesWritten, max(largest, used.bytesWritten/max(used.diskOperations, 1))
	}
	return largest
}

// bufferBytes returns the capacity of the byte slices in a struct. It follows no pointer, and so omits
// the codecs' windows.
func bufferBytes(v reflect.Value) (total int) {
	if v.Type() == reflect.TypeFor[[]byte]() {
		return v.Cap()
	}
	for i := 0; v.Kind() == reflect.Struct && i < v.NumField(); i++ {
		total += bufferBytes(v.Field(i))
	}
	return total
}
