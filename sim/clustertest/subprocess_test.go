package clustertest_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"barnabas/sim/clustertest"
)

// runFailingTest runs a deliberately failing test in a subprocess and returns its output.
func runFailingTest(t *testing.T, name string) string {
	t.Helper()
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	run := exec.Command(program, "-test.run", "^"+name+"$")
	run.Env = append(os.Environ(), "ON_PURPOSE=yes")
	out, err := run.CombinedOutput()
	if err == nil {
		t.Errorf("%s passed, but should fail:\n%s", name, out)
	}
	return string(out)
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
