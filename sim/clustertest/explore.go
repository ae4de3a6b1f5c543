package clustertest

import (
	"flag"
	"fmt"
	"regexp"
	"runtime/debug"
	"strings"
	"testing"
	"testing/synctest"
)

// Explore runs test once for each seed from 1 to seeds, each time against a new cluster with the
// given number of brokers. The seed determines the faults of Trouble and all latencies. Explore
// stops at the first failing seed, and logs how to rerun it. settings are configs of all brokers,
// as for brokertest.Start:
//
//	clustertest.Explore(t, 100, 3, test, "min.insync.replicas=2")
//
// The test runs in a testing/synctest bubble, and must create and close its clients there. Explore
// sets GOMAXPROCS to 1 while it runs, and disables finalizers for the rest of the process.
func Explore(t *testing.T, seeds, brokers int, test func(t *testing.T, c *Cluster), settings ...string) {
	t.Helper()
	switch {
	case !hasSynctestsTag:
		t.Fatal("clustertest: run this test with the build tag synctests: go test -tags synctests")
	case seeds < 1 || brokers < 1:
		t.Fatalf("clustertest: seeds and brokers must be at least 1, got %d and %d", seeds, brokers)
	}
	blockFinalizers()
	defer useSingleProc()()
	for seed := 1; seed <= seeds; seed++ {
		if !t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { run(t, uint64(seed), brokers, test, settings) }) {
			return
		}
	}
}

// run runs the test with one seed.
func run(t *testing.T, seed uint64, brokers int, test func(t *testing.T, c *Cluster), settings []string) {
	defer func() {
		if t.Failed() {
			_, _ = fmt.Fprintf(t.Output(), "To reproduce these faults, run:\n%s\n", rerunCommand(t.Name()))
		}
	}()
	drainPools()
	l := newWatchdog(t.Name())
	defer close(l.quit)
	defer func() {
		switch cause := recover(); {
		case cause == nil:
		case strings.Contains(fmt.Sprint(cause), "blocked goroutines remain"):
			t.Errorf("clustertest: goroutines are still running after the test. Are all clients closed?\n%s", describeLeakedGoroutines(bubbleGoroutines(l.bubble)))
		default:
			panic(cause)
		}
	}()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, l, seed, brokers, settings)
		t.Cleanup(c.close)
		t.Cleanup(c.writeFailurePage)
		c.start()
		test(t, c)
	})
}

// rerunCommand returns the command that reruns a test or subtest.
func rerunCommand(name string) string {
	command := "go test -tags synctests"
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			if s.Key == "-race" && s.Value == "true" {
				command += " -race"
			}
		}
		if tested, ok := strings.CutSuffix(info.Path, ".test"); ok {
			command += " " + tested
		}
	}
	var names []string
	for _, part := range strings.Split(name, "/") {
		names = append(names, "^"+regexp.QuoteMeta(part)+"$")
	}
	command += fmt.Sprintf(" -run '%s'", strings.Join(names, "/"))
	own := "" // flags that the test's author defined
	flag.Visit(func(f *flag.Flag) {
		if !strings.HasPrefix(f.Name, "test.") {
			own += fmt.Sprintf(" -%s=%s", f.Name, f.Value)
		}
	})
	if own != "" {
		command += " -args" + own
	}
	return command
}
