package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"barnabas/cmd/internal/cli"
)

// riskKind is a reason to reject a plan, and the value of --allow that accepts it.
type riskKind string

const (
	riskRacks   riskKind = "racks"
	riskSpace   riskKind = "space"
	riskMinISR  riskKind = "min-isr"
	riskStall   riskKind = "stall"
	riskReplace riskKind = "replace"
)

var riskKinds = []riskKind{riskRacks, riskSpace, riskMinISR, riskStall, riskReplace}

// riskRemedies says how to get a plan without the risk.
var riskRemedies = map[riskKind]string{
	riskRacks:   "start or add a broker in the missing rack",
	riskSpace:   "free space, choose other brokers with --to, or add --balance bytes, which places replicas by size",
	riskMinISR:  "start the offline brokers, keep more replicas, or lower min.insync.replicas",
	riskStall:   "start the offline brokers, or exclude them with --drain; see barnabas cluster status",
	riskReplace: "wait for the running reassignment, or revert it with --cancel",
}

type risk struct {
	kind   riskKind
	reason string
}

// validate returns the risks of a plan, whichever planner made it. A fact that a check needs and
// the snapshot lacks is a risk too. A weakness that the plan leaves unchanged is none.
func (c *clusterSnapshot) validate(plan *reassignmentPlan) (risks []risk) {
	hasRacks := false
	for _, b := range c.brokers {
		hasRacks = hasRacks || b.rack != ""
	}
	for _, m := range plan.partitions {
		p := c.partition(m.Topic, m.Partition)
		add := func(kind riskKind, reason string) {
			if reason != "" {
				risks = append(risks, risk{kind, fmt.Sprintf("%v %s", p, reason)})
			}
		}
		if hasRacks {
			add(riskRacks, c.checkRacks(p, m.NewReplicas))
		}
		add(riskMinISR, c.checkMinISR(p, m.NewReplicas))
		add(riskStall, c.checkCompletion(p, m.NewReplicas))
		if p.isRunning {
			add(riskReplace, "is already being reassigned to "+cli.JoinIDs(p.target))
		}
	}
	return append(risks, c.checkSpace(plan)...)
}

// checkRacks requires as many racks as before, or one for each replica. As in placement, the
// brokers without a rack form one rack.
func (c *clusterSnapshot) checkRacks(p *partitionSnapshot, target []int32) string {
	before, unknown := c.racks(p.replicas)
	after, _ := c.racks(target)
	removedRacks, removedUnknown := c.racks(without(p.replicas, target))
	isAbandoned := func(rack string) bool { return !slices.Contains(after, rack) }
	mayLoseRack := len(removedUnknown) > 0 || slices.ContainsFunc(removedRacks, isAbandoned)
	// In the worst case, each unknown rack is a further one before, and a duplicate afterward.
	if !mayLoseRack || max(len(after), 1) >= min(len(before)+len(unknown), len(target)) {
		return ""
	}
	if len(unknown) > 0 {
		return fmt.Sprintf("may lose a rack, because the rack of broker %d is unknown", unknown[0])
	}
	return fmt.Sprintf("would span %s instead of %d", cli.Pluralize(len(after), "rack"), len(before))
}

// racks returns the distinct racks of the brokers, and the brokers whose rack is unknown.
func (c *clusterSnapshot) racks(ids []int32) (racks []string, unknown []int32) {
	for _, id := range ids {
		if b := c.brokers[id]; !b.isRegistered {
			unknown = append(unknown, id)
		} else if !slices.Contains(racks, b.rack) {
			racks = append(racks, b.rack)
		}
	}
	return racks, unknown
}

// checkMinISR rejects a change that lowers the replicas, or the in-sync replicas, to below
// min.insync.replicas.
func (c *clusterSnapshot) checkMinISR(p *partitionSnapshot, target []int32) string {
	inSync := 0
	for _, id := range target {
		isNew := !slices.Contains(p.replicas, id)
		if c.brokers[id].isLive && (isNew || slices.Contains(p.isr, id)) {
			inSync++
		}
	}
	left, noun := len(target), "replica"
	if inSync < len(p.isr) {
		left, noun = inSync, "in-sync replica"
	} else if len(target) >= len(p.replicas) {
		return ""
	}
	switch minISR := c.minISRAt(p.topic, len(target)); {
	case minISR == 0:
		return fmt.Sprintf("would keep %s, and its min.insync.replicas cannot be read", cli.Pluralize(left, noun))
	case left < minISR:
		return fmt.Sprintf("would keep %s, with min.insync.replicas=%d", cli.Pluralize(left, noun), minISR)
	}
	return ""
}

