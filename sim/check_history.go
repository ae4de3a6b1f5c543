package sim

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"barnabas/linearizability"
	"barnabas/sim/internal/rng"
)

// Porcupine judges some windows of the histories of some seeds, beside the fast checker, which judges all of every seed.
const (
	porcupineIn       = 8 // seeds
	porcupineWindows  = 4 // of each partition
	porcupinePatience = 20 * time.Second
)

// judgeHistory judges what clients saw. Nothing happens in the world any more, so the digest is what it would be without.
func (w *world) judgeHistory() {
	w.judgeRivals()
	w.judgeTransactions()
	h := w.witness.History()
	report, err := linearizability.Check(h)
	if err == nil && w.kernel.Random.OneIn(porcupineIn, rng.StreamPorcupine, w.plan.Seed) {
		report, err = linearizability.Examine(h, linearizability.Windows{Most: porcupineWindows, Patience: porcupinePatience})
	}
	if err != nil {
		panic(err) // the witness recorded nonsense
	}
	for i := range report.Findings {
		f := &report.Findings[i]
		name := f.Anomaly.String()
		w.violate(name, strings.TrimPrefix(h.Describe(f), name+": "))
	}
	if w.options.KeepHistory || !report.Clean() {
		w.result.History, w.result.Findings = h, report.Findings
	}
}

// Two administrators make, alter and delete the same topic at once. Which answers are possible follows from all of them together, which is
// what package linearizability judges.

// rivalsPatience is how long Porcupine may take for one history, of some dozens of requests.
const rivalsPatience = 20 * time.Second

// judgeRivals judges what all of them were told.
func (w *world) judgeRivals() {
	if len(w.contested) == 0 || w.damaged() {
		return
	}
	slices.SortStableFunc(w.contested, func(a, b linearizability.TopicRequest) int { return cmp.Compare(a.Return, b.Return) })
	switch linearizability.JudgeTopic(w.contested, rivalsPatience) {
	case linearizability.Linearizable:
	case linearizability.Illegal:
		w.violate(linearizability.NotLinearizable.String(), "no order of their requests explains what two administrators were told of a topic, the last of which does not fit:"+
			linearizability.DescribeTopicHistory(w.contested, rivalsPatience))
	case linearizability.Undecided:
		w.violate(linearizability.LinearizabilityUnknown.String(), "requests of administrators about one topic")
	}
}

// judgeTransactions judges what clients saw of them.
func (w *world) judgeTransactions() {
	if w.transacting == nil || w.damaged() {
		return
	}
	for _, f := range linearizability.JudgeTransactions(&w.transacting.shared.History) {
		w.violate(f.Anomaly.String(), f.Detail)
	}
}
