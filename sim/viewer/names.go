package viewer

import (
	"regexp"
	"slices"
	"strings"

	"barnabas/sim/internal/report/inspect"
)

// controllerNames has the dedicated controllers, which the simulator calls brokers too.
type controllerNames []string

func controllersOf(t *inspect.Timeline) (names controllerNames) {
	for _, n := range t.At(t.End).Nodes {
		if !n.IsBroker {
			names = append(names, inspect.NodeName(n.ID))
		}
	}
	return names
}

var brokerName = regexp.MustCompile(`\bbroker \d+\b`)

// rename returns an event's text as the page shows it.
func (c controllerNames) rename(text string) string {
	if !slices.ContainsFunc(c, func(name string) bool { return strings.Contains(text, name) }) { // much faster than the expression
		return text
	}
	return brokerName.ReplaceAllStringFunc(text, func(name string) string {
		if slices.Contains(c, name) {
			return strings.Replace(name, "broker", "controller", 1)
		}
		return name
	})
}
