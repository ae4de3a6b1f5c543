package batches

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"barnabas/core/compress"
	"barnabas/core/record"
	_ "barnabas/fuzz/seeded"
)

func pack(t rapid.TB, codec compress.Codec, p []byte) []byte {
	packed, err := new(compress.Encoder).Append(nil, codec, 1, bytes.NewReader(p), int64(len(p)), 1<<30)
	if err != nil {
		t.Fatal(err)
	}
	return packed
}

// appendMessage appends a message in a format from before Kafka 0.11.
func appendMessage(to []byte, m kmsg.MessageV1) []byte {
	p := m.AppendTo(nil)
	if m.Magic == 0 {
		p = slices.Delete(p, 18, 26) // the timestamp
	}
	binary.BigEndian.PutUint32(p[8:], uint32(len(p)-messagePrefixBytes))
	binary.BigEndian.PutUint32(p[12:], crc32.ChecksumIEEE(p[magicPosition:]))
	return append(to, p...)
}

// drawMessages returns plain and compressed messages with gaps between their offsets.
func drawMessages(t *rapid.T) (log []byte, end int64) {
	field := rapid.OneOf(rapid.Just([]byte(nil)), rapid.SliceOfN(rapid.Byte(), 0, 80))
	for range rapid.IntRange(1, 5).Draw(t, "sets") {
		magic, base := int8(rapid.IntRange(0, 1).Draw(t, "magic")), int64(0)
		codec := rapid.SampledFrom([]compress.Codec{compress.None, compress.Gzip, compress.Snappy}).Draw(t, "codec")
		if magic == 1 && codec != compress.None {
			base = end
		}
		var set []byte
		for range rapid.IntRange(1, 4).Draw(t, "messages") {
			end += rapid.Int64Range(1, 3).Draw(t, "gap")
			set = appendMessage(set, kmsg.MessageV1{
				Offset: end - 1 - base, Magic: magic, Timestamp: 1000 + end, Key: field.Draw(t, "key"), Value: field.Draw(t, "value"),
			})
		}
		if codec != compress.None {
			set = appendMessage(nil, kmsg.MessageV1{Offset: end - 1, Magic: magic, Attributes: int8(codec), Value: pack(t, codec, set)})
		}
		log = append(log, set...)
	}
	return log, end
}

func TestOldMessageFormatsMatchFranzGo(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		log, end := drawMessages(t)
		log = log[:len(log)-rapid.IntRange(0, 25).Draw(t, "truncated")]
		from := rapid.Int64Range(0, end-1).Draw(t, "from")
		decoded, wantNext := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{Offset: from},
			&kmsg.FetchResponseTopicPartition{RecordBatches: log}, new(Decompressor), nil)
		var got, want []string
		for _, r := range decoded.Records {
			want = append(want, fmt.Sprintf("%d %d %#v %#v 0", r.Offset, max(r.Timestamp.UnixMilli(), -1), r.Key, r.Value))
		}
		next, err := Fetched{Offset: from, Batches: log}.Scan(time.Now().Add(time.Hour), func(r *Record) bool {
			key, _ := r.Field(100)
			key = bytes.Clone(key)
			value, _ := r.Field(100)
			got = append(got, fmt.Sprintf("%d %d %#v %#v %d", r.Offset, r.Timestamp, key, value, r.HeaderCount()))
			return true
		})
		if decoded.Err != nil && strings.Contains(decoded.Err.Error(), "only a part of the batch") {
			decoded.Err = nil // Scan reports that by returning the same offset
		}
		if err != nil || decoded.Err != nil || next != wantNext || !slices.Equal(got, want) {
			t.Fatalf("got %q, %d, %v; want %q, %d, %v", got, next, err, want, wantNext, decoded.Err)
		}
	})
}

func TestCorruptMessageIsAnError(t *testing.T) {
	log := appendMessage(nil, kmsg.MessageV1{Magic: 1, Value: []byte("a")})
	log[len(log)-1]++
	if _, err := (Fetched{Batches: log}).Scan(time.Now().Add(time.Hour), nil); !errors.Is(err, record.ErrCRC) {
		t.Errorf("got %v, want a CRC mismatch", err)
	}
}

