package stress

import (
	"testing"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/stress/workload"
)

func TestScheduleCombinesEveryPairWithEveryRole(t *testing.T) {
	for pairs := 1; pairs <= 6; pairs++ {
		for roles := 1; roles <= 4; roles++ {
			seen := map[[2]int]bool{}
			for n := range pairs * roles {
				pair, role := schedule(n, pairs, roles)
				seen[[2]int{pair, role}] = true
			}
			if len(seen) != pairs*roles {
				t.Errorf("%d pairs and %d roles: got only %v", pairs, roles, seen)
			}
		}
	}
}

func TestOnlyHostNamesReachCommands(t *testing.T) {
	v := &invocation{p: &cli.Program{}}
	for host, want := range map[string]bool{
		"kafka-1.example": true, "::1": true, "": true, "a b": false, "$(id)": false, "-oX": false, "a&b": false, "a\n": false,
	} {
		if _, err := v.environment(workload.Leader, workload.Node{Host: host}); (err == nil) != want {
			t.Errorf("host %q: got error %v, want accepted=%t", host, err, want)
		}
	}
}
