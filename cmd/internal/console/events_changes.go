package console

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"barnabas/cmd/internal/cli"
)

// change is what happened to several partitions, topics or groups between two samples. Its format
// has a %s for their number and noun.
type change struct {
	order             int // within one sample, causes come before their effects
	kind, level, noun string
	format            string
}

// changeSet collects the names that each change affects, so that a failover of thousands of
// partitions makes a few events.
type changeSet map[change][]string

func (s changeSet) add(c change, name string) { s[c] = append(s[c], name) }

const maxNamesPerEvent = 4

func (l *timeline) addChanges(s changeSet) {
	now := time.Now()
	for _, c := range slices.SortedFunc(maps.Keys(s), func(a, b change) int {
		return cmp.Or(cmp.Compare(a.order, b.order), cmp.Compare(a.format, b.format))
	}) {
		names := s[c]
		slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(internalRank(a), internalRank(b)) })
		list := strings.Join(names[:min(len(names), maxNamesPerEvent)], ", ")
		if len(names) > maxNamesPerEvent {
			list += fmt.Sprintf(" and %d more", len(names)-maxNamesPerEvent)
		}
		l.add(now, c.kind, c.level, fmt.Sprintf(c.format, cli.Pluralize(len(names), c.noun))+": "+list)
	}
}

// internalRank sorts internal topics last.
func internalRank(name string) int {
	if strings.HasPrefix(name, "__") {
		return 1
	}
	return 0
}

func (l *timeline) addTopologyChanges(before, after *topology) {
	for _, b := range after.brokers {
		if level, text := describeBrokerChange(before.broker(b.ID), b); text != "" {
			l.add(time.Now(), kindBroker, level, fmt.Sprintf("Broker %d %s", b.ID, text))
		}
	}
	for _, b := range before.brokers {
		if after.broker(b.ID) == nil {
			l.add(time.Now(), kindBroker, levelWarning, fmt.Sprintf("Broker %d left the cluster", b.ID))
		}
	}
	changes := make(changeSet)
	for _, x := range before.topics {
		if now := after.topic(x.name); now == nil || now.id != x.id {
			changes.add(change{0, kindTopic, levelInfo, "topic", "Deleted %s"}, x.name)
		}
	}
	for _, x := range after.topics {
		old := before.topic(x.name)
		if old == nil || old.id != x.id {
			changes.add(change{1, kindTopic, levelInfo, "topic", "Created %s"}, x.name)
			continue
		}
		if len(x.partitions) > len(old.partitions) {
			changes.add(change{1, kindTopic, levelInfo, "topic", "Added partitions to %s"}, x.name)
		}
		for i := range min(len(x.partitions), len(old.partitions)) {
			changes.addPartition(x.name, &old.partitions[i], &x.partitions[i])
		}
	}
	l.addChanges(changes)
}

func describeBrokerChange(before, after *broker) (level, text string) {
	switch {
	case before == nil && !after.IsFenced:
		return levelOK, "joined the cluster"
	case before == nil:
	case after.IsFenced && !before.IsFenced:
		return levelError, "was fenced by the controller"
	case before.IsFenced && !after.IsFenced:
		return levelOK, "was unfenced"
	case after.Error != "" && before.Error == "":
		return levelWarning, "is unreachable: " + after.Error
	case before.Error != "" && after.Error == "":
		return levelOK, "is reachable again"
	}
	return "", ""
}

func (s changeSet) addPartition(topic string, before, after *partition) {
	add := func(order int, kind, level, format string) {
		s.add(change{order, kind, level, "partition", format}, partitionID{topic, after.Partition}.String())
	}
	for _, id := range before.ISR {
		if !slices.Contains(after.ISR, id) {
			add(2, kindISR, levelWarning, fmt.Sprintf("Broker %d left the ISR of %%s", id))
		}
	}
	for _, id := range after.ISR {
		if !slices.Contains(before.ISR, id) {
			add(3, kindISR, levelOK, fmt.Sprintf("Broker %d caught up and joined the ISR of %%s", id))
		}
	}
	switch {
	case after.Leader == before.Leader:
	case after.Leader < 0:
		add(4, kindElection, levelError, "No leader for %s")
	case before.Leader < 0:
		add(4, kindElection, levelOK, fmt.Sprintf("Broker %d was elected leader of %%s", after.Leader))
	default:
		add(4, kindElection, levelInfo, fmt.Sprintf("Broker %d replaced broker %d as leader of %%s", after.Leader, before.Leader))
	}
}

// addGroupChanges reports rebalances. One that begins and ends between two samples shows in the
// group's epoch or assignment.
func (l *timeline) addGroupChanges(before, after *groupList) {
	changes := make(changeSet)
	for _, g := range after.groups {
		old := cmp.Or(before.group(g.name), &group{state: stateEmpty})
		name := fmt.Sprintf("%s (%s)", g.name, cli.Pluralize(len(g.members), "member"))
		switch {
		case !g.isDescribed || !old.isDescribed && old.state != stateEmpty:
		case !before.isComplete && before.group(g.name) == nil: // its coordinator did not respond
		case g.state == stateEmpty && old.state != stateEmpty:
			changes.add(change{0, kindGroup, levelInfo, "group", "The last member left %s"}, g.name)
		case g.isRebalancing() && !old.isRebalancing():
			changes.add(change{1, kindGroup, levelWarning, "group", "Rebalancing %s"}, name)
		case g.state == stateStable && (old.state != stateStable || !g.hasSameAssignment(old)):
			changes.add(change{2, kindGroup, levelOK, "group", "Rebalanced %s"}, name)
		}
	}
	l.addChanges(changes)
}
