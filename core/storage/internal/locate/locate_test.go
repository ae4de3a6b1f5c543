package locate

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"barnabas/core/record"
	_ "barnabas/fuzz/seeded"
)

func newBatch(base record.Offset, records int, value []byte) []byte {
	b := record.NewBuilder(nil, 0, 0)
	for range records {
		b.Append(int64(base), nil, value)
	}
	p := b.Finish(0)
	record.Patch(p, base, 0)
	return p
}

// layout is an intact segment file.
type layout struct {
	content   []byte
	positions []int64
	bases     []record.Offset
	end       record.Offset
	hasGaps   bool
}

// newLayout has a batch for each pair of a base offset and a number of records.
func newLayout(end record.Offset, batches ...[2]int) *layout {
	l, next := &layout{end: end}, 0
	for _, b := range batches {
		l.positions, l.bases = append(l.positions, int64(len(l.content))), append(l.bases, record.Offset(b[0]))
		// A batch of one record has 128 bytes, so a flipped length can point to another header.
		l.content = append(l.content, newBatch(record.Offset(b[0]), b[1], bytes.Repeat([]byte{'v'}, 59))...)
		l.hasGaps, next = l.hasGaps || b[0] > next, b[0]+b[1]
	}
	return l
}

func dense() *layout {
	return newLayout(16, [2]int{0, 1}, [2]int{1, 1}, [2]int{2, 4}, [2]int{6, 1}, [2]int{7, 1}, [2]int{8, 1}, [2]int{9, 3}, [2]int{12, 4})
}

func compacted() *layout {
	return newLayout(64, [2]int{1, 1}, [2]int{2, 1}, [2]int{5, 4}, [2]int{17, 1}, [2]int{18, 1}, [2]int{19, 1}, [2]int{40, 3}, [2]int{50, 4})
}

func fileOf(content []byte) *File {
	f := &File{ReadBytes: 300, Size: int64(len(content)), End: math.MaxInt64}
	f.Read = func(p []byte, at int64) error {
		if at+int64(len(p)) > f.Size {
			return fmt.Errorf("read of %d bytes at %d, beyond the size %d", len(p), at, f.Size)
		}
		copy(p, content[at:])
		return nil
	}
	return f
}

// outcome lists batches of a layout by their numbers.
type outcome struct{ lost, moved, dropped []int }

// place walks a damaged copy of the layout. A batch is lost unless it is confirmed, moved if it is
// confirmed at a wrong offset, and dropped if it is intact but has no span.
func (l *layout) place(t *testing.T, f *File, content []byte) (o outcome) {
	spans, previous := map[int64]Span{}, record.Offset(0)
	err := f.Walk(Cursor{}, func(s *Span) bool {
		if spans[s.Position] = *s; s.Kind == Confirmed {
			if s.Header.BaseOffset < previous || !slices.Contains(l.positions, s.Position) {
				t.Errorf("confirmed offset %d at position %d, after offset %d", s.Header.BaseOffset, s.Position, previous)
			}
			previous = s.Header.EndOffset()
		}
		return true
	})
	if err != nil {
		t.Fatal(err)
	}
	for i, position := range l.positions {
		restored := bytes.Clone(content[position:]) // the CRC covers neither the magic byte nor the sign
		restored[magicAt], restored[0] = magic, restored[0]&0x7f
		_, err := record.Check(restored)
		_, invalid := record.Check(content[position:])
		if invalid != nil && i > 0 && spans[l.positions[i-1]].Kind == Damage {
			err = invalid // nothing shows where this batch begins
		}
		switch s := spans[position]; {
		case s.Kind == Confirmed && s.Header.BaseOffset != l.bases[i]:
			o.moved = append(o.moved, i)
		case s.Kind == Damage && err == nil:
			o.dropped = append(o.dropped, i)
		case s.Kind != Confirmed:
			o.lost = append(o.lost, i)
		}
	}
	return o
}

// forEachView calls check with what a read and what a rebuild or an import know about a file.
func (l *layout) forEachView(content []byte, mayHaveGaps bool, check func(name string, f *File)) {
	for _, isExact := range []bool{true, false} {
		f := fileOf(content)
		f.End, f.IsExact = l.end, isExact
		if mayHaveGaps {
			f.GapsEnd = l.end
		}
		f.Known = func(s *Span) Evidence {
			if !isExact && s.Header.EndOffset() == l.end {
				return Allows
			}
			return Silent
		}
		check(fmt.Sprintf("exact %t, may have gaps %t", isExact, mayHaveGaps), f)
	}
}

// fitsItsGap reports whether a batch of the damaged file is still between its intact neighbors, which
// no rule can detect.
func (l *layout) fitsItsGap(content []byte, i int) bool {
	h, err := record.ParseHeader(content[l.positions[i]:])
	previousEnd, next := record.Offset(0), l.end
	if i > 0 {
		previous, _ := record.ParseHeader(l.content[l.positions[i-1]:])
		previousEnd = previous.EndOffset()
	}
	if i+1 < len(l.bases) {
		next = l.bases[i+1]
	}
	return err == nil && previousEnd <= h.BaseOffset && h.EndOffset() <= next
}