// encodeRecord returns a record with a null key, a value of zeros, and empty headers.
func encodeRecord(valueBytes, headers int) []byte {
	body := append(binary.AppendVarint([]byte{0, 0, 0, 1}, int64(valueBytes)), make([]byte, valueBytes)...)
	body = append(binary.AppendVarint(body, int64(headers)), make([]byte, 2*headers)...)
	return append(binary.AppendVarint(nil, int64(len(body))), body...)
}

func TestDecompressorReturnsTheRecords(t *testing.T) {
	var d Decompressor
	for _, codec := range []compress.Codec{compress.Gzip, compress.Snappy, compress.LZ4, compress.Zstd} {
		for _, size := range []int{0, 5000, singlePassBytes + 5000} {
			want := slices.Concat(encodeRecord(size, 2), encodeRecord(1, 0))
			if got, err := d.Decompress(pack(t, codec, want), kgo.CompressionCodecType(codec)); err != nil || !bytes.Equal(got, want) {
				t.Errorf("%v: got %d bytes and %v, want %d bytes", codec, len(got), err, len(want))
			}
		}
	}
}

func TestDecompressorBudget(t *testing.T) {
	d, packed := Decompressor{Budget: 8000}, pack(t, compress.Gzip, encodeRecord(5000, 0))
	timeout, rejected := kgo.NewErrFetch(context.DeadlineExceeded), kgo.NewErrFetch(ErrBudget)
	records := kgo.Fetches{{Topics: []kgo.FetchTopic{{Partitions: []kgo.FetchPartition{{Records: []*kgo.Record{{}}}}}}}}
	for i, step := range []struct {
		polled kgo.Fetches
		want   error
	}{
		{nil, nil}, {records, nil}, {timeout, ErrBudget}, {records, nil}, {nil, nil}, {nil, ErrBudget}, {rejected, nil},
	} {
		d.Refill(step.polled)
		if _, err := d.Decompress(packed, kgo.CodecGzip); !errors.Is(err, step.want) {
			t.Errorf("step %d: got %v, want %v", i, err, step.want)
		}
	}
}

func TestDecompressorRejectsWithoutKeeping(t *testing.T) {
	for name, packed := range map[string][]byte{
		"headers": pack(t, compress.Zstd, encodeRecord(0, 30_000_000)),
		"bytes":   bytes.Repeat(pack(t, compress.Zstd, encodeRecord(1<<20, 0)), maxDecodedBytes>>20+1),
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := new(Decompressor).Decompress(packed, kgo.CodecZstd)
		runtime.ReadMemStats(&after)
		if allocated := after.TotalAlloc - before.TotalAlloc; !errors.Is(err, ErrTooLarge) || allocated > 8*singlePassBytes {
			t.Errorf("%s: got %v after allocating %d bytes, want %v", name, err, allocated, ErrTooLarge)
		}
	}
}

// BenchmarkDecode measures a batch of N and of 10 N records.
func BenchmarkDecode(b *testing.B) {
	for _, n := range []int{100_000, 1_000_000} {
		packed := pack(b, compress.Zstd, bytes.Repeat(encodeRecord(100, 1), n))
		h := record.Header{Attributes: record.Attributes(compress.Zstd), Count: int32(n)}
		f := Fetched{Batches: h.Append(nil, packed)}
		b.Run(fmt.Sprint("scan/", n), func(b *testing.B) {
			for b.Loop() {
				if _, err := f.Scan(time.Now().Add(time.Hour), func(*Record) bool { return true }); err != nil {
					b.Fatal(err)
				}
			}
		})
		b.Run(fmt.Sprint("decompress/", n), func(b *testing.B) {
			for b.Loop() {
				if _, err := new(Decompressor).Decompress(packed, kgo.CodecZstd); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
