package config

import (
	"fmt"
	"strconv"
)

// sizeConstraint requires the config large to be at least ratio times the config small.
type sizeConstraint struct {
	small, large string
	ratio        int64
	reason       string
}

// sizeConstraints are ordered so that lowering each small size in turn preserves the earlier
// constraints.
var sizeConstraints = []sizeConstraint{
	{"journal.segment.bytes", "journal.max.bytes", 8, "some segments are written while others wait to be recycled"},
	{"journal.checkpoint.bytes", "journal.max.bytes", 4, "the journal keeps growing while a checkpoint frees space"},
	{"message.max.bytes", "journal.max.bytes", 16, "a batch and its commit must fit into a segment, and eight segments into the journal"},
	{"journal.commit.max.bytes", "journal.segment.bytes", 2, "a commit must fit into a segment"},
	{"arena.chunk.bytes", "arena.max.bytes", 2, "one chunk is filled while another is written"},
}

// maxSmall returns the largest valid small size for the given large one.
func (b sizeConstraint) maxSmall(large int64) int64 {
	n := large / b.ratio
	multiple := brokerTable[rowIndex(b.small)].Rule.Multiple
	if b.small == "message.max.bytes" {
		multiple = blockBytes / 2 // half a segment, and segments are block-aligned
	}
	if multiple > 0 {
		n -= n % multiple
	}
	return n
}

// fractionName returns 1/ratio in words.
func (b sizeConstraint) fractionName() string {
	switch b.ratio {
	case 2:
		return "half"
	case 4:
		return "a quarter"
	default:
		return "an eighth"
	}
}

// MessageBytesMax returns the largest batch that the journal accepts. Journal segments grow for
// large batches, up to an eighth of journal.max.bytes. A batch must fit into one segment together
// with its commit and the previous commit's table, which can be nearly journal.commit.max.bytes.
// Half a segment is always accepted.
func (s *Settings) MessageBytesMax() int {
	segment := max(s.Int("journal.segment.bytes"), int(min(s.Long("journal.max.bytes")/8, gib))&^(blockBytes-1))
	return max(segment/2, segment-s.Int("journal.commit.max.bytes")-commitOverheadBytes)
}

// commitOverheadBytes covers the rest of a commit: its header, one long entry and padding.
const commitOverheadBytes = 64 * kib

// checkMessageSize checks that batches up to the given limit fit into the journal. The limit is
// capped at the maximum request size, since larger batches never arrive.
func (s *Settings) checkMessageSize(what string, given int64) error {
	coming, most := min(given, int64(s.Int("socket.request.max.bytes"))), s.MessageBytesMax()
	if coming <= int64(most) {
		return nil
	}
	return fmt.Errorf("%s does not fit into the broker's journal (%s): use at most %d, or start the broker with journal.max.bytes=%d",
		what, s.describe("journal.max.bytes"), most, s.journalBytesFor(int(coming)))
}

// journalBytesFor returns a journal.max.bytes that is large enough for a batch of the given size.
func (s *Settings) journalBytesFor(message int) int {
	return 8 * ((min(2*message, message+s.Int("journal.commit.max.bytes")+commitOverheadBytes) + blockBytes - 1) &^ (blockBytes - 1))
}

func (s *Settings) checkSizeConstraint(b sizeConstraint) error {
	if b.small == "message.max.bytes" {
		// ClampSizes lowers it to half the largest segment
		return s.checkMessageSize(s.describe(b.small), int64(s.Int(b.small)))
	}
	least, most := s.values[rowIndex(b.small)].number, s.values[rowIndex(b.large)].number
	if least <= most/b.ratio {
		return nil
	}
	return fmt.Errorf("%s is more than %s of %s: %s; lower the former to %d or raise the latter to at least %d",
		s.describe(b.small), b.fractionName(), s.describe(b.large), b.reason, b.maxSmall(most), b.ratio*least)
}

// ClampSizes lowers the sizes among the pairs until they satisfy sizeConstraints. Requires: names
// are unique.
func ClampSizes(pairs []Pair) {
	for _, b := range sizeConstraints {
		small, large := findPair(pairs, b.small), findPair(pairs, b.large)
		if small == nil || large == nil {
			continue
		}
		n, _ := strconv.ParseInt(small.Value, 10, 64)
		whole, _ := strconv.ParseInt(large.Value, 10, 64)
		if n > whole/b.ratio {
			small.Value = strconv.FormatInt(b.maxSmall(whole), 10)
		}
	}
}

// findPair returns the pair with the given name, or nil.
func findPair(pairs []Pair, name string) *Pair {
	for i := range pairs {
		if pairs[i].Name == name {
			return &pairs[i]
		}
	}
	return nil
}
