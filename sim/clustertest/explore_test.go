//go:build synctests

package clustertest_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/sim/clustertest"
)

func TestFailurePrintsHowToReproduceIt(t *testing.T) {
	assertContains(t, runFailingTest(t, "TestOnPurposeFails"), "this is wrong",
		"go test -tags synctests barnabas/sim/clustertest -run '^TestOnPurposeFails$/^seed=1$'")
}

func TestOnPurposeMeetsFaults(t *testing.T) {
	skipUnlessSubprocess(t)
	clustertest.Explore(t, 1, 3, func(t *testing.T, c *clustertest.Cluster) {
		time.Sleep(time.Duration(os.Getpid()%1000) * time.Millisecond)
		c.RandomFaults(5 * time.Minute)
		t.Error("so that the log is shown")
	})
}

// A seed repeats its faults, even if the test calls RandomFaults slightly later.
func TestASeedRepeatsItsFaults(t *testing.T) {
	var runs [2]string
	for i := range runs {
		for line := range strings.Lines(runFailingTest(t, "TestOnPurposeMeetsFaults")) {
			if _, fault, found := strings.Cut(line, "fault injected"); found {
				runs[i] += fault
			}
		}
	}
	if runs[0] != runs[1] || strings.Count(runs[0], "\n") < 5 {
		t.Errorf("the first run has\n%s\nand the second\n%s", runs[0], runs[1])
	}
}

// TestTenMinutes is the benchmark's workload: three brokers, one of them partitioned, and a client
// that sends one record per second.
func TestTenMinutes(t *testing.T) {
	clustertest.Explore(t, 1, 3, func(t *testing.T, c *clustertest.Cluster) {
		client := newClient(t, c)
		defer client.Close()
		for second := range 600 {
			if second == 60 {
				c.Leader("orders", 0).CutOff()
			}
			if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr(); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
		}
	})
}

// The test runs in virtual time, so the benchmark measures the CPU time of a subprocess.
func BenchmarkTenMinutes(b *testing.B) {
	program, err := os.Executable()
	if err != nil {
		b.Fatal(err)
	}
	used := time.Duration(0)
	for b.Loop() {
		run := exec.Command(program, "-test.run", "^TestTenMinutes$")
		if out, err := run.CombinedOutput(); err != nil {
			b.Fatalf("%v\n%s", err, out)
		}
		used += run.ProcessState.UserTime() + run.ProcessState.SystemTime()
	}
	b.ReportMetric(used.Seconds()/float64(b.N), "cpu-s/op")
}
