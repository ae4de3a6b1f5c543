//go:build synctests

package clustertest_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"barnabas/sim/clustertest"
)

// The service fails if two of its processes ever run at once. Explore is called in a subtest, and
// twice, so that the printed schedule has to name the call.
func TestOnPurposeHasAZombie(t *testing.T) {
	skipUnlessSubprocess(t)
	t.Run("other", func(t *testing.T) { clustertest.Explore(t, 1, 1, func(*testing.T, *clustertest.Cluster) {}) })
	t.Run("one writer", func(t *testing.T) {
		clustertest.Explore(t, 1, 1, func(*testing.T, *clustertest.Cluster) {})
		clustertest.Explore(t, 5, 1, func(t *testing.T, c *clustertest.Cluster) {
			latest := make(chan *clustertest.Process, 1)
			latest <- nil
			c.Start("writer", func(ctx context.Context, p *clustertest.Process) error {
				<-latest
				latest <- p
				for ctx.Err() == nil && p.Sleep(time.Second) == nil {
					owner := <-latest
					if latest <- owner; owner != p {
						t.Error("a zombie writes")
						break
					}
				}
				return nil
			})
			c.RandomFaults(time.Second)
			c.RandomFaults(4 * time.Minute)
		})
	})
}

// The printed test has only the fault that matters. It compiles, and fails in the same way.
func TestAFailureIsShrunkToATest(t *testing.T) {
	output := runFailingTest(t, "TestOnPurposeHasAZombie", "CLUSTERTEST_SHRINK=5m")
	assertContains(t, output, "to 1. This test replays them", `Subtest: "one_writer", Call: 1`,
		"{Round: 1, ", `AndReplace"},`, "It failed in 3 of 3 runs.")
	if all, shrunk := readPage(t, output, "Timeline"), readPage(t, output, "shrunk run"); strings.Count(all, "fault injected") < 5 ||
		strings.Count(shrunk, "fault injected") != 1 {
		t.Errorf("the pages have %d and %d faults", strings.Count(all, "fault injected"), strings.Count(shrunk, "fault injected"))
	}

	printed := regexp.MustCompile(`(?s)func (Test\w+)\(.*?\}\}\)\s+\}`).FindStringSubmatch(output)
	if printed == nil {
		t.Fatalf("no test was printed:\n%s", output)
	}
	dir := t.TempDir()
	source, overlay := filepath.Join(dir, "printed_test.go"), filepath.Join(dir, "overlay.json")
	for path, text := range map[string]string{
		source:  `package clustertest_test; import ("testing"; "time"; "barnabas/sim/clustertest")` + "\n" + printed[0],
		overlay: fmt.Sprintf(`{"Replace": {"printed_test.go": %q}}`, source),
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	run := exec.Command("go", "test", "-vet=off", "-tags", buildTags(), "-overlay", overlay, "-run", printed[1])
	run.Env = append(os.Environ(), "ON_PURPOSE=yes", "TMPDIR="+dir)
	replayed, _ := run.CombinedOutput()
	assertContains(t, string(replayed), "--- FAIL: "+printed[1]+"/one_writer/seed=", "a zombie writes", "Timeline: ")
	if n := strings.Count(string(replayed), "fault injected"); n != 1 {
		t.Errorf("the printed test injects %d faults, want 1:\n%s", n, replayed)
	}
}

// buildTags returns the tags of this test binary, so that a second build can reuse its packages.
func buildTags() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			if s.Key == "-tags" {
				return s.Value
			}
		}
	}
	return "synctests"
}

func TestOnPurposeMisusesTheAPI(t *testing.T) {
	skipUnlessSubprocess(t)
	idle := func(ctx context.Context, _ *clustertest.Process) error { <-ctx.Done(); return nil }
	explore := func(body func(*clustertest.Cluster)) func(*testing.T) {
		return func(t *testing.T) {
			clustertest.Explore(t, 1, 1, func(_ *testing.T, c *clustertest.Cluster) { body(c) })
		}
	}
	for _, body := range []func(*clustertest.Cluster){
		func(c *clustertest.Cluster) { c.Start("a b", idle) },
		func(c *clustertest.Cluster) { c.Start("a", nil) },
		func(c *clustertest.Cluster) { c.Start("a", idle); c.Start("a", idle) },
		func(c *clustertest.Cluster) { c.Start("a", idle).Fail("kill") },
		func(c *clustertest.Cluster) {
			c.Start("a", func(context.Context, *clustertest.Process) error { panic("out of balance") })
			time.Sleep(time.Second)
		},
		func(c *clustertest.Cluster) { c.RandomFaults(60) },
		func(c *clustertest.Cluster) { c.RandomFaults(time.Second, 9) },
		func(c *clustertest.Cluster) { c.RandomFaults(time.Second, clustertest.InstanceFaults) },
		func(c *clustertest.Cluster) { c.AssertExactlyOnce("a", "b", nil, nil) },
		func(c *clustertest.Cluster) {
			c.Start("stuck", func(context.Context, *clustertest.Process) error { select {} })
		},
	} {
		t.Run("", explore(body))
	}
	test := explore(func(c *clustertest.Cluster) { c.RandomFaults(time.Minute) })
	for _, f := range []clustertest.Fault{
		{Broker: 1, Action: "kill"},
		{Broker: 1, Action: "Kill"},
		{Action: "Kill"},
		{Instance: "a", Action: "Freeze"},
		{Action: "Prodce lose=response"},
		{For: time.Second, Broker: 2, Action: "Kill"},
		{For: time.Second, Instance: "a", Action: "Kill"},
		{For: time.Hour, Broker: 1, Action: "Kill"},
		{Round: 1, For: time.Second, Broker: 1, Action: "Kill"},
	} {
		t.Run("", func(t *testing.T) { clustertest.Replay(t, test, clustertest.Schedule{Faults: []clustertest.Fault{f}}) })
	}
	t.Run("", func(t *testing.T) { clustertest.Replay(t, test, clustertest.Schedule{Subtest: "gone"}) })
}

func TestMisuseIsNamed(t *testing.T) {
	output := runFailingTest(t, "TestOnPurposeMisusesTheAPI")
	if strings.Contains(output, "did not recur") {
		t.Errorf("a rerun does not repeat a misuse:\n%s", output)
	}
	assertContains(t, output,
		`invalid name "a b"`, `the run function of instance "a" is nil`, `instance "a" already exists`, "only request faults",
		"must be at least 1ms, got 60ns", "unknown FaultKind 9", "InstanceFaults needs an instance", "inputID or outputID is nil",
		`instance "stuck" has not returned`, `instance "a" panicked: out of balance`,
		`Faults[0]: unknown Action "kill" for a broker`, "Kill needs a duration in For", "Kill needs a Broker or an Instance",
		`unknown Action "Freeze" for an instance`, `unknown API "Prodce"`, "unknown Broker 2", `unknown Instance "a"`, "For is 1h0m0s",
		"Round is 1", `no call of Explore with Subtest "gone"`)
}
