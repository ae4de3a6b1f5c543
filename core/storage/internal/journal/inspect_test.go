package journal

import (
	"bytes"
	"errors"
	"fmt"
	"testing"
)

// inspectFirstSegment returns the findings in the first segment of a stopped machine, and whether
// its header is valid.
func (r *harness) inspectFirstSegment(t *testing.T, known InspectContext) (findings []Finding) {
	t.Helper()
	p, _ := r.machine.Bytes(firstSegment)
	facts, wrong, err := InspectHeader(bytes.NewReader(p), 1)
	if err != nil || wrong != "" {
		t.Fatal(wrong, err)
	}
	err = InspectSegment(bytes.NewReader(p), int64(len(p)), facts, known, func(f Finding) error {
		f.Commit.Entries = bytes.Clone(f.Commit.Entries)
		findings = append(findings, f)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return findings
}

func countFindings(findings []Finding, kind FindingKind) (n int) {
	for _, f := range findings {
		if f.Kind == kind {
			n++
		}
	}
	return n
}

// An intact journal has valid commits in order, and nothing after them.
func TestInspectionOfAGoodJournal(t *testing.T) {
	r, s, at := newJournalWithCommits(t, 5, 100, true)
	findings := r.inspectFirstSegment(t, InspectContext{})
	if countFindings(findings, Intact) < len(s.items) || countFindings(findings, Corrupt)+countFindings(findings, Torn) > 0 || findings[len(findings)-1].Kind != Unused {
		t.Fatalf("%+v", findings)
	}
	appends := 0
	for i, f := range findings[:len(findings)-1] {
		if f.Sequence != uint64(i+1) || f.Commit.Sequence != f.Sequence {
			t.Errorf("finding %d is of commit %d", i, f.Sequence)
		}
		err := EachEntry(f.Commit.Entries, func(e Entry) error {
			if want := at[appends]; f.Position != want.Position || e.Base != int64(appends) {
				t.Errorf("entry %+v in a commit at %d, want %v", e, f.Position, want)
			}
			appends++
			return nil
		})
		if err != nil {
			t.Error(err)
		}
	}
	if appends != len(at) || !findings[len(findings)-2].Commit.Closing {
		t.Errorf("%d entries, last %+v", appends, findings[len(findings)-2])
	}
}

// Corruption in any part of any commit is reported at its position, in agreement with recovery, and
// later commits are still found.
func TestInspectionFindsDamage(t *testing.T) {
	const size = 5000
	payload := len(newBatch(0, size))
	for part, within := range map[string]int{
		"magic": 0, "journal": 10, "sequence": 39, "place": 52, "size": 57, "checksum": 90, "header's checksum": 127,
		"payload": HeaderBytes + payload - 1, "table": HeaderBytes + payload + 3,
	} {
		for k := range 5 {
			t.Run(fmt.Sprintf("%s of %d", part, k), func(t *testing.T) {
				r, _, at := newJournalWithCommits(t, 5, size, false)
				r.editFile(firstSegment, flip(int(at[k].Position)+within))
				findings := r.inspectFirstSegment(t, InspectContext{})
				if countFindings(findings, Corrupt) != 1 || countFindings(findings, Torn) > 0 || countFindings(findings, Intact) < 4 {
					t.Fatalf("%+v", findings)
				}
				for _, f := range findings {
					if f.Kind == Corrupt && (f.Position != at[k].Position || f.Sequence != uint64(k+1) || f.Problem == "") {
						t.Errorf("%+v, want it at %v", f, at[k])
					}
				}
				if err := r.open(); err == nil && len(r.recovered.Damaged) != 1 {
					t.Errorf("recovery found %q", r.recovered.Damaged)
				}
			})
		}
	}
}

// The copy of the previous table is verified too. Nothing else would reveal its corruption before
// it is needed.
func TestInspectionFindsDamageToTheCopiedTable(t *testing.T) {
	r, _, at := newJournalWithCommits(t, 3, 100, false)
	findings := r.inspectFirstSegment(t, InspectContext{})
	c := findings[1].Commit
	r.editFile(firstSegment, flip(int(at[1].Position+HeaderBytes+c.Payload+c.Table)+5))
	findings = r.inspectFirstSegment(t, InspectContext{})
	if countFindings(findings, Corrupt) != 1 || findings[1].Kind != Corrupt || countFindings(findings, Intact) < 3 {
		t.Errorf("%+v", findings)
	}
}

// An invalid last commit is torn if nothing declares it durable, and corrupt if a checkpoint does.
func TestInspectionTellsTornFromDamaged(t *testing.T) {
	r, s := closedAtOnce(true)
	defer r.kernel.End()
	findings := r.inspectFirstSegment(t, InspectContext{})
	last := findings[len(s.items)]
	r.editFile(firstSegment, flip(int(last.Position)+100))
	for known, want := range map[InspectContext]FindingKind{{}: Unused, {Durable: last.Sequence}: Corrupt} {
		findings = r.inspectFirstSegment(t, known)
		if f := findings[len(findings)-1]; f.Kind != want || f.Position != last.Position {
			t.Errorf("%+v: %+v", known, f)
		}
	}
}

// A commit that recovery dropped stays dropped even if it becomes intact again.
func TestInspectionLeavesOutWhatWasDropped(t *testing.T) {
	r, _, _ := newJournalWithCommits(t, 3, 100, false)
	for known, want := range map[InspectContext]int{{}: 4, {Durable: 2, Generation: 1}: 4, {Durable: 2, Generation: 2}: 2} {
		if findings := r.inspectFirstSegment(t, known); countFindings(findings, Intact) != want {
			t.Errorf("%+v: %+v", known, findings)
		}
	}
}

// Invalid headers and checkpoints, and those of another version, are reported.
func TestInspectionOfHeaders(t *testing.T) {
	r, _, _ := newJournalWithCommits(t, 1, 100, true)
	p, _ := r.machine.Bytes(firstSegment)
	for name, c := range map[string]struct {
		change func([]byte) []byte
		number int64
		wrong  bool
		err    error
	}{
		"good":    {func(p []byte) []byte { return p }, 1, false, nil},
		"renamed": {func(p []byte) []byte { return p }, 2, true, nil},
		"no name": {func(p []byte) []byte { return p }, -1, false, nil},
		"flipped": {flip(60), 1, true, nil},
		"magic":   {flip(0), 1, false, ErrNotJournal},
		"short":   {func(p []byte) []byte { return p[:67] }, 1, false, ErrNotJournal},
		"newer":   {patchWithChecksum(func(p []byte) { p[9]++ }, 0, 64, 64), 1, true, nil},
	} {
		_, wrong, err := InspectHeader(bytes.NewReader(c.change(bytes.Clone(p))), c.number)
		if (wrong != "") != c.wrong || !errors.Is(err, c.err) {
			t.Errorf("%s: %q, %v", name, wrong, err)
		}
	}
	p, _ = r.machine.Bytes("data/" + CheckpointName(0))
	facts, empty, err := InspectCheckpoint(p)
	if err != nil || empty || facts.Directory != directoryID || facts.Next.Segment != 1 {
		t.Errorf("%+v, %v", facts, err)
	}
	for _, at := range []int{0, 9, 20, 103, 107, 110} {
		if _, _, err := InspectCheckpoint(flip(at)(bytes.Clone(p))); err == nil {
			t.Errorf("corruption of checkpoint byte %d was not detected", at)
		}
	}
	if _, empty, err := InspectCheckpoint(make([]byte, 4096)); !empty || err != nil {
		t.Errorf("zeros are not reported as an empty checkpoint: %v", err)
	}
}

// Inspecting a quarantined commit reports what remains of it.
func TestInspectionOfACommit(t *testing.T) {
	r, _, at := newJournalWithCommits(t, 2, 100, true)
	p, _ := r.machine.Bytes(firstSegment)
	p = p[at[1].Position:]
	for name, c := range map[string]struct {
		p     []byte
		known bool
		kind  FindingKind
	}{
		"whole": {p, true, Intact}, "payload": {flip(HeaderBytes + 3)(bytes.Clone(p)), true, Corrupt},
		"header": {flip(3)(bytes.Clone(p)), false, Corrupt}, "cut": {p[:HeaderBytes], true, Corrupt}, "nothing": {nil, false, Corrupt},
	} {
		if f := InspectCommit(c.p); f.Kind != c.kind || (f.Sequence == 2) != c.known || (f.Problem == "") != (c.kind == Intact) {
			t.Errorf("%s: %+v", name, f)
		}
	}
}

// An intact commit from another history or another location is not valid where it is found.
func TestInspectionFindsMisplacedCommits(t *testing.T) {
	r, _, at := newJournalWithCommits(t, 5, 100, false)
	other, _, _ := newJournalWithCommits(t, 5, 101, false)
	foreign, _ := other.machine.Bytes(firstSegment)
	block := func(of []byte, k int) []byte { return of[at[k].Position:at[k+1].Position] }
	r.editFile(firstSegment, func(p []byte) []byte {
		copy(block(p, 2), block(foreign, 2))
		return p
	})
	if findings := r.inspectFirstSegment(t, InspectContext{}); countFindings(findings, Corrupt) != 1 || findings[2].Kind != Corrupt {
		t.Errorf("a commit of another history: %+v", findings)
	}
	r, _, at = newJournalWithCommits(t, 5, 100, false)
	r.editFile(firstSegment, func(p []byte) []byte {
		clear(block(p, 1))
		copy(block(p, 2), block(p, 3))
		return p
	})
	findings := r.inspectFirstSegment(t, InspectContext{})
	if countFindings(findings, Corrupt) != 1 || findings[1].Kind != Corrupt || findings[2].Position != at[3].Position {
		t.Errorf("a commit from another location: %+v", findings)
	}
}
