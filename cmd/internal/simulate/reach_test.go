package simulate

import (
	"strings"
	"testing"
)

func TestReachRejectsBadInput(t *testing.T) {
	for _, step := range []struct {
		line string
		code int
		want string
	}{
		{"--min-runs 0", 2, "--min-runs 0 is out of range"},
		{"--seeds 0", 2, "--seeds 0 is out of range"},
		{". --seeds 5", 2, "--seeds cannot be used with DIR"},
		{"--package raft", 1, `"raft" is not a measured package`},
		{"--since no-such-revision", 1, `could not find the revision "no-such-revision"`},
		{".", 1, ". has no coverage data"},
	} {
		p := newTestProgram()
		code := p.Run(strings.Fields("sim reach " + step.line))
		if output := p.Err.String(); code != step.code || !strings.Contains(output, step.want) {
			t.Errorf("%s: got exit code %d, want %d and %q:\n%s", step.line, code, step.code, step.want, output)
		}
	}
}
