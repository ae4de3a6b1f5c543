package tiered

import (
	"barnabas/core"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

// playWrongURL restarts one broker with a mistyped URL, and lets it lead a partition that has no
// remote records yet (rule R10).
func playWrongURL(r *scenario.Run) {
	h := newHarness(r)
	ids := scenario.Shuffled(h, h.Brokers())
	mistyped := ids[0]
	restartWith := func(url string) {
		h.Step("restart broker %d with the URL %s", mistyped, url)
		h.Calm()
		h.Configure(mistyped, plan.Setting{Name: urlConfig, Value: url})
		h.Restart(mistyped)
		h.Calm()
	}
	old := h.createTopicOn("old", [][]int32{ids[h.Below(2):]})[0]
	h.writeSegments(old, 2)
	h.awaitEvicted(old)
	restartWith("file:///typo")

	p := h.createTopicOn("new", [][]int32{ids[:h.Between(1, 3)]})[0]
	h.writeSegments(p, 3)
	h.writeSegments(old, 2)
	h.Sleep(settleTime)
	h.checkLog(p)
	stalled := -1
	h.Count(mistyped, func(m core.Metrics) { stalled = m.Tiered.Stalled })
	h.Within(scenario.RecoveryTimeout, func() string { return unless(stalled >= 0, "the metrics are not collected") })

	restartWith(h.Setting(urlConfig))
	for _, p := range []*partition{p, old} {
		h.awaitEvicted(p)
		h.checkLog(p)
	}
	scenario.Same(h.Run, "the broker has reported stalled replicas", stalled > 0, true)
}
