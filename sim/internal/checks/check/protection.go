package check

import (
	"strconv"

	"barnabas/core/config"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// checkProtection checks that a node whose operator has forgotten configs either does not serve, or
// protects records as it would with them (rule S60). Without this check, the harm would take days.
func (e *Env) checkProtection(b *view.Broker) {
	if b.IncompleteConfig == nil || !b.Up {
		return
	}
	image := b.Process.Image()
	dynamic := func(broker string) func(string) (string, bool) {
		return func(name string) (string, bool) { return image.BrokerSetting(broker, name) }
	}
	got, want := b.Process.Settings(), b.RunningConfig.With(dynamic(strconv.Itoa(int(b.ID))), dynamic(""))
	e.enforces("ProtectionWeakened", true)
	wanted := protectionOf(want)
	for i, c := range protectionOf(got) {
		if c != wanted[i] {
			e.reportInternalf("ProtectionWeakened", "broker %d runs with %s=%s, because a config is missing; its previous start had %s",
				violation.Node(b.ID), c.name, c.value, wanted[i].value)
		}
	}
}

type configValue struct{ name, value string }

// protectionOf returns the values that decide what a broker deletes, and whom it serves.
func protectionOf(s *config.Settings) []configValue {
	all := []configValue{
		{"authorizer.class.name", s.String("authorizer.class.name")},
		{"offsets.retention.minutes", strconv.Itoa(s.Int("offsets.retention.minutes"))},
		{"log.cleaner.enable", strconv.FormatBool(s.Bool("log.cleaner.enable"))},
	}
	for _, d := range s.OfTopic(func(string) (string, bool) { return "", false }).Describe() {
		switch d.Name {
		case "retention.ms", "cleanup.policy", "min.compaction.lag.ms", "delete.retention.ms":
			all = append(all, configValue{d.Name, d.Value})
		}
	}
	return all
}
