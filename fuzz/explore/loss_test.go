package explore_test

import (
	"fmt"
	"math/bits"
	"strings"
	"testing"

	"barnabas/fuzz/explore"
	"barnabas/fuzz/sample"
)

// This model has the replicas of one compacted partition (rules S12 and S32). Each compacts at its
// own pace, and any of their offsets become corrupt. They then repair themselves in any order, also
// concurrently, and an operator accepts every loss that one of them reports.

// offsetSet has one bit for each offset.
type offsetSet uint8

func offsetsBelow(end int) offsetSet    { return 1<<end - 1 }
func (s offsetSet) has(offset int) bool { return s>>offset&1 != 0 }
func (s offsetSet) end() int            { return bits.Len8(uint8(s)) }

// keyHistory has a letter for each record: its key, in upper case for a tombstone.
type keyHistory string

// newest returns the newest of these records for each key.
func (h keyHistory) newest(records offsetSet) offsetSet {
	for later := range len(h) {
		for earlier := range later {
			if records.has(later) && strings.EqualFold(string(h[earlier]), string(h[later])) {
				records &^= 1 << earlier
			}
		}
	}
	return records
}

func (h keyHistory) tombstones() (s offsetSet) {
	for offset, key := range h {
		if key < 'a' {
			s |= 1 << offset
		}
	}
	return s
}

// table returns the values that a consumer of these records ends up with.
func (h keyHistory) table(records offsetSet) offsetSet { return h.newest(records) &^ h.tombstones() }

// format prints a gap as "-", and a corrupt offset as "?".
func (h keyHistory) format(l compactedLog) string {
	text := []byte(h)
	for offset := range text {
		if l.corrupt.has(offset) {
			text[offset] = '?'
		} else if !l.records.has(offset) {
			text[offset] = '-'
		}
	}
	return string(text)
}

type compactedLog struct {
	records, corrupt offsetSet // any other offset is a gap
	cleanEnd         int       // below it, no key has an older record left
	purgedEnd        int       // below it, a gap may have been a tombstone
}

type lossReplica struct {
	compactedLog
	merged    compactedLog // written, but not swapped in yet
	hasMerged bool
}

type lossFlaw int

const (
	discardsOwnRanges lossFlaw = 1 << iota // a replica gives up all its corrupt offsets, as release 0.6 does
	copiesIntactLog                        // a log without corrupt offsets replaces the others, as in release 0.6
	keepsOwnGaps                           // a merge takes only the corrupt offsets from other replicas
	ignoresTombstones                      // no source yields to one that may have dropped a tombstone
	splicesUnasked                         // a merge uses a source that yields, without reporting a loss
	swapsStaleMerge                        // a merge is swapped in although a source has compacted since
)

type lossWorld struct {
	history       keyHistory
	flaw          lossFlaw
	invariant     string // the only one to check, or ""
	count         int    // of the replicas
	assumesPurges bool   // a log knows only how far it has compacted, as in release 0.6
	replicas      [3]lossReplica
	isRepairing   bool      // no more offsets become corrupt
	survivors     offsetSet // the records that had an intact copy when the repairs began
	accepted      offsetSet
}

const (
	lossCompact = iota
	lossPurge
	lossCorrupt
	lossMerge
	lossSwap
)

func lossMove(kind, replica, offset int) explore.Move {
	return explore.Move(kind<<8 | replica<<4 | offset)
}

func splitLossMove(m explore.Move) (kind, replica, offset int) {
	return int(m >> 8), int(m >> 4 & 15), int(m & 15)
}

func (w *lossWorld) Moves(moves []explore.Move) []explore.Move {
	for i, r := range w.replicas[:w.count] {
		if r.hasMerged {
			moves = append(moves, lossMove(lossSwap, i, 0))
			continue
		}
		if r.corrupt != 0 {
			moves = append(moves, lossMove(lossMerge, i, 0))
		}
		for offset := range len(w.history) {
			isCleanable := r.corrupt&offsetsBelow(offset+1) == 0
			if isCleanable && offset >= r.cleanEnd {
				moves = append(moves, lossMove(lossCompact, i, offset))
			}
			if isCleanable && offset < r.cleanEnd && (r.records & w.history.tombstones()).has(offset) {
				moves = append(moves, lossMove(lossPurge, i, offset))
			}
			if !w.isRepairing && !r.corrupt.has(offset) {
				moves = append(moves, lossMove(lossCorrupt, i, offset))
			}
		}
	}
	return moves
}