func isEpochByte(at int) bool { return at >= 12 && at < 16 } // only File.Known can check it

func TestEachHeaderBit(t *testing.T) {
	for _, c := range []struct {
		*layout
		mayHaveGaps bool
	}{{dense(), false}, {dense(), true}, {compacted(), true}} {
		for i, position := range c.positions {
			for bit := range 8 * record.HeaderBytes {
				if isEpochByte(bit / 8) {
					continue
				}
				content := bytes.Clone(c.content)
				content[position+int64(bit/8)] ^= 1 << (bit % 8)
				c.forEachView(content, c.mayHaveGaps, func(view string, f *File) {
					o := c.place(t, f, content)
					isRight := slices.Equal(o.lost, []int{i}) && o.moved == nil
					switch {
					case c.hasGaps && bit < 64 && c.fitsItsGap(content, i):
						isRight = o.lost == nil && slices.Equal(o.moved, []int{i})
					case c.hasGaps: // a neighbor beside a gap may be unconfirmed too
						isRight = o.moved == nil && slices.Contains(o.lost, i) && len(o.lost) <= 2 && o.lost[len(o.lost)-1]-o.lost[0] <= 1
					}
					if !isRight || o.dropped != nil {
						t.Errorf("gaps %t, %s: byte %d, bit %d of batch %d: got %+v", c.hasGaps, view, bit/8, bit%8, i, o)
					}
				})
			}
		}
	}
}

// flip is one bit of a batch.
type flip struct{ batch, at, bit int }

// fieldFlips has flips of each field that placement reads, and of the records. The small changes of
// offsets and lengths can match each other.
func fieldFlips(batches int) (all []flip) {
	for i := range batches {
		for _, f := range [][2]int{
			{0, 7},
			{3, 0},
			{7, 0},
			{7, 1},
			{7, 2},
			{7, 3},
			{8, 6},
			{10, 0},
			{11, 0},
			{11, 7},
			{magicAt, 0},
			{17, 0},
			{lastOffsetDeltaAt, 7},
			{lastOffsetDeltaAt + 3, 0},
			{lastOffsetDeltaAt + 3, 1},
			{countAt + 3, 1},
			{100, 0},
		} {
			all = append(all, flip{i, f[0], f[1]})
		}
	}
	return all
}

func TestEachPairOfFields(t *testing.T) {
	for _, c := range []struct {
		*layout
		mayHaveGaps bool
	}{{dense(), false}, {dense(), true}, {compacted(), true}} {
		flips := fieldFlips(len(c.positions))
		for n, a := range flips {
			for _, b := range flips[n+1:] {
				content := bytes.Clone(c.content)
				content[c.positions[a.batch]+int64(a.at)] ^= 1 << a.bit
				content[c.positions[b.batch]+int64(b.at)] ^= 1 << b.bit
				c.forEachView(content, c.mayHaveGaps, func(view string, f *File) {
					o := c.place(t, f, content)
					isFar := func(i int) bool { return max(i-a.batch, a.batch-i) > 1 && max(i-b.batch, b.batch-i) > 1 }
					isRight := o.dropped == nil && (c.hasGaps || o.moved == nil && !slices.ContainsFunc(o.lost, isFar))
					if !c.mayHaveGaps && f.IsExact {
						isRight = isRight && len(o.lost) <= 3
					}
					if !isRight {
						t.Errorf("gaps %t, %s: flips %v and %v: got %+v", c.hasGaps, view, a, b, o)
					}
				})
			}
		}
	}
}

func TestEveryCaseDecidesSomeEvidence(t *testing.T) {
	decided := map[Case]bool{}
	for _, bounds := range []Evidence{Allows, Contradicts} {
		for known := Silent; known <= Contradicts; known <<= 1 {
			for before := Silent; before <= skips; before <<= 1 {
				for _, after := range []Evidence{Silent, Allows, Confirms, Disputes, Contradicts, overruled, outvoted, zeroed} {
					got := facts{bounds, known, Silent, before, after}
					c := decide(got)
					decided[c] = true
					isVetoed := bounds == Contradicts || known == Contradicts
					isSupported := (known|before)&(follows|Confirms|Allows) != 0 || after&(Confirms|outvoted|zeroed) != 0
					if c.Kind == Confirmed && (isVetoed || !isSupported) {
						t.Errorf("%+v is confirmed, because %s", got, c.Label)
					}
					for _, checksum := range []Evidence{Confirms, Contradicts} {
						c := decide(facts{bounds, known, checksum, before, after})
						decided[c] = true
						if (c.Kind == Confirmed) != (checksum == Confirms && !isVetoed) {
							t.Errorf("%+v with checksum evidence %d has kind %d, because %s", got, checksum, c.Kind, c.Label)
						}
					}
					// The scanner accepts these batches without asking.
					if before == follows && !isVetoed && c.Kind != Confirmed {
						t.Errorf("%+v is not confirmed, because %s", got, c.Label)
					}
				}
			}
		}
	}
	for i := range cases {
		if !decided[cases[i]] {
			t.Errorf("earlier cases hide %q", cases[i].Label)
		}
	}
}