// checkCompletion rejects a change that the controller cannot complete until a broker returns: it
// waits for the new replicas, and for all remaining ones if the replication factor decreases. It also
// removes no in-sync replica while the remaining ones fall short of min.insync.replicas.
func (c *clusterSnapshot) checkCompletion(p *partitionSnapshot, target []int32) string {
	awaited := without(target, p.replicas)
	if len(target) < len(p.replicas) {
		awaited = target
	}
	if len(awaited) > 0 && len(p.isr) == 0 {
		return "has no leader to copy from"
	}
	for _, id := range awaited {
		if !c.brokers[id].isLive {
			return fmt.Sprintf("would wait for broker %d, which is offline", id)
		}
	}
	// A replica on a live broker counts as in sync, because it may catch up before the copies end.
	isLive := func(id int32) bool { return c.brokers[id].isLive }
	offline := slices.DeleteFunc(slices.Clone(target), isLive)
	leaving := without(slices.Concat(p.replicas, p.target), target)
	if len(offline) == 0 || !slices.ContainsFunc(leaving, isLive) {
		return ""
	}
	switch minISR := c.minISRAt(p.topic, len(target)); {
	case minISR == 0:
		return fmt.Sprintf("may wait for broker %d, which is offline, and its min.insync.replicas cannot be read", offline[0])
	case len(target)-len(offline) < minISR:
		return fmt.Sprintf("would wait for broker %d, which is offline, to reach min.insync.replicas=%d", offline[0], minISR)
	}
	return ""
}

// usableSpacePercent is how much of a broker's free space copies may fill. The rest is for what
// clients write meanwhile.
const usableSpacePercent = 80

func (b *brokerSnapshot) usableBytes() int64 { return b.freeBytes / 100 * usableSpacePercent }

// spaceFor returns the disk space that copying takes. Copies pass through the journal, which grows
// by whole segments up to its limit. Brokers do not report its size, so it is assumed to be empty.
func (b *brokerSnapshot) spaceFor(copied int64) int64 {
	journal := cmp.Or(b.journal, &unknownJournal)
	return copied + min(copied+journal.segmentBytes, journal.maxBytes)
}

// checkSpace requires that each broker that gets a replica has room for all that it has yet to
// copy, also for running reassignments and lagging replicas. A replica that leaves makes no room,
// because all copies run at once, and old replicas are deleted last.
func (c *clusterSnapshot) checkSpace(plan *reassignmentPlan) (risks []risk) {
	targets, receivers := make(map[topicPartition][]int32), make(map[int32]bool)
	for _, m := range plan.partitions {
		targets[topicPartition{m.Topic, m.Partition}] = m.NewReplicas
		for _, id := range m.CopiedTo {
			receivers[id] = true
		}
	}
	incoming, unsized := make(map[int32]int64), make(map[int32]*partitionSnapshot)
	for _, p := range c.partitions() {
		target, isPlanned := targets[p.topicPartition]
		if !isPlanned {
			target = p.target
		}
		_, isSizeKnown := c.size(p)
		for _, id := range target {
			incoming[id] += c.missingBytes(p, id)
			if !isSizeKnown && !slices.Contains(p.replicas, id) {
				unsized[id] = p
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(receivers)) {
		var reason string
		switch b := c.brokers[id]; {
		case b.totalBytes == 0:
			reason = "did not report its free space"
		case b.spaceFor(incoming[id]) > b.usableBytes():
			reason = fmt.Sprintf("needs %s to copy %s through its journal, and may fill %s (%d%% of its free space)",
				cli.FormatBytes(b.spaceFor(incoming[id])), cli.FormatBytes(incoming[id]),
				cli.FormatBytes(b.usableBytes()), usableSpacePercent)
		case unsized[id] != nil:
			reason = fmt.Sprintf("would copy %v, whose size no in-sync replica has reported", unsized[id])
		default:
			continue
		}
		risks = append(risks, risk{riskSpace, fmt.Sprintf("broker %d %s", id, reason)})
	}
	return risks
}

// maxReasonsShown limits the lines about partitions that share a problem.
const maxReasonsShown = 5

// abridge returns the first reasons as indented lines, and counts the others.
func abridge(reasons []string) string {
	if more := len(reasons) - maxReasonsShown; more > 0 {
		reasons = append(reasons[:maxReasonsShown:maxReasonsShown], fmt.Sprintf("and %d more", more))
	}
	return "\n  " + strings.Join(reasons, "\n  ")
}

// rejectRisks returns an error for the risks that are not allowed, and warns of the others.
func rejectRisks(risks []risk, allowed []string, logf func(string, ...any)) error {
	var message strings.Builder
	var needed []string
	for _, kind := range riskKinds {
		var reasons []string
		for _, r := range risks {
			if r.kind == kind {
				reasons = append(reasons, r.reason)
			}
		}
		if len(reasons) == 0 {
			continue
		}
		needed = append(needed, string(kind))
		if slices.Contains(allowed, string(kind)) {
			logf("warning: accepted with --allow %s:%s", kind, abridge(reasons))
		} else {
			fmt.Fprintf(&message, "%s: %s%s\n", kind, riskRemedies[kind], abridge(reasons))
		}
	}
	if message.Len() == 0 {
		return nil
	}
	return errors.New("the plan is unsafe, and nothing was changed\n" + message.String() +
		"to reassign anyway, add --allow " + strings.Join(needed, ","))
}
