//go:build synctests

package clustertest_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/sim/clustertest"
	"barnabas/sim/delivery"
)

// The window between the service's commit and its produce is a millisecond of each second, and the
// fault is armed half a second away from it.
func TestAFaultStrikesInItsWindow(t *testing.T) {
	for name, row := range map[string]struct {
		before, after string
		wantOutputs   int
	}{
		"after OffsetCommit": {"", "OffsetCommit", 9}, "before OffsetCommit": {"OffsetCommit", "", 10},
		"after Produce": {"", "Produce", 10}, "before Produce": {"Produce", "", 9},
	} {
		test := func(t *testing.T) {
			clustertest.Explore(t, 1, 1, func(t *testing.T, c *clustertest.Cluster) {
				c.CreateTopic("in", 1)
				c.CreateTopic("out", 1)
				c.Start("copier", func(ctx context.Context, p *clustertest.Process) error {
					return commitThenCopy(ctx, kgo.SeedBrokers(c.Addresses()...), kgo.Dialer(p.Dial))
				})
				producer := newClient(t, c)
				defer producer.Close()
				go func() {
					for n := range 10 {
						producer.Produce(t.Context(), &kgo.Record{Topic: "in", Key: fmt.Append(nil, n)}, nil)
						time.Sleep(time.Second)
					}
				}()
				c.RandomFaults(10 * time.Second)
				c.AssertNoLag("copiers", "in", 5*time.Minute)
				c.Settle()
				time.Sleep(time.Second) // virtual time, for the last output
				if got, kills := len(c.Records("out")), c.Faults()["Instance.Kill"]; got != row.wantOutputs || kills != 1 {
					t.Errorf("got %d outputs and %d kills, want %d and 1", got, kills, row.wantOutputs)
				}
				cause := fmt.Sprint(c.Explain(delivery.Lost, []clustertest.Delivery{{Input: clustertest.Record{Topic: "in", Offset: 7}}}))
				if row.wantOutputs < 10 {
					assertContains(t, cause, "in-0 offset 7 was lost: copier committed offset 8, and was killed at ")
				}
			})
		}
		kill := clustertest.Fault{At: 6500 * time.Millisecond, For: time.Second, Instance: "copier", Action: "Kill"}
		kill.Before, kill.After = row.before, row.after
		t.Run(name, func(t *testing.T) {
			clustertest.Replay(t, test, clustertest.Schedule{Seed: 1, Faults: []clustertest.Fault{kill}})
		})
	}
}
