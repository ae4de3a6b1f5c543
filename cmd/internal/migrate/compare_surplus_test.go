package migrate

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/client"
	"barnabas/core/record"
)

// sparseLog has a word for each offset: a key and a value such as "a1", "_" for a gap, "-a1" for an
// aborted record, or "|" for a marker.
func sparseLog(words []string) partitionLog {
	const transactional, control = 1 << 4, 1 << 5
	var all batches.Fetched
	for offset, word := range words {
		if word == "_" {
			continue
		}
		text, isAborted := strings.CutPrefix(word, "-")
		b := record.NewBuilder(nil, 0, 0)
		b.Append(1, []byte(text[:1]), []byte(text))
		batch := b.Finish(record.Offset(offset))
		if isAborted {
			h, _ := record.ParseHeader(batch)
			all.Aborted = append(all.Aborted, kmsg.FetchResponseTopicPartitionAbortedTransaction{ProducerID: h.ProducerID, FirstOffset: int64(offset)})
			setAttributes(batch, transactional)
		} else if word == "|" {
			setAttributes(batch, transactional|control)
		}
		all.Batches = append(all.Batches, batch...)
	}
	return partitionLog{
		OffsetRange: client.OffsetRange{End: int64(len(words))}, read: new(atomic.Int64),
		fetch: func(offset int64) (batches.Fetched, error) {
			all.Offset = offset
			return all, nil
		},
	}
}

func setAttributes(batch []byte, attributes uint16) {
	const crcAt, attributesAt = 17, 21
	binary.BigEndian.PutUint16(batch[attributesAt:], attributes)
	binary.BigEndian.PutUint32(batch[crcAt:], crc32.Checksum(batch[attributesAt:], crc32.MakeTable(crc32.Castagnoli)))
}

func hasExtraRecord(t rapid.TB, source, target []string) bool {
	p := &partition{policy: policy{isCompacted: true}, source: sparseLog(source), target: sparseLog(target)}
	c, err := p.compare(defaultMaxKeys)
	if err != nil || c.difference != "" {
		t.Fatalf("%v and %v: got %+v and error %v", source, target, c, err)
	}
	return slices.ContainsFunc(c.findings, func(f finding) bool { return strings.Contains(f.Message, "is not among") })
}

func TestSurplusNeedsAGapAtItsPlace(t *testing.T) {
	for _, c := range []struct {
		source, target string
		want           bool
	}{
		{"_ a2 b1 b2", "a1 a2 b1 b9 b2", true},
		{"_ a2 b1 | b2", "a1 a2 b1 b9 b2", true},
		{"_ a2 b1 -b9 | b2", "a1 a2 b1 b9 b2", true},
		{"_ a2 b1 -b9 | b2", "a1 a2 b1 b9 b1 b9 b2", true},
		{"b1 _ -b9 | a2 b2", "b1 a1 b9 a2 b2", true},
		{"b1 _ a2", "b9 b1 a1 a2", true},
		{"b1 _ -b9 | a2 b2", "b1 a1 a2 b2", false},
		{"_ b1 a2", "a1 b1 a1 a2", false},
		{"_ b1 a2", "_ b1 a1 b1 a2", false},
	} {
		if got := hasExtraRecord(t, strings.Fields(c.source), strings.Fields(c.target)); got != c.want {
			t.Errorf("source %q and target %q: extra record: got %t, want %t", c.source, c.target, got, c.want)
		}
	}
}

func TestCompactedCopiesHaveNoExtraRecords(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		compact := func(words []string) []string {
			words = slices.Clone(words)
			cleaned := words[:rapid.IntRange(0, len(words)).Draw(t, "cleaned")]
			for at, word := range cleaned {
				if slices.ContainsFunc(cleaned[at+1:], func(later string) bool { return later[0] == word[0] }) {
					cleaned[at] = "_"
				}
			}
			return words
		}
		for range 20 {
			written := rapid.SliceOfN(rapid.StringMatching("[a-d][1-3]"), 1, 12).Draw(t, "records")
			failed := rapid.IntRange(0, len(written)).Draw(t, "MirrorMaker fails at")
			resumed := rapid.IntRange(0, failed).Draw(t, "and resumes at")
			source, target := compact(written), compact(slices.Concat(written[:failed], written[resumed:]))
			if hasExtraRecord(t, source, target) {
				t.Fatalf("%v is a copy of %v", target, source)
			}
		}
	})
}
