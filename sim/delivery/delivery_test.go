package delivery

import (
	"fmt"
	"strings"
	"testing"
)

// check adds inputs and outputs that are written as words. An ID's first letter is its key, and an
// output that ends with ' is in a second partition.
func check(inputs, outputs string) *Checker {
	c := NewChecker("in", "out")
	for at, id := range strings.Fields(inputs) {
		c.AddInput(id, []byte(id[:1]), Position{0, int64(at)})
	}
	for at, word := range strings.Fields(outputs) {
		c.AddOutput(strings.TrimSuffix(word, "'"), Position{int32(strings.Count(word, "'")), int64(at)})
	}
	return c
}

func TestEachExpectationRejectsOnlyItsViolations(t *testing.T) {
	for _, row := range []struct{ inputs, outputs, atLeastOnce, exactlyOnce, ordered string }{
		{"a1 b1 a2", "b1' a1 a2", "", "", ""},
		{"a1 a2 a3", "a1 a3", "lost a2", "lost a2", "lost a2"},
		{"a1 a2 a3", "a1 a2 a3 a2", "", "duplicated a2", ""},
		{"a1 a2", "a2 a1 a2", "", "duplicated a2", "reordered a2"},
		{"a1 a2 a3", "a3 a1", "lost a2", "lost a2", "lost a2 reordered a3"},
		{"a1 a2", "a1 a2'", "", "", "reordered a2"},
		{"a1", "a1 x1", "", "unexpected x1", ""},
		{"a1 a1", "a1", "lost a1", "lost a1", "lost a1"},
		{"a1 a2 a1", "a2 a1 a1", "", "", ""},
	} {
		for expected, want := range map[Expectation]string{AtLeastOnce: row.atLeastOnce, ExactlyOnce: row.exactlyOnce, Ordered: row.ordered} {
			var got []string
			for _, v := range check(row.inputs, row.outputs).Violations(expected) {
				got = append(got, fmt.Sprint(v.Kind, " ", v.ID))
			}
			if strings.Join(got, " ") != want {
				t.Errorf("%s, inputs %s, outputs %s: got %q, want %q", expected, row.inputs, row.outputs, got, want)
			}
		}
	}
}

func TestOrderNeedsTwoInputsOfOneKey(t *testing.T) {
	if check("a1 b1 c1 c1", "a1 b1 c1 c1").CanCheckOrder() || !check("a1 a2", "a1 a2").CanCheckOrder() {
		t.Error("CanCheckOrder: want true only if two inputs have one key and different IDs")
	}
}

func TestLongIDsThatDifferAtTheEndStayDistinct(t *testing.T) {
	long := strings.Repeat("x", 1<<20)
	c := check(long+"1 "+long+"2", long+"1 "+long+"1")
	got := c.Violations(ExactlyOnce)
	if len(got) != 2 || got[0].Kind != Duplicated || got[1].Kind != Lost || len(got[0].Message) > 300 {
		t.Errorf("got %.300v, want a duplicated and a lost record with short messages", got)
	}
	if want := (Counts{Inputs: 2, Outputs: 2, Matched: 1}); c.Counts() != want {
		t.Errorf("counts: got %v, want %v", c.Counts(), want)
	}
}
