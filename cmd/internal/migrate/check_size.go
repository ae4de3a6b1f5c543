package migrate

import (
	"fmt"
	"io"
	"time"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/client"
)

// checkSizeLimit warns of retention.bytes, which applies to the batches as MirrorMaker rewrites them.
func (c *checker) checkSizeLimit(topic string) {
	growth := "if the copy is larger"
	if ratio := c.sampleCompression(topic); ratio >= 2 {
		growth = fmt.Sprintf("because an uncompressed copy is about %d times as large", ratio)
	}
	c.warnf("topic", topic, "retention.bytes can delete records on the target that the source keeps, %s: "+
		"set target.producer.compression.type in MirrorMaker, or raise the limit", growth)
}

// sampleCompression returns the compression ratio of one fetch, or 0 if no records can be read.
func (c *checker) sampleCompression(topic string) int64 {
	starts, _ := c.cluster.session.Admin.ListStartOffsets(c.cluster.session.Ctx, topic)
	ends, _ := c.cluster.session.Admin.ListCommittedOffsets(c.cluster.session.Ctx, topic)
	for _, p := range c.metadata.Topics[topic].Partitions.Sorted() {
		start := starts[topic][p.Partition].Offset
		if start >= ends[topic][p.Partition].Offset {
			continue
		}
		f, err := c.cluster.session.CommittedFetcher(topic, p.Partition)(start)
		if err != nil {
			return 0
		}
		var plain int64
		_, _ = f.Scan(time.Now().Add(client.RetryTimeout), func(r *batches.Record) bool { // an error only lowers the estimate
			key, value := r.CopyField(io.Discard), r.CopyField(io.Discard)
			plain += int64(max(key, 0) + max(value, 0))
			return true
		})
		stored, _, _ := f.Measure()
		return plain / max(stored, 1)
	}
	return 0
}