func TestBatchesInACorruptRecordAreNotConfirmed(t *testing.T) {
	inner := slices.Concat(newBatch(2, 1, nil), newBatch(3, 1, nil))
	outer := newBatch(1, 1, slices.Concat(make([]byte, 50), inner, []byte("more")))
	l := &layout{bases: []record.Offset{0, 1, 9}, end: 10, hasGaps: true}
	for _, p := range [][]byte{newBatch(0, 1, nil), outer, newBatch(9, 1, nil)} {
		l.positions, l.content = append(l.positions, int64(len(l.content))), append(l.content, p...)
	}
	for _, at := range []int64{magicAt, lastOffsetDeltaAt + 3, 70} {
		content := bytes.Clone(l.content)
		content[l.positions[1]+at] ^= 1
		l.forEachView(content, true, func(view string, f *File) {
			if o := l.place(t, f, content); !slices.Equal(o.lost, []int{1}) {
				t.Errorf("%s: flip in byte %d: got %+v, want only batch 1 lost", view, at, o)
			}
		})
	}
}

// Batch 1 has only its successors to confirm it, and their base offsets are far out of range.
func TestLookaheadIsBounded(t *testing.T) {
	for corruptBases, want := range map[int]bool{maxLookahead - 1: false, maxLookahead: true} {
		var batches [][2]int
		for base := range maxLookahead + 4 {
			batches = append(batches, [2]int{base, 1})
		}
		l := newLayout(maxLookahead+4, batches...)
		content := bytes.Clone(l.content)
		clear(content[:record.HeaderBytes])
		for _, position := range l.positions[2:][:corruptBases] {
			content[position+2] = 1
		}
		f := fileOf(content)
		f.End, f.IsExact = l.end, true
		if o := l.place(t, f, content); slices.Contains(o.lost, 1) != want {
			t.Errorf("%d corrupt base offsets: got %+v, want batch 1 lost: %t", corruptBases, o, want)
		}
	}
}

// Whatever the damage, the spans ascend, Walk sees the batches that EachIntact sees, the size of the
// reads changes nothing, and Place agrees with Walk.
func TestSpansCoverAnyFile(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l, r := rapid.SampledFrom([]*layout{dense(), compacted()}).Draw(t, "layout"), rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
		content := bytes.Clone(l.content)
		for range r.IntN(5) {
			switch at := r.IntN(len(content)); r.IntN(4) {
			case 0:
				clear(content[at:min(at+r.IntN(300), len(content))])
			case 1:
				copy(content[at:], l.content[l.positions[r.IntN(len(l.positions))]:][:128])
			case 2:
				content = content[:at+1]
			default:
				content[min(l.positions[r.IntN(len(l.positions))]+7, int64(len(content)-1))] ^= 1 << r.IntN(6)
			}
		}
		l.forEachView(content, l.hasGaps, func(_ string, f *File) {
			want := describeSpans(t, f)
			f.ReadBytes = 1 << 20
			if got := describeSpans(t, f); !slices.Equal(got, want) {
				t.Fatalf("with large reads: got %q, want %q", got, want)
			}
		})
	})
}

func describeSpans(t *rapid.T, f *File) (all []string) {
	var intact []int64
	err := f.EachIntact(func(s *Span) error {
		intact = append(intact, s.Position)
		return nil
	})
	confirmed, end, isDamage := Cursor{}, int64(0), false
	err = errors.Join(err, f.Walk(confirmed, func(s *Span) bool {
		if isDamage != (s.Position > end) || s.Position < end || s.Kind != Damage && !s.IsRestored && s.Position != intact[0] {
			t.Fatalf("span at %d after one that ends at %d; the next intact batches are at %d", s.Position, end, intact)
		}
		if isDamage, end = s.Kind == Damage, s.Position+int64(len(s.Bytes)); isDamage {
			all = append(all, fmt.Sprint(s.Position, " damage"))
			return true
		}
		all = append(all, fmt.Sprint(s.Position, " ", s.Case.Label))
		if !s.IsRestored {
			intact = intact[1:]
		}
		if alone := *s; s.Position == confirmed.Position && (f.Place(confirmed, &alone) != nil || alone.Case != s.Case) {
			t.Fatalf("position %d: Place says %q, and Walk %q", s.Position, alone.Case.Label, s.Case.Label)
		}
		if s.Kind == Confirmed {
			confirmed = Cursor{end, s.Header.EndOffset()}
		}
		return true
	}))
	if err != nil || len(intact) > 0 || !isDamage && end != f.Size {
		t.Fatalf("got error %v and spans up to %d of %d bytes, without the batches at %d", err, end, f.Size, intact)
	}
	return all
}
