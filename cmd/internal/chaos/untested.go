package chaos

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"barnabas/sim/delivery"
)

// gap is a way to lose or repeat a record that an experiment has not tested.
type gap struct {
	Name   string `json:"name"`
	Reason string `json:"reason"`
}

// failureMode is a way in which a service loses or repeats a record. docs/CHAOS.md has a row for each.
type failureMode struct {
	name     string
	applies  bool             // to this service
	kind     string           // the word of --faults that provokes it
	provokes func(fault) bool // nil if any fault of that kind does
	obstacle string           // why no run of this experiment can test it, or ""
}

func (e *experiment) failureModes() []failureMode {
	isUnknown := !e.hasWorked // without a baseline, any of them may apply
	sends, consumes := isUnknown || e.pace.uses("Produce"), isUnknown || e.pace.fetchRequest != ""
	needsOnce := ""
	if !e.expects(delivery.ExactlyOnce) {
		needsOnce = "needs --expect exactly-once"
	}
	isCrash := func(f fault) bool { return f.Action == "Kill" && f.Instance != "" }
	isDeployment := func(f fault) bool { return f == deployment }
	isLostResponse := func(f fault) bool {
		return strings.HasPrefix(f.Action, "Produce ") && (strings.Contains(f.Action, "=response") || strings.Contains(f.Action, "=answer"))
	}
	checksDuplicates := needsOnce == "" || e.checkCommand != ""
	noRebalance := e.whyNoZombie()
	if e.hasRevoked {
		noRebalance = ""
	} else if noRebalance == "" && slices.Contains(e.allStruck, deployment) {
		noRebalance = "no live member has lost a partition"
	}
	return []failureMode{
		{"a crash", true, "instances", isCrash, ""},
		{"a delayed send", isUnknown || e.commitsBesideSends(), "instances", isDelayedSend, e.whyNoDelayedSend()},
		{"a zombie", consumes, "instances", isZombie, e.whyNoZombie()},
		{"a rebalance", consumes, "instances", isDeployment, noRebalance},
		{"a shutdown", true, "instances", isDeployment, ""},
		{"a broker failure", true, "brokers", nil, ""},
		{"a failed send", sends, "sends", nil, ""},
		{"a rejected send", sends, "rejects", nil, ""},
		{"a lost response", sends && checksDuplicates, "requests", isLostResponse, ""},
		{"aborted inputs", e.inputCommand == "", "aborts", nil, needsOnce},
		{"redelivered inputs", checksDuplicates, "redeliveries", nil, ""},
	}
}

// listUntested returns the failure modes that no fault has provoked, and what the expectation allows.
func (e *experiment) listUntested() (all []gap) {
	for _, m := range e.failureModes() {
		isProvoked := slices.ContainsFunc(e.allStruck, func(f fault) bool {
			return faultKind(f) == m.kind && (m.provokes == nil || m.provokes(f))
		})
		reason := "no such fault has struck"
		if e.givenFaults != nil {
			reason = "not in --inject"
		} else if !e.selects(m.kind) {
			reason = "not in --faults"
		}
		if m.applies && (!isProvoked || m.obstacle != "") {
			all = append(all, gap{m.name, cmp.Or(m.obstacle, reason)})
		}
	}
	if !e.expects(delivery.ExactlyOnce) && e.checkCommand == "" {
		all = append(all, gap{"duplicates", "needs --expect exactly-once"})
	}
	if !e.expects(delivery.Ordered) && e.checkCommand == "" {
		all = append(all, gap{"the order", "needs --expect ordered"})
	}
	return all
}

// describeUntested states each reason once, after the gaps that it applies to.
func describeUntested(gaps []gap) string {
	var reasons, parts []string
	names := make(map[string][]string) // by reason
	for _, g := range gaps {
		if names[g.Reason] == nil {
			reasons = append(reasons, g.Reason)
		}
		names[g.Reason] = append(names[g.Reason], g.Name)
	}
	for _, reason := range reasons {
		parts = append(parts, fmt.Sprintf("%s (%s)", strings.Join(names[reason], ", "), reason))
	}
	return strings.Join(parts, "; ")
}
