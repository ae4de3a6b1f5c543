package chaos

import (
	"strings"
	"testing"

	faultsyntax "barnabas/net/fault"
	"barnabas/sim/plan"
)

// One text means the same fault in barnabas fault, in a plan and in --inject.
func TestFaultsHaveOneForm(t *testing.T) {
	const header = plan.Header + "\nseed 1\nvirtual 5s\ndisk ordered\ndisk ordered\ntopic t\nfault 1 at 1s "
	for text, want := range map[string]struct{ inPlan, injected string }{
		"broker=2 kill for=2s":                  {"crash broker 2 down 2s", "Kill broker=2 for=2s"},
		"broker=2 restart":                      {"crash broker 2 down 0s", "Kill broker=2"},
		"stop broker=2 for=2s":                  {"stop broker 2 down 2s", "Stop broker=2 for=2s"},
		"broker=2 pause for=2s":                 {"pause broker 2 for 2s", "Pause broker=2 for=2s"},
		"broker=2 isolate for=2s":               {"split broker 2 all for 2s ways 0", "CutOff broker=2 for=2s"},
		"broker=2 disk=full for=2s":             {"full broker 2 for 2s free 0", "FillDisk broker=2 for=2s"},
		"broker=2 disk=failing for=2s":          {"fail broker 2 for 2s one-in 1", "FailDisk broker=2 for=2s"},
		"broker=2 disk=slow delay=200ms for=2s": {"throttle-disk broker 2 latency 200ms for 2s", "disk=slow delay=200ms broker=2 for=2s"},
		"Fetch delay=1s broker=2":               {`command broker 2 "Fetch delay=1s broker=2"`, "Fetch delay=1s broker=2"},
	} {
		_, asRule := faultsyntax.Parse(text)
		if _, err := faultsyntax.ParseBrokerFault(text); err != nil && asRule != nil {
			t.Errorf("barnabas fault rejects %s: %v", text, err)
		}
		p, err := plan.Parse(header + text)
		if err != nil || !strings.Contains(p.String(), "at 1s "+want.inPlan+"\n") {
			t.Errorf("%s in a plan: got %v, %v; want %s", text, p, err, want.inPlan)
		}
		f, err := parseFault(text)
		if err != nil || f.Validate() != nil || formatFault(f) != want.injected {
			t.Errorf("%s in --inject: got %s, %v, %v; want %s", text, formatFault(f), err, f.Validate(), want.injected)
		}
	}
}
