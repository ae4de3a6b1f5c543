package core

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/internal/history"
	"barnabas/core/mutant"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// A data directory has no record of its previous run if it is new or was restored, or if Apache Kafka
// or release 0.9 used it last. The cluster and the logs then show what has protected the records.

// checkEvidence keeps or demands that protection, and returns an error if any start would ignore
// ACLs without consent (rule S60). The image must have caught up, and this process must not have
// registered. See checkOverdueRecords for sparedAt.
func (b *Broker) checkEvidence(t *task.Task) (sparedAt env.Timestamp, err error) {
	var earlier config.AccessControls
	var earlierPairs []config.Pair
	run := b.lastRun
	if run != nil {
		earlierPairs = run.configs
	} else {
		run = b.runFromCluster(t)
		earlier = run.access
		b.keepConfigsFromCluster(run)
	}
	// The ACLs may have been created while this node was down, so each start looks for them.
	earlier.HasAuthorizer = earlier.HasAuthorizer || b.hasUnenforcedACLs() && !run.ignoresACLs
	if mutant.On(mutant.AbsentAuthorizerAccepted) {
		earlier.HasAuthorizer = false
	}
	if err := b.options.Settings.CheckAccessControls(earlier, earlierPairs); err != nil {
		return 0, fmt.Errorf("the cluster shows that it was more secure: %w", err)
	}
	b.stopsOnACLs = !b.hasUnenforcedACLs()
	return b.checkOverdueRecords(t)
}

// keepConfigsFromCluster applies the run's protective configs. It replaces what was already derived
// from the settings; no partition is cleaned and no client is served before the registration.
func (b *Broker) keepConfigsFromCluster(run *lastRun) {
	kept, warnings := run.keep(b.options.Settings)
	if len(warnings) == 0 {
		return
	}
	b.useKeptConfigs(kept, warnings)
	b.applyDynamicConfig()
	b.directory.ConfigureCompaction(compactionOptions(b.config))
	b.aclDryRun = nil
	*b.guard, *b.controllerGuard = *b.newGuard(b.Image), *b.newGuard(b.latestImage)
}

// overdueSlack is how long after the retention check was due an expired segment may still exist.
const overdueSlack = time.Hour

// checkOverdueRecords returns an error if the broker's retention would delete a segment that the
// previous run must have kept on purpose: it was overdue, and had been on the disk for longer than
// a retention check takes to come.
//
// An overdue segment in a younger file proves nothing, because a producer may just have sent old
// timestamps, or the file was copied. Its records are spared: their age counts from sparedAt, the
// time of the first start, which later starts take from the record.
func (b *Broker) checkOverdueRecords(t *task.Task) (sparedAt env.Timestamp, err error) {
	until, sparedAt := b.ranUntil, b.env.Clock.Wall()
	if b.lastRun != nil {
		until, sparedAt = b.lastRun.sparedAt, b.lastRun.sparedAt
	}
	// After a recovery, the operator sees and confirms what retention deletes instead (rule S51).
	if sparedAt == 0 || b.isRetentionDeliberate() || history.CleanupHold.IsSet(&b.image) {
		return 0, nil
	}
	settings := b.effectiveSettings()
	checkedAt := until - env.Timestamp(overdueSlack.Milliseconds()+settings.Duration("log.retention.check.interval.ms").Milliseconds())
	overdue := b.overdueLogs(settings, checkedAt)
	if len(overdue) == 0 {
		return 0, nil
	}
	if b.lastRun == nil {
		name := retentionConfigs[slices.IndexFunc(retentionConfigs, settings.Has)]
		value := settings.All()[slices.IndexFunc(settings.All(), func(s config.Setting) bool { return s.Name == name })].Value
		for _, l := range overdue {
			first := storage.FirstSegmentTimestamp(l)
			if written, isKnown := storage.FirstSegmentModified(t, l); isKnown && written < checkedAt {
				return 0, fmt.Errorf("the retention would delete records of %s that the previous run had kept for %d days; "+
					"restore the earlier config or, to delete them, start once with --set %s=%s",
					l.Name, int64(until-first)/(24*time.Hour).Milliseconds(), name, value)
			}
		}
		event.BrokerConfigKept.Logf(b.env.Log, "%s", fmt.Sprintf("partitions with records that are older than %s=%s: %d, such as %s; "+
			"in case a longer retention is missing from the config, they expire only once that time has passed again",
			name, value, len(overdue), overdue[0].Name))
	}
	for _, l := range overdue {
		storage.SpareFirstSegment(l, sparedAt)
	}
	return sparedAt, nil
}

// retentionConfigs set the broker's retention, in order of precedence.
var retentionConfigs = []string{"log.retention.ms", "log.retention.minutes", "log.retention.hours"}

// isRetentionDeliberate reports whether a flag or the metadata sets the retention. A value in a file
// or a variable may be one that a missing config had overridden.
func (b *Broker) isRetentionDeliberate() bool {
	for _, broker := range []string{"", strconv.Itoa(int(b.self))} {
		if _, isSet := b.image.BrokerSetting(broker, "log.retention.ms"); isSet {
			return true
		}
	}
	return slices.ContainsFunc(retentionConfigs, func(name string) bool {
		source := b.options.Settings.Origin(name).Source
		return b.options.Settings.IsExplicit(name) && source != config.FromFile && source != config.FromEnvironment
	})
}

// overdueLogs returns the logs whose first segment had outlived the broker's retention at that time.
func (b *Broker) overdueLogs(settings *config.Settings, at env.Timestamp) (logs []*storage.Log) {
	for _, l := range b.directory.Logs().All {
		first, topic := storage.FirstSegmentTimestamp(l), b.image.Topic(l.TopicID)
		if topic == nil || first < 0 {
			continue
		}
		override := func(name string) (string, bool) { return b.image.Setting(topic.Name, name) }
		if _, hasOwn := override("retention.ms"); hasOwn {
			continue
		}
		c := logConfig(topic.Name, settings.OfTopic(override))
		if int64(at-first) > c.CleanupLimits().RetentionMs {
			logs = append(logs, l)
		}
	}
	return logs
}

// newestTimestamp returns a time until which the previous run has lasted, or the present time for an
// empty directory.
func (b *Broker) newestTimestamp() env.Timestamp {
	until, wall := env.Timestamp(-1), b.env.Clock.Wall()
	for _, l := range b.directory.Logs().All {
		until = max(until, storage.NewestTimestamp(l))
	}
	if until < 0 {
		return wall
	}
	return min(until, wall)
}