func (w *lossWorld) After(m explore.Move) (*lossWorld, error) {
	next := *w
	kind, i, offset := splitLossMove(m)
	r := &next.replicas[i]
	switch kind {
	case lossCompact:
		cleaned := offsetsBelow(offset + 1)
		r.records = r.records&^cleaned | w.history.newest(r.records&cleaned)
		r.cleanEnd = offset + 1
		if w.assumesPurges {
			r.purgedEnd = max(r.purgedEnd, r.cleanEnd)
		}
	case lossPurge:
		r.records, r.purgedEnd = r.records&^(1<<offset), max(r.purgedEnd, offset+1)
	case lossCorrupt:
		r.records, r.corrupt = r.records&^(1<<offset), r.corrupt|1<<offset
	case lossMerge:
		if !w.isRepairing {
			next.isRepairing, next.survivors = true, w.copies()
		}
		merged, lost := w.repair(i)
		r.merged, r.hasMerged, next.accepted = merged, true, w.accepted|lost
		if lost&w.copies() != 0 && w.checks("exact loss") {
			return nil, fmt.Errorf("exact loss: offset %d has a copy: %v", (lost&w.copies()).end()-1, w)
		}
	case lossSwap:
		*r = lossReplica{compactedLog: r.merged}
	}
	if (kind == lossCompact || kind == lossPurge) && w.flaw&swapsStaleMerge == 0 {
		for k, other := range next.replicas {
			next.replicas[k] = lossReplica{compactedLog: other.compactedLog}
		}
	}
	return &next, next.check()
}

func (w *lossWorld) copies() offsetSet {
	return w.replicas[0].records | w.replicas[1].records | w.replicas[2].records
}

// repair returns a replica's new log, and the offsets that the operator must accept for it.
func (w *lossWorld) repair(i int) (merged compactedLog, lost offsetSet) {
	own := w.replicas[i].compactedLog
	for _, donor := range w.replicas[:w.count] {
		if w.flaw&copiesIntactLog != 0 && donor.corrupt == 0 {
			return donor.compactedLog, 0
		}
	}
	merged, lost = w.merge()
	if w.flaw&discardsOwnRanges != 0 && lost != 0 {
		return compactedLog{own.records, 0, own.cleanEnd, own.purgedEnd}, own.corrupt
	}
	if w.flaw&keepsOwnGaps != 0 {
		merged.records &= own.records | own.corrupt
	}
	return merged, lost
}

// merge is the rule of core/storage/repair_merge.go. Its result does not depend on which replica
// computes it.
func (w *lossWorld) merge() (merged compactedLog, lost offsetSet) {
	union := w.mergePass([3]offsetSet{})
	pass := union
	for before := [3]offsetSet{}; pass.unproven != before; {
		before = pass.unproven
		pass = w.mergePass(before)
	}
	if pass.needsYielding {
		pass = union
		if w.flaw&splicesUnasked == 0 {
			pass.lost |= union.unproven[0] | union.unproven[1] | union.unproven[2]
		}
	}
	merged = compactedLog{records: pass.records, cleanEnd: len(w.history), purgedEnd: pass.lost.end()}
	for _, r := range w.replicas[:w.count] {
		merged.cleanEnd, merged.purgedEnd = min(merged.cleanEnd, r.cleanEnd), max(merged.purgedEnd, r.purgedEnd)
	}
	return merged, pass.lost
}

type mergePass struct {
	records, lost offsetSet
	// unproven has each source's corrupt offsets at which another may have dropped a tombstone. The
	// source yields below the last of them.
	unproven      [3]offsetSet
	needsYielding bool // a record has come from a source that yields
}

func (w *lossWorld) mergePass(unproven [3]offsetSet) mergePass {
	pass := mergePass{unproven: unproven}
	for offset := range len(w.history) {
		switch source := w.choose(offset, unproven); {
		case source < 0:
			pass.lost |= 1 << offset
		case w.replicas[source].records.has(offset):
			pass.records |= 1 << offset
			pass.needsYielding = pass.needsYielding || offset < unproven[source].end()
		default:
			w.noteGap(offset, &pass.unproven)
		}
	}
	return pass
}

// choose returns the source of an offset, or -1. It prefers one that does not yield there, and then
// a record to a gap.
func (w *lossWorld) choose(offset int, unproven [3]offsetSet) int {
	source, best := -1, -1
	for i, r := range w.replicas[:w.count] {
		rank := int(2*toInt(offset >= unproven[i].end()) + toInt(r.records.has(offset)))
		if !r.corrupt.has(offset) && rank > best {
			source, best = i, rank
		}
	}
	return source
}

