package sim

import (
	"strings"
	"testing"
	"time"
)

func TestRunRejectsBadOptions(t *testing.T) {
	for _, c := range []struct {
		options Options
		want    []string // prefixes of the violation details
	}{
		{Options{Seed: 5, Profile: "swam", Virtual: time.Second}, []string{`unknown profile "swam"; valid profiles: swarm, no-faults, `}},
		{Options{Seed: 5, Profile: "swarm"}, []string{"Options.Virtual is 0s; "}},
		{Options{Seed: 5, Virtual: -time.Second}, []string{"Options.Virtual is -1s; "}},
		{Options{Seed: 5, Profile: "swam"}, []string{`unknown profile "swam"; `, "Options.Virtual is 0s; "}},
	} {
		r := Run(c.options)
		if r.Seed != 5 || r.Events != 0 || r.Wall <= 0 || len(r.Violations) != len(c.want) {
			t.Errorf("%+v: %+v", c.options, r)
			continue
		}
		for i, v := range r.Violations {
			if v.Invariant != BadOptions || !strings.HasPrefix(v.Detail, c.want[i]) {
				t.Errorf("%+v: %s: %s", c.options, v.Invariant, v.Detail)
			}
		}
	}
}

// Programs may omit the profile.
func TestNoProfileIsSwarm(t *testing.T) {
	unnamed := mustBeClean(t, Options{Seed: 3, Virtual: time.Second})
	if named := Run(Options{Seed: 3, Virtual: time.Second, Profile: "swarm"}); named.Digest != unnamed.Digest || unnamed.Acked == 0 {
		t.Errorf("digest %016x without a profile, %016x with swarm, %d acked", unnamed.Digest, named.Digest, unnamed.Acked)
	}
}
