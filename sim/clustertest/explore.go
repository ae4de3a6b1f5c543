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

// Explore runs a test against so many clusters, one after the other, each with so many brokers. The seed, which is the number of the cluster,
// decides what Trouble draws, and how long everything takes. The first seed whose test fails is the last, and the log says how to run
// it again. Settings are those of all brokers, as for brokertest.Start:
//
//	clustertest.Explore(t, 100, 3, test, "min.insync.replicas=2")
//
// The test runs in a bubble of testing/synctest: its clients have to be made in it, and closed. Meanwhile the process uses one processor, and
// from then on it runs no finalizers.
func Explore(t *testing.T, seeds, brokers int, test func(t *testing.T, c *Cluster), settings ...string) {
	t.Helper()
	switch {
	case !hasSynctestsTag:
		t.Fatal("clustertest: run this test with the build tag synctests: go test -tags synctests")
	case seeds < 1 || brokers < 1:
		t.Fatalf("clustertest: %d seeds of %d brokers are no cluster", seeds, brokers)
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
			_, _ = fmt.Fprintf(t.Output(), "This runs the same faults again:\n%s\n", rerunCommand(t.Name()))
		}
	}()
	drainPools()
	l := newWatchdog(t.Name())
	defer close(l.quit)
	defer func() {
		switch cause := recover(); {
		case cause == nil:
		case strings.Contains(fmt.Sprint(cause), "blocked goroutines remain"):
			t.Errorf("clustertest: the test has ended, and something that it started has not. Are all clients closed?\n%s", describeLeakedGoroutines(bubbleGoroutines(l.bubble)))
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

// rerunCommand returns the command that runs a test, which may be one within another.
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
	own := "" // flags of the test's author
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
