//go:build synctests

package clustertest_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/sim/clustertest"
)

func TestTheExamplePasses(t *testing.T) { testCopiers(t) }

// startTicker starts an instance that writes the number of its process to a topic of the same name,
// once per second.
func startTicker(c *clustertest.Cluster, name string) *clustertest.Instance {
	var processes atomic.Int32
	return c.Start(name, func(ctx context.Context, p *clustertest.Process) error {
		number := processes.Add(1)
		client, err := kgo.NewClient(kgo.SeedBrokers(c.Addresses()...), kgo.Dialer(p.Dial), kgo.AllowAutoTopicCreation())
		if err != nil {
			return err
		}
		defer client.Close()
		for ; ctx.Err() == nil; time.Sleep(time.Second) {
			client.Produce(context.Background(), &kgo.Record{Topic: name, Value: fmt.Append(nil, number)}, nil)
		}
		last, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		client.Produce(last, &kgo.Record{Topic: name, Value: []byte("goodbye")}, nil)
		return client.Flush(last)
	})
}

// Each fault affects only its own instance, and a zombie runs beside its successor.
func TestInstanceFaults(t *testing.T) {
	clustertest.Explore(t, 1, 1, func(t *testing.T, c *clustertest.Cluster) {
		a := startTicker(c, "a")
		startTicker(c, "b")
		time.Sleep(5500 * time.Millisecond)
		for _, step := range []struct {
			name  string
			apply func()
			want  string // the distinct values written afterwards
		}{
			{"Pause", a.Pause, ""},
			{"Resume", a.Resume, "1"},
			{"CutOff", a.CutOff, ""},
			{"Replace", a.Replace, "2"},
			{"Reconnect", a.Reconnect, "1 2"},
			{"Kill", a.Kill, ""},
			{"Restart", a.Restart, "3"},
			{"Pause and Replace", func() { a.Pause(); a.Replace() }, "4"},
			{"Resume of a zombie", a.Resume, "3 4"},
			{"Kill and Restart", func() { a.Kill(); a.Restart() }, "5"},
			{"Stop", a.Stop, "goodbye"},
			{"Fail", func() { a.Fail("Produce error=NOT_ENOUGH_REPLICAS"); a.Restart() }, ""},
		} {
			before, others := len(c.Records("a")), len(c.Records("b"))
			step.apply()
			time.Sleep(30*time.Second + 30*time.Millisecond) // ends between two writes
			values := map[string]bool{}
			for _, r := range c.Records("a")[before:] {
				values[string(r.Value)] = true
			}
			if got := strings.Join(slices.Sorted(maps.Keys(values)), " "); got != step.want {
				t.Errorf("values after %s: got %q, want %q", step.name, got, step.want)
			}
			if got := len(c.Records("b")) - others; got < 29 {
				t.Errorf("records of the other instance after %s: got %d, want about 30", step.name, got)
			}
		}
		for _, name := range []string{"Pause", "CutOff", "Replace", "Kill", "Stop"} {
			if c.Faults()["Instance."+name] == 0 {
				t.Errorf("%s was not counted: %v", name, c.Faults())
			}
		}
	})
}

func TestAnInstanceRestartsAndSleeps(t *testing.T) {
	clustertest.Explore(t, 1, 1, func(t *testing.T, c *clustertest.Cluster) {
		var starts, ticks atomic.Int32
		i := c.Start("a", func(_ context.Context, p *clustertest.Process) error {
			if starts.Add(1) < 3 {
				return errors.New("fenced")
			}
			for p.Sleep(time.Second) == nil {
				ticks.Add(1)
			}
			return nil
		})
		for _, step := range []struct {
			apply func()
			ticks int32
		}{{func() {}, 6}, {i.Pause, 6}, {i.Resume, 16}, {i.Kill, 16}} { // the backoffs take 3 seconds
			step.apply()
			time.Sleep(9500 * time.Millisecond)
			if starts.Load() != 3 || ticks.Load() != step.ticks {
				t.Fatalf("got %d starts and %d ticks, want 3 and %d", starts.Load(), ticks.Load(), step.ticks)
			}
		}
	})
}

// A killed process that retries with Sleep as its backoff does not stop virtual time.
func TestSleepBlocksAfterAKill(t *testing.T) {
	clustertest.Explore(t, 1, 1, func(t *testing.T, c *clustertest.Cluster) {
		var retries atomic.Int32
		c.Start("a", func(_ context.Context, p *clustertest.Process) error {
			for p.Sleep(time.Minute) != nil && retries.Add(1) < 100 {
			}
			return nil
		}).Kill()
		time.Sleep(time.Second)
		if n := retries.Load(); n == 0 || n > 20 {
			t.Errorf("retries in a second: got %d, want about 10", n)
		}
	})
}

// A killed process whose producer still waits for a response does not keep the test from ending.
func TestAKilledProducerReturns(t *testing.T) {
	clustertest.Explore(t, 1, 1, func(_ *testing.T, c *clustertest.Cluster) {
		c.Fail("Produce lose=response")
		c.Start("a", func(ctx context.Context, p *clustertest.Process) error {
			client, err := kgo.NewClient(kgo.SeedBrokers(c.Addresses()...), kgo.Dialer(p.Dial), kgo.AllowAutoTopicCreation())
			if err != nil {
				return err
			}
			defer client.Close()
			return client.ProduceSync(ctx, &kgo.Record{Topic: "a"}).FirstErr()
		})
		time.Sleep(10 * time.Second)
		c.Brokers()[0].Kill()
	})
}

func TestOnPurposeMeetsRandomFaults(t *testing.T) {
	skipUnlessSubprocess(t)
	clustertest.Explore(t, 1, 1, func(_ *testing.T, c *clustertest.Cluster) {
		startTicker(c, "a")
		c.RandomFaults(20 * time.Minute)
		c.Logf("took effect: %v", c.Faults())
	})
}

// Random faults include every kind, overlap, and hit only the requests that the service sends.
func TestRandomFaults(t *testing.T) {
	output, err := runSubprocess(t, []string{"-test.v", "-test.run=^TestOnPurposeMeetsRandomFaults$"})
	if err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	_, counts, _ := strings.Cut(output, "took effect: ")
	assertContains(t, counts, "Instance.Kill", "Instance.Pause", "Instance.CutOff", "Instance.Replace", "Instance.Stop", "PowerCut",
		"Produce error=", "Produce lose=response")
	overlaps, lastEnd := 0, time.Duration(0)
	for line := range strings.Lines(output) {
		if !strings.Contains(line, "fault injected: ") {
			continue
		}
		words := strings.Fields(line)
		if strings.Contains(line, "times=") && words[4] != "Produce" && words[4] != "InitProducerId" {
			t.Errorf("the service does not send this request: %s", line)
		}
		at, _ := time.ParseDuration(words[0])
		lasts, _ := time.ParseDuration(words[len(words)-1])
		if at < lastEnd {
			overlaps++
		}
		lastEnd = at + lasts
	}
	if overlaps == 0 {
		t.Errorf("no faults overlap:\n%s", output)
	}
}
