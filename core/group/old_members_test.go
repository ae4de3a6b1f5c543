package group

import (
	"testing"
	"time"

	"barnabas/core/record"
)

const newHistoryEpoch = 1000

// reloadInNewHistory replaces the coordinator. The first oldBatches of its log are of an earlier history.
func (w *harness) reloadInNewHistory(oldBatches int) {
	w.groups = w.load(nil)
	w.groups.options.FirstEpoch = newHistoryEpoch
	for i, batch := range w.log {
		epoch := record.LeaderEpoch(newHistoryEpoch)
		if i < oldBatches {
			epoch--
		}
		record.Patch(batch, record.Offset(1000*i), epoch)
		if err := w.groups.Replay(batch); err != nil {
			w.t.Fatalf("replay: %v", err)
		}
	}
	w.runStep(func() { w.decide(0, w.groups.Loaded) })
	w.advance(time.Millisecond)
}

func TestMembershipsEndOnceWithTheirHistory(t *testing.T) {
	type poller interface{ poll(bool) }
	topics := []string{"t"}
	for name, newClients := range map[string]func(*harness) []poller{
		"classic": func(w *harness) []poller {
			return []poller{&classicClient{h: w, topics: topics}, &classicClient{h: w, topics: topics, instanceID: "static"}}
		},
		"consumer": func(w *harness) []poller {
			return []poller{&consumerClient{h: w, id: "a", topics: topics}, &consumerClient{h: w, id: "b", topics: topics}}
		},
		"mixed": func(w *harness) []poller {
			return []poller{&consumerClient{h: w, id: "a", topics: topics}, &classicClient{h: w, topics: topics}}
		},
		"streams": func(w *harness) []poller {
			return []poller{&streamThread{h: w, id: "a", process: "p"}, &streamThread{h: w, id: "b", process: "q"}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newHarness(t)
			w.setPartitions("t", 2)
			w.setPartitions("lines", 1)
			clients := newClients(w)
			pollAll := func() {
				for range 20 {
					for _, c := range clients {
						c.poll(false)
					}
					w.advance(200 * time.Millisecond)
				}
			}
			expectMembers := func(when string, want int) {
				t.Helper()
				if got := w.groups.groups.At(groupID).typed().numMembers(); got != want {
					t.Fatalf("members %s: got %d, want %d", when, got, want)
				}
			}
			pollAll()
			expectMembers("before the recovery", 2)
			oldBatches := len(w.log)
			w.reloadInNewHistory(oldBatches)
			expectMembers("after the recovery", 0)
			pollAll()
			expectMembers("after they have rejoined", 2)
			w.reloadInNewHistory(oldBatches)
			expectMembers("after a failover in the new history", 2)
		})
	}
}
