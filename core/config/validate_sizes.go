package config

import (
	"fmt"
	"strconv"
)

// sizeConstraint says that a size has to fit several times into another one.
type sizeConstraint struct {
	small, large string
	ratio        int64
	reason       string
}

// sizeConstraints come in such an order that lowering one small size after the other keeps those before.
var sizeConstraints = []sizeConstraint{
	{"journal.segment.bytes", "journal.max.bytes", 8, "some segments are written while others wait to be used again"},
	{"journal.checkpoint.bytes", "journal.max.bytes", 4, "the journal goes on while a checkpoint makes room"},
	{"message.max.bytes", "journal.max.bytes", 16, "a batch must fit into a segment with its commit, and eight of those into the journal"},
	{"journal.commit.max.bytes", "journal.segment.bytes", 2, "a commit must fit into a segment"},
	{"arena.chunk.bytes", "arena.max.bytes", 2, "one chunk is filled while another is written"},
}

// maxSmall returns the greatest small size that goes with the large one.
func (b sizeConstraint) maxSmall(large int64) int64 {
	n := large / b.ratio
	multiple := brokerTable[rowIndex(b.small)].Rule.Multiple
	if b.small == "message.max.bytes" {
		multiple = blockBytes / 2 // half of a segment, which is whole blocks
	}
	if multiple > 0 {
		n -= n % multiple
	}
	return n
}

// fractionName names the fraction.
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

// MessageBytesMax returns the largest batch that the journal takes. The journal's segments become larger for large batches, but not
// larger than an eighth of journal.max.bytes. A batch has to fit into one with its commit, and with the table of the commit before, which
// may be nearly as large as commits may be. Half a segment is taken in any case.
func (s *Settings) MessageBytesMax() int {
	segment := max(s.Int("journal.segment.bytes"), int(min(s.Long("journal.max.bytes")/8, gib))&^(blockBytes-1))
	return max(segment/2, segment-s.Int("journal.commit.max.bytes")-commitOverheadBytes)
}

// commitOverheadBytes is room for what else a commit has: its header, one long entry, and the zeros between.
const commitOverheadBytes = 64 * kib

// checkMessageSize says what is wrong with a bound on batches. What is larger than a request never arrives, so it need not fit.
func (s *Settings) checkMessageSize(what string, given int64) error {
	coming, most := min(given, int64(s.Int("socket.request.max.bytes"))), s.MessageBytesMax()
	if coming <= int64(most) {
		return nil
	}
	return fmt.Errorf("%s does not fit into the broker's journal (%s): take at most %d, or start the broker with journal.max.bytes=%d",
		what, s.describe("journal.max.bytes"), most, s.journalBytesFor(int(coming)))
}

// journalBytesFor returns a journal.max.bytes that takes such a batch.
func (s *Settings) journalBytesFor(message int) int {
	return 8 * ((min(2*message, message+s.Int("journal.commit.max.bytes")+commitOverheadBytes) + blockBytes - 1) &^ (blockBytes - 1))
}

func (s *Settings) checkSizeConstraint(b sizeConstraint) error {
	if b.small == "message.max.bytes" {
		return s.checkMessageSize(s.describe(b.small), int64(s.Int(b.small))) // which Settle lowers to half of what segments may become
	}
	least, most := s.values[rowIndex(b.small)].number, s.values[rowIndex(b.large)].number
	if least <= most/b.ratio {
		return nil
	}
	return fmt.Errorf("%s is more than %s of %s: %s; lower the one to %d or raise the other to %d at least",
		s.describe(b.small), b.fractionName(), s.describe(b.large), b.reason, b.maxSmall(most), b.ratio*least)
}

// ClampSizes lowers sizes among the pairs to what others among them allow, so that Parse takes them. A name comes once.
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

// findPair returns the pair called name, or nil.
func findPair(pairs []Pair, name string) *Pair {
	for i := range pairs {
		if pairs[i].Name == name {
			return &pairs[i]
		}
	}
	return nil
}
