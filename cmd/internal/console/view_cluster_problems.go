package console

import (
	"fmt"
	"slices"

	"barnabas/cmd/internal/condition"
)

// maxProblemLines bounds the lines of each condition.
const maxProblemLines = 5

// findProblems lists the conditions that hold. The view's other fields must be set.
func (v *clusterView) findProblems(reported *brokerConditions) []problem {
	all := v.nodeProblems()
	for _, r := range v.Storage.Corrupt {
		all = append(all, newProblem(condition.Corrupt, "Broker %d: offsets %d to %d of %s-%d are corrupt and await repair",
			r.Broker, r.Start, r.End-1, r.Topic, r.Partition))
	}
	for _, q := range v.Storage.SetAside {
		all = append(all, newProblem(condition.SetAside, "Broker %d set aside %d bytes of %s-%d (%s); see barnabas quarantine list",
			q.Broker, q.Bytes, q.Topic, q.Partition, q.Kind))
	}
	addTopic := func(c *condition.Condition, t topicSummary, count int, state string) {
		if count > 0 {
			p := newProblem(c, "%d of %d %s", count, t.Partitions, state)
			p.Topic = t.Name
			all = append(all, p)
		}
	}
	for _, isInternal := range []bool{false, true} {
		for _, t := range v.Topics {
			if t.IsInternal == isInternal {
				addTopic(condition.PartitionOffline, t, t.Offline, "offline")
				addTopic(condition.UnderReplicated, t, t.UnderReplicated, "under-replicated")
			}
		}
	}
	return limitProblems(slices.Concat(all, v.Storage.blocked, reported.problems))
}

func (v *clusterView) nodeProblems() (all []problem) {
	var down []int32
	for _, b := range v.Brokers {
		switch {
		case b.Error == "":
			continue
		case b.IsFenced:
			all = append(all, newProblem(condition.BrokerFenced, "Broker %d is fenced", b.ID))
		default:
			all = append(all, newProblem(condition.BrokerUnreachable, "Broker %d is unreachable from the console: %s", b.ID, b.Error))
		}
		down = append(down, b.ID)
	}
	if v.Quorum.Controller < 0 && !v.Quorum.IsDenied {
		all = append(all, newProblem(condition.NoController, "There is no controller"))
	}
	for _, voter := range v.Quorum.Voters {
		if voter.IsUnresponsive && !slices.Contains(down, voter.ID) {
			all = append(all, newProblem(condition.VoterUnresponsive, "Voter %d is unresponsive", voter.ID))
		}
	}
	return all
}

// limitProblems groups the problems by condition, and counts those beyond maxProblemLines.
func limitProblems(all []problem) (shown []problem) {
	var names []string
	byName := make(map[string][]problem)
	for _, p := range all {
		if byName[p.Condition] == nil {
			names = append(names, p.Condition)
		}
		byName[p.Condition] = append(byName[p.Condition], p)
	}
	for _, name := range names {
		lines := byName[name]
		shown = append(shown, lines[:min(len(lines), maxProblemLines)]...)
		if rest := len(lines) - maxProblemLines; rest > 0 {
			shown = append(shown, problem{Condition: name, Text: fmt.Sprintf("and %d more", rest)})
		}
	}
	return shown
}
