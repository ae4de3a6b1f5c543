package replica

import "barnabas/core/compress"

// ProduceConfig caches the topic configs that apply to produced batches, for the hot path. It is
// rebuilt when the metadata changes.
type ProduceConfig struct {
	MessageBytesMax int // max.message.bytes
	SegmentBytesMax int // segment.bytes: a batch must fit into a segment
	RecordBytesMax  int // max.decompressed.message.bytes, for compressed batches; 0 means no limit
	KeyRequired     bool
	LogAppendTime   bool
	// BeforeMax and AfterMax bound the difference between a CreateTime and the broker's clock, in
	// milliseconds.
	BeforeMax, AfterMax int64
	// AsProduced keeps the producer's compression. Otherwise batches are stored with Codec at
	// Level.
	AsProduced bool
	Codec      compress.Codec
	Level      int
}
