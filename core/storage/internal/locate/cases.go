package locate

// Kind classifies the bytes of a Span.
type Kind uint8

const (
	Damage      Kind = iota // no batch with a valid CRC begins in the span
	Unconfirmed             // a batch with a valid CRC, whose place in the log is unknown
	Confirmed               // a batch of the log, at the offsets that its header names
)

// Evidence is what one source says about the offsets of a batch. The values are bits, so that a
// case can match several.
type Evidence uint16

const (
	Silent      Evidence = 1 << iota // the source is missing or says nothing
	Allows                           // the offsets are one of several possibilities
	Confirms                         // the source names exactly these offsets
	Disputes                         // the source disagrees, but may itself be corrupt
	Contradicts                      // the source disagrees, and is intact

	follows   // the batch begins at the byte and the offset at which a confirmed batch ends
	skips     // the batch begins at that byte, but after an unexpected offset gap
	overruled // the next header confirms the offsets, but the two after it overlap them
	outvoted  // the next batch disagrees, but the header after it confirms the offsets
	zeroed    // the next header is all zeros
)

// facts is the evidence on one intact batch. In a case, a zero field matches any evidence.
type facts struct {
	bounds   Evidence // the previous confirmed batch and File.End: Allows or Contradicts
	known    Evidence // File.Known
	checksum Evidence // File.Checksum
	before   Evidence // the headers between the previous confirmed batch and this one
	after    Evidence // the next headers, and the end of the file
}

// Case is a row of the decision table.
type Case struct {
	Label string
	Kind  Kind
	when  facts
}

// cases is the decision table of rule J43. The first match applies, so stronger evidence comes first.
var cases = [...]Case{
	{"its header is invalid, or its offsets are out of bounds", Unconfirmed, facts{bounds: Contradicts}},
	{"the log has another position or leader epoch for its offsets", Unconfirmed, facts{known: Contradicts}},
	{"it fails its placement checksum", Unconfirmed, facts{checksum: Contradicts}},
	{"it has its placement checksum", Confirmed, facts{checksum: Confirms}},
	{"it directly follows a confirmed batch", Confirmed, facts{before: follows}},
	{"the log has its position", Confirmed, facts{known: Confirms}},
	{"it is inside a corrupt batch, or does not continue the previous one", Unconfirmed, facts{before: Contradicts}},
	{"the journal has another batch at its offsets", Unconfirmed, facts{known: Disputes}},
	{"both neighbors confirm its offsets", Confirmed, facts{before: Confirms, after: overruled}},
	{"the next batches contradict its offsets", Unconfirmed, facts{after: Contradicts | overruled}},
	{"the next header confirms its offsets", Confirmed, facts{after: Confirms}},
	{"nothing confirms the offset gap before it", Unconfirmed, facts{before: skips}},
	{"a later header confirms its offsets", Confirmed, facts{after: outvoted}},
	{"the previous headers confirm its offsets", Confirmed, facts{before: Confirms}},
	{"the next header disagrees with its offsets", Unconfirmed, facts{after: Disputes}},
	{"the journal or the next file agrees with its offsets", Confirmed, facts{known: Allows}},
	{"the previous headers disagree with its offsets", Unconfirmed, facts{before: Disputes}},
	{"it follows an offset gap, and nothing disagrees", Confirmed, facts{before: Allows}},
	// Writeback leaves zeros in place of lost batches, so the last copy of a batch may lie between two.
	{"it lies between a destroyed header and a zeroed one", Confirmed, facts{after: zeroed}},
	{"no neighbor confirms its offsets", Unconfirmed, facts{}},
}

// decide returns the first case that matches. The last one matches any evidence.
func decide(got facts) (c Case) {
	matches := func(want, got Evidence) bool { return want == 0 || want&got != 0 }
	for i := range len(cases) {
		c = cases[i]
		if matches(c.when.bounds, got.bounds) && matches(c.when.known, got.known) && matches(c.when.checksum, got.checksum) &&
			matches(c.when.before, got.before) && matches(c.when.after, got.after) {
			break
		}
	}
	return c
}
