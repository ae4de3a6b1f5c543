package clustertest_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"barnabas/sim/clustertest"
)

// runFailingTest runs a deliberately failing test in a subprocess and returns its output.
func runFailingTest(t *testing.T, name string, variables ...string) string {
	t.Helper()
	out, err := runSubprocess(t, []string{"-test.run", "^" + name + "$"}, variables...)
	if err == nil {
		t.Errorf("%s passed, but should fail:\n%s", name, out)
	}
	return out
}

// runSubprocess runs the test binary. Shrinking is off unless the variables enable it.
func runSubprocess(t *testing.T, arguments []string, variables ...string) (string, error) {
	t.Helper()
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	run := exec.Command(program, arguments...)
	run.Env = append(os.Environ(), "ON_PURPOSE=yes", "TMPDIR="+t.TempDir(),
		"CLUSTERTEST_SEEDS=", "CLUSTERTEST_TIME=", "CLUSTERTEST_SHRINK=0")
	run.Env = append(run.Env, variables...)
	out, err := run.CombinedOutput()
	return string(out), err
}

// skipUnlessSubprocess skips a test unless runFailingTest started it.
func skipUnlessSubprocess(t *testing.T) {
	if os.Getenv("ON_PURPOSE") == "" {
		t.Skip("fails on purpose; another test runs it in a subprocess")
	}
}

func TestOnPurposeFails(t *testing.T) {
	skipUnlessSubprocess(t)
	clustertest.Explore(t, 3, 1, func(t *testing.T, _ *clustertest.Cluster) { t.Error("this is wrong") })
}

// assertContains checks that the text contains each of wants.
func assertContains(t *testing.T, text string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(text, want) {
			t.Errorf("output does not contain %q:\n%s", want, text)
		}
	}
}
