package campaign

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestAShortSeedHasACommandThatRepeatsIt(t *testing.T) {
	s, short := &Spec{Virtual: time.Minute, MostlyShort: true}, 0
	for seed := range uint64(400) {
		virtual := s.options(seed).Virtual
		if want := fmt.Sprint("--minutes ", virtual.Minutes()); !strings.HasSuffix(s.seedCommand(seed), want) {
			t.Fatalf("got the command %q, want one with %s", s.seedCommand(seed), want)
		}
		if virtual == 15*time.Second {
			short++
		}
	}
	if short < 270 || short > 330 {
		t.Errorf("short seeds: got %d of 400, want about 300", short)
	}
	if s.conflict("dir", &Spec{Virtual: time.Minute}, "the command") == nil {
		t.Error("the campaign resumes with --minutes 1, which selects other runs")
	}
}