func (w *lossWorld) noteGap(offset int, unproven *[3]offsetSet) {
	for i, r := range w.replicas[:w.count] {
		for k, other := range w.replicas[:w.count] {
			mayNeedTombstone := r.corrupt.has(offset) && offset >= r.cleanEnd
			if k != i && mayNeedTombstone && offset < other.purgedEnd && w.flaw&ignoresTombstones == 0 {
				unproven[i] |= 1 << offset
			}
		}
	}
}

func (w *lossWorld) checks(invariant string) bool {
	return w.invariant == "" || w.invariant == invariant
}

func (w *lossWorld) check() error {
	h := w.history
	want := h.table(offsetsBelow(len(h)))
	if w.survivors&want&^w.copies() != 0 && w.checks("last copy") {
		return fmt.Errorf("last copy: the intact newest value of a key is gone: %v", w)
	}
	for i, r := range w.replicas[:w.count] {
		if r.corrupt != 0 {
			continue
		}
		// Only the loss of a key's newest record may change its value.
		isExcused := w.accepted&h.newest(offsetsBelow(len(h))) != 0
		if h.table(r.records) != want && !isExcused && w.checks("consent") {
			return fmt.Errorf("consent: replica %d has a wrong value without an accepted loss: %v", i, w)
		}
		for _, other := range w.replicas[:i] {
			if other.corrupt == 0 && h.table(other.records) != h.table(r.records) && w.checks("agreement") {
				return fmt.Errorf("agreement: intact replicas have different values: %v", w)
			}
		}
	}
	return nil
}

func (w *lossWorld) String() string {
	var logs []string
	for _, r := range w.replicas[:w.count] {
		logs = append(logs, w.history.format(r.compactedLog))
	}
	return strings.Join(logs, " ")
}

func (l compactedLog) key() int64 {
	return int64(l.records)<<16 | int64(l.corrupt)<<8 | int64(l.cleanEnd<<4|l.purgedEnd)
}

func (w *lossWorld) Key() uint64 {
	key := mix(1, int64(w.survivors), int64(w.accepted), toInt(w.isRepairing))
	for _, r := range w.replicas[:w.count] {
		key += mix(2, r.key(), r.merged.key(), toInt(r.hasMerged))
	}
	return key
}

func (w *lossWorld) Tell(m explore.Move) string {
	kind, i, offset := splitLossMove(m)
	merged, lost := w.repair(i)
	return fmt.Sprintf("%v: replica %d ", w, i) + [...]string{
		lossCompact: fmt.Sprint("compacts up to offset ", offset),
		lossPurge:   fmt.Sprint("drops the tombstone at offset ", offset),
		lossCorrupt: fmt.Sprint("becomes corrupt at offset ", offset),
		lossMerge: fmt.Sprintf("writes %s, with the loss of %s",
			w.history.format(merged), w.history.format(compactedLog{records: lost})),
		lossSwap: "swaps in its new log",
	}[kind]
}

func walkLoss(w lossWorld) explore.Result {
	for i := range w.count {
		w.replicas[i].records = offsetsBelow(len(w.history))
	}
	return explore.Walk(&w, maxStates)
}

func TestLossInvariants(t *testing.T) {
	for _, history := range sample.Every(t, 4, []keyHistory{"aaa", "aba", "abA", "aAa", "aaA", "abAB", "abaB"}) {
		t.Run(string(history), func(t *testing.T) {
			count := 2
			if *large && len(history) == 3 {
				count = 3
			}
			for _, assumesPurges := range []bool{false, true} {
				r := walkLoss(lossWorld{history: history, count: count, assumesPurges: assumesPurges})
				t.Logf("%d replicas: %v", count, r)
				if !r.Complete {
					t.Fail()
				}
			}
		})
	}
}

// Without any one of these rules an invariant fails. TestLossInvariants has the same histories.
func TestLossNeedsItsRules(t *testing.T) {
	for _, c := range []struct {
		name      string
		history   keyHistory
		flaw      lossFlaw
		invariant string
	}{
		{"loss-per-replica", "aba", discardsOwnRanges, "exact loss"},
		{"losses-differ", "aba", discardsOwnRanges, "agreement"},
		{"gap-replaces-records", "aba", discardsOwnRanges | copiesIntactLog, "last copy"},
		{"merge-only-holes", "aba", keepsOwnGaps, "agreement"},
		{"compact-during-merge", "abAB", swapsStaleMerge, "agreement"},
		{"merge-without-tombstone", "abA", ignoresTombstones, "consent"},
		{"splice-without-consent", "abA", splicesUnasked, "consent"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := walkLoss(lossWorld{history: c.history, count: 2, flaw: c.flaw, invariant: c.invariant})
			t.Log(r)
			if r.Err == nil {
				t.Errorf("got no violation, want one of %s", c.invariant)
			}
		})
	}
}
