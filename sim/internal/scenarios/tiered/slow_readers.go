package tiered

import (
	"time"

	"barnabas/sim/scenario"
)

func slowReadersSetup(d *scenario.Draws) scenario.Setup {
	s := costsSetup(d)
	s.Brokers = 1
	return s
}

// playSlowReaders checks that a consumer of remote records does not wait for slow ones, which
// together want several times the chunks that the cache holds (rule T9).
func playSlowReaders(r *scenario.Run) {
	const readers = 24
	h := newHarness(r)
	all := h.createBacklog(1+readers, 4, h.Brokers())
	h.tierBacklog(all)
	h.store.Latency = 20 * time.Millisecond
	pause, running := 2*time.Second, readers
	for _, p := range all[1:] {
		h.Go(func(r *scenario.Run) {
			reader := newHarness(r)
			for c := (&consumer{partition: p, broker: 1, maxBytes: 1}); !c.isDone(); r.Sleep(pause) {
				reader.advance(c)
			}
			running--
		})
	}
	h.Sleep(time.Duration(h.Between(500, 6000)) * time.Millisecond)
	h.Step("a prompt consumer reads beside %d slow ones", readers)
	began := h.Now()
	h.readToEnd(&consumer{partition: all[0], broker: 1, maxBytes: 1 << 20})
	h.checkAtMost("milliseconds for the prompt consumer", int(h.Now().Sub(began).Milliseconds()), 2000)
	pause = 0
	h.Within(recoveryTime, func() string { return unless(running == 0, "%d readers have not finished", running) })
}
