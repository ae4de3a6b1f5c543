//go:build synctests

package clustertest_test

import (
	"regexp"
	"strings"
	"testing"

	"barnabas/sim/clustertest"
)

func TestOnPurposePasses(t *testing.T) {
	skipUnlessSubprocess(t)
	clustertest.Explore(t, 2, 1, func(*testing.T, *clustertest.Cluster) {})
}

func TestOnPurposeReplaysSeed7(t *testing.T) {
	clustertest.Replay(t, TestOnPurposePasses, clustertest.Schedule{Seed: 7})
}

func TestAReplayOfAnotherSeedIsSkipped(t *testing.T) {
	output, _ := runSubprocess(t, []string{"-test.v", "-test.run=TestOnPurposeReplays/seed=500$"})
	assertContains(t, output, "--- SKIP: TestOnPurposeReplaysSeed7", "excludes seed 7")
}

func TestSeedsCanBeChosen(t *testing.T) {
	passed := regexp.MustCompile(`--- PASS: \S+/seed=(\d+)`)
	for _, tt := range []struct{ run, variables, want string }{
		{"", "", "1 2"},
		{"/seed=500", "", "500"},
		{"/other|TestOnPurposePasses/seed=500|TestGone/seed=7", "", "500"},
		{"/^seed=(2|77)$", "CLUSTERTEST_SEEDS=5-9", "2 77"},
		{"", "CLUSTERTEST_SEEDS=9", "9"},
		{"", "CLUSTERTEST_SEEDS=5-7", "5 6 7"},
		{"", "CLUSTERTEST_SEEDS=40-", "40 41"},
		{"", "CLUSTERTEST_SEEDS=random", `\d{3,} \d{3,}`},
		{"", "CLUSTERTEST_TIME=1ns", "1"},
		{"", "CLUSTERTEST_TIME=1h CLUSTERTEST_SEEDS=3-5", "3 4 5"},
	} {
		output, err := runSubprocess(t, []string{"-test.v", "-test.run=TestOnPurposePasses" + tt.run}, strings.Fields(tt.variables)...)
		var seeds []string
		for _, match := range passed.FindAllStringSubmatch(output, -1) {
			seeds = append(seeds, match[1])
		}
		if got := strings.Join(seeds, " "); err != nil || !regexp.MustCompile("^"+tt.want+"$").MatchString(got) {
			t.Errorf("seeds for %q %q: got %q (%v), want %q", tt.run, tt.variables, got, err, tt.want)
		}
	}
}

func TestOnPurposeFailsAtSeed5(t *testing.T) {
	skipUnlessSubprocess(t)
	clustertest.Explore(t, 2, 1, func(t *testing.T, _ *clustertest.Cluster) {
		if strings.HasSuffix(t.Name(), "=5") {
			t.Error("this is wrong")
		}
	})
}

func TestATimeBudgetExploresMoreSeeds(t *testing.T) {
	assertContains(t, runFailingTest(t, "TestOnPurposeFailsAtSeed5", "CLUSTERTEST_TIME=1h"), "^seed=5$")
}

func TestInvalidSeedsAreNamed(t *testing.T) {
	for _, variable := range []string{"SEEDS=9-3", "SEEDS=many", "SEEDS=-4", "SEEDS=1-x", "TIME=10", "TIME=-1s", "SHRINK=off"} {
		name, value, _ := strings.Cut("CLUSTERTEST_"+variable, "=")
		assertContains(t, runFailingTest(t, "TestOnPurposePasses", name+"="+value), "invalid "+name+`="`+value+`"`)
	}
	assertContains(t, runFailingTest(t, "TestOnPurposePasses/seed=[7-9]"), "matches no seed")
	output, _ := runSubprocess(t, []string{"-test.run=TestOnPurposePasses", "-test.timeout=1m"}, "CLUSTERTEST_TIME=1h")
	assertContains(t, output, "CLUSTERTEST_TIME=1h0m0s exceeds", "-timeout")
}
