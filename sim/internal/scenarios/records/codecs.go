package records

// This file produces the unusual compressed batches of real clients. The topic stores them with another
// codec, so a read shows what the broker has decoded.

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/snappy/xerial"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

const recodedTopic = "recoded"

func codecsSetup(*scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 1, NoRandomization: true}.With(
		"message.max.bytes", "1048576", "journal.segment.bytes", "4194304", "journal.max.bytes", "67108864")
}

func playCodecs(r *scenario.Run) {
	r.MakeTopic(recodedTopic, 1, "compression.type", "lz4")
	for _, check := range scenario.Shuffled(r, []func(*scenario.Run){checkLargeSnappyBlock, checkZstdWindows, checkBadStreams, checkRecordLimit}) {
		check(r)
	}
}

// produceCompressed sends b with the given compressed form of its records. They must be stored exactly if
// want is ErrNone.
func produceCompressed(r *scenario.Run, b *scenario.Batch, codec scenario.Codec, compress func([]byte) []byte, want protocol.Error) {
	plain := b.Bytes()
	batch := slices.Concat(plain[:headerBytes], compress(plain[headerBytes:]))
	batch[attributesPos] |= byte(codec)
	produceExactly(r, b, scenario.Seal(batch), want)
}

func produceExactly(r *scenario.Run, b *scenario.Batch, batch []byte, want protocol.Error) {
	end := r.Offset(recodedTopic, 0, scenario.End, false)
	r.Expect(scenario.Call[protocol.Message](r.To(1), r.ProduceRequest(recodedTopic, 0, batch), scenario.Latest), want)
	var stored []scenario.Record
	if want == protocol.ErrNone {
		stored = b.Records
	}
	isSame := func(a, b scenario.Record) bool { return bytes.Equal(a.Value, b.Value) }
	if got := r.Read(recodedTopic, 0, end, false); !slices.EqualFunc(got, stored, isSame) {
		r.Wrong("the %d stored records differ from the %d accepted ones", len(got), len(stored))
	}
}

// checkLargeSnappyBlock sends more than 4 MiB in one block, as librdkafka does. The broker streams such a block.
func checkLargeSnappyBlock(r *scenario.Run) {
	noise := make([]byte, 2000)
	for i := range noise {
		noise[i] = byte(r.Below(256))
	}
	value := slices.Clone(noise)
	for len(value) <= 4<<20 {
		from := r.Below(len(noise) - 400)
		value = append(value, bytes.Repeat(noise[from:from+r.Between(1, 400)], r.Between(1, 300))...)
	}
	b := r.Values("first", string(value), "last")
	block := snappy.Encode(nil, b.Bytes()[headerBytes:])
	r.Step("produce a snappy block of %d bytes, whole and truncated", len(value))
	produceCompressed(r, b, scenario.Snappy, func([]byte) []byte { return block }, protocol.ErrNone)
	produceCompressed(r, b, scenario.Snappy, func([]byte) []byte { return block[:len(block)-r.Between(1, 40)] }, protocol.ErrInvalidRecord)
}

// checkZstdWindows declares windows of up to 128 MiB, as Kafka's clients do at the highest levels.
func checkZstdWindows(r *scenario.Run) {
	const minWindowLog, maxWindowLog = 10, 27
	for _, windowLog := range []int{r.Between(minWindowLog, 23), r.Between(24, maxWindowLog), maxWindowLog + 4} {
		r.Step("produce a zstd frame with a window of 2^%d bytes", windowLog)
		want := protocol.ErrNone
		if windowLog > maxWindowLog {
			want = protocol.ErrInvalidRecord
		}
		produceCompressed(r, r.Values("one", "two"), scenario.Zstd, func(p []byte) []byte {
			frame := []byte{0x28, 0xb5, 0x2f, 0xfd, 0, byte(windowLog-minWindowLog) << 3}
			lastRawBlock := binary.LittleEndian.AppendUint32(nil, uint32(len(p))<<3|1)[:3]
			return slices.Concat(frame, lastRawBlock, p)
		}, want)
	}
}

func checkBadStreams(r *scenario.Run) {
	const framingBytes = 16
	for codec := scenario.Gzip; codec <= scenario.Zstd; codec++ {
		r.Step("produce records that claim to be compressed with %v", codec)
		produceCompressed(r, r.Values("one"), codec, func([]byte) []byte { return bytes.Repeat([]byte{0xff}, r.Between(1, 20)) }, protocol.ErrInvalidRecord)
	}
	for i, malformed := range []func([]byte) []byte{
		func(p []byte) []byte { return xerial.Encode(nil, p)[:framingBytes+2] },    // within a block's length
		func(p []byte) []byte { return xerial.Encode(nil, p)[:framingBytes+6] },    // within a block
		func([]byte) []byte { return append(binary.AppendUvarint(nil, 1<<29), 0) }, // an impossible size
	} {
		r.Step("produce malformed snappy stream %d", i)
		produceCompressed(r, r.Values("one"), scenario.Snappy, malformed, protocol.ErrInvalidRecord)
	}
}

// checkRecordLimit sends batches whose records together exceed max.decompressed.message.bytes, and whose
// largest record is at that limit or one byte over it.
func checkRecordLimit(r *scenario.Run) {
	const overheadBytes = 7 // of a record whose value has a length of two bytes
	limit := r.Between(200, 2000)
	r.Set(scenario.TopicSettings, recodedTopic, "max.decompressed.message.bytes", itoa(limit))
	for excess, want := range []protocol.Error{protocol.ErrNone, protocol.ErrInvalidRecord} {
		b := r.Values(scenario.Shuffled(r, []string{"small", string(make([]byte, limit/2)), string(make([]byte, limit-overheadBytes+excess))})...)
		b.Codec = scenario.Codec(r.Between(int(scenario.Gzip), int(scenario.Zstd)))
		r.Step("produce a record of %d bytes with %v, where the limit is %d", limit+excess, b.Codec, limit)
		produceExactly(r, b, b.Bytes(), want)
	}
	r.Set(scenario.TopicSettings, recodedTopic, "max.decompressed.message.bytes", "")
}
