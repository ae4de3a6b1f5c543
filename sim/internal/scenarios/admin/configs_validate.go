package admin

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/config"
	"barnabas/sim/scenario"
)

// A random walk reaches only a few of the sample values. This file passes all of them directly to
// the broker's validation functions.

// checkAllValues validates every valid and invalid sample value of every config.
func checkAllValues(r *scenario.Run) {
	s := parse(r, true, "journal.max.bytes", "268435456")
	groups := groupSpecs(func(_, defaultValue string) string { return defaultValue })
	brokers := slices.Concat(topicDefaultSpecs(), groupDefaultSpecs(groups), otherBrokerSpecs())
	for _, u := range brokers {
		scenario.Same(r, "whether "+u.name+" is dynamic", config.IsDynamic(u.name), !u.isReadOnly && !u.hasNoEffect)
	}
	checkValues(r, slices.DeleteFunc(brokers, func(u configSpec) bool { return u.isReadOnly || u.hasNoEffect }), s.ValidateBrokerConfig)
	topics := topicSpecs()
	for i, u := range topics {
		if u.name == "remote.storage.enable" { // the object store is required only when the configs are checked together
			topics[i] = boolSpec(u.name, u.defaultValue)
		}
	}
	checkValues(r, topics, s.ValidateTopicConfig)
	checkValues(r, groups, s.ValidateGroupConfig)
	checkValues(r, clientMetricsSpecs(), config.ValidateClientMetrics)
}

func checkValues(r *scenario.Run, specs []configSpec, validate func(name, value string) error) {
	for _, u := range specs {
		for _, value := range slices.Concat(u.valid, u.invalid) {
			if err := validate(u.name, value); (err == nil) != u.accepts(value) {
				r.Wrong("%s=%s is valid: %t, but the error is: %v", u.name, value, u.accepts(value), err)
			}
		}
	}
}

// checkGroupFallbacks gives a group values that were accepted under different bounds. They must be
// clamped to the current bounds. If the session timeout then does not exceed the heartbeat
// interval, the broker's defaults apply.
func checkGroupFallbacks(r *scenario.Run) {
	kind, session, limit := scenario.Pick(r, groupKinds()...), scenario.Pick(r, 7000, 8000, 8001), r.Between(1, 12)
	s := parse(r, true, "group."+kind+".min.session.timeout.ms", "7500")
	own := configValues{kind + ".session.timeout.ms": fmt.Sprint(session), kind + ".heartbeat.interval.ms": "8000", "share.delivery.count.limit": fmt.Sprint(limit)}
	r.Step("set group configs %v", own)
	group := s.OfGroup(func(name string) (string, bool) { return own[name], own[name] != "" })
	want := config.GroupTimes{Session: 45 * time.Second, Heartbeat: 5 * time.Second, AssignmentInterval: time.Second}
	if session > 8000 {
		want.Session, want.Heartbeat = time.Duration(session)*time.Millisecond, 8*time.Second
	}
	scenario.Same(r, "group timeouts", group.Times(kind), want)
	scenario.Same(r, "other group configs",
		[]any{group.Int("share.delivery.count.limit"), group.Bool("share.renew.acknowledge.enable"), group.String("share.isolation.level"), group.OffsetReset()},
		[]any{min(max(limit, 2), 10), true, "read_uncommitted", config.OffsetReset{}})
}
