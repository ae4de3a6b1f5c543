package group

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"barnabas/core/task"
	"barnabas/fuzz/sample"
)

// reloadWithGap fails over to a coordinator that skips a random range of batches, as it does if
// they are corrupt and have no other copy.
func (w *harness) reloadWithGap(t *rapid.T, change ...func(*Config)) {
	from := rapid.IntRange(0, len(w.log)).Draw(t, "first corrupt batch")
	to := rapid.IntRange(from, len(w.log)).Draw(t, "next intact batch")
	w.loop, w.work = task.NewLoop(w.loop.Now(), nil), nil
	w.epoch++
	w.groups = w.load(slices.Concat(w.log[:from], w.log[to:]), change...)
	w.groups.RecordsSkipped()
	w.runStep(func() { w.decide(0, w.groups.Loaded) })
	w.advance(0)
}

func TestStreamsGroupRecoversFromLostRecords(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newHarness(t)
		w.setPartitions("lines", 3)
		var all []*streamThread
		for range rapid.IntRange(2, 30).Draw(t, "steps") {
			if i := rapid.IntRange(0, min(len(all), 3)).Draw(t, "thread"); i == len(all) {
				all = append(all, &streamThread{h: w, id: fmt.Sprint("t", i), process: fmt.Sprint("p", i)})
			} else {
				all[i].poll(false)
			}
			w.advance(300 * time.Millisecond)
		}
		w.reloadWithGap(t)
		for range 60 {
			for _, c := range all {
				c.poll(false)
			}
			w.advance(time.Second)
		}
		checkConvergedTasks(w, all, 0)
	})
}

func TestConsumerGroupRecoversFromLostRecords(t *testing.T) {
	sample.Checks(t, 10)
	rapid.Check(t, func(t *rapid.T) {
		p := &mixedGroup{harness: newHarness(t), isCooperative: rapid.Bool().Draw(t, "cooperative classic clients")}
		p.setPartitions("a", 3)
		for range rapid.IntRange(5, 60).Draw(t, "steps") {
			p.step(t)
		}
		p.converge(p.check) // no request is pending afterwards
		p.reloadWithGap(t)
		// An instance ID can return to its previous owner, which fences the current one.
		p.clients = slices.DeleteFunc(p.clients, func(c testClient) bool {
			if m, ok := c.(*consumerClient); ok {
				return m.instanceID != ""
			}
			return c.(*classicClient).instanceID != ""
		})
		p.converge(func() {})
	})
}

func TestShareGroupRecoversFromLostRecords(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w, k := newShareHarness(t)
		w.setPartitions("a", 3)
		var all []*shareConsumer
		for range rapid.IntRange(2, 30).Draw(t, "steps") {
			if i := rapid.IntRange(0, min(len(all), 3)).Draw(t, "member"); i == len(all) {
				all = append(all, &shareConsumer{h: w, id: fmt.Sprint("m", i), topics: []string{"a"}})
			} else {
				all[i].poll(false)
			}
			w.advance(300 * time.Millisecond)
			k.deliverResponses()
		}
		w.reloadWithGap(t, func(s *Config) { s.Share.SendStateRequest = k.send })
		for range 60 {
			for _, c := range all {
				c.poll(false)
			}
			k.deliverResponses()
			w.advance(time.Second)
		}
		checkConvergedShares(w, all)
	})
}
