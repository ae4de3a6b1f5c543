package sim

import (
	"cmp"
	"slices"
	"time"

	"barnabas/linearizability"
)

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
