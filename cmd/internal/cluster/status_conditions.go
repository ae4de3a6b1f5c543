package cluster

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/condition"
)

// isHealthy decides the exit code. Only a listed condition can change it, so each cause has an alert.
func (v *clusterStatus) isHealthy() bool {
	return !slices.ContainsFunc(v.conditions(), (*condition.Condition).IsUnhealthy)
}

func (m brokerStatus) isUnhealthy() bool {
	return slices.ContainsFunc(m.conditions(), (*condition.Condition).IsUnhealthy)
}

func (v *clusterStatus) conditions() (found []*condition.Condition) {
	if v.Leaderless > 0 {
		found = append(found, condition.PartitionOffline)
	}
	if v.UnderReplicated > 0 {
		found = append(found, condition.UnderReplicated)
	}
	if v.quorumError != "" {
		found = append(found, condition.NoController)
	}
	if slices.ContainsFunc(v.voters, func(x voterStatus) bool { return x.State == voterUnresponsive }) {
		found = append(found, condition.VoterUnresponsive)
	}
	for _, m := range v.brokers {
		found = append(found, m.conditions()...)
	}
	return found
}

func (m brokerStatus) conditions() (found []*condition.Condition) {
	switch {
	case m.isFenced():
		found = append(found, condition.BrokerFenced)
	case m.Error != "":
		found = append(found, condition.BrokerUnreachable)
	}
	if len(m.Corrupt) > 0 {
		found = append(found, condition.Corrupt)
	}
	for _, x := range m.Blocked {
		found = append(found, condition.OfBlockedState(x.State))
	}
	for _, w := range m.Warnings {
		found = append(found, w.Condition)
	}
	return found
}

// maxListedWarnings bounds the lines of each condition in the table output.
const maxListedWarnings = 10

// writeWarnings lists what the brokers report, by condition, with the way out.
func (v *clusterStatus) writeWarnings(b *strings.Builder) {
	var conditions []*condition.Condition
	lines := make(map[string][]string)
	for _, m := range v.brokers {
		for _, w := range m.Warnings {
			name := w.Condition.Name
			if lines[name] == nil {
				conditions = append(conditions, w.Condition)
			}
			lines[name] = append(lines[name], fmt.Sprintf("warning (%s) on broker %d: %s\n", cli.SafeName(name), m.Broker, cli.EscapeControls(w.Detail)))
		}
	}
	for _, c := range conditions {
		all := lines[c.Name]
		b.WriteString(strings.Join(all[:min(len(all), maxListedWarnings)], ""))
		if len(all) > maxListedWarnings {
			b.WriteString("  and more\n")
		}
		if c.Remedy != "" {
			fmt.Fprintf(b, "  way out: %s\n", c.Remedy)
		}
	}
}
