package core

import (
	"bytes"
	"errors"
	"fmt"
	"time"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/mutant"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// Each run records its protective configs and its uptime in the data directory, for the rules S60 and
// S61. last_run_evidence.go and last_run_cluster.go cover a directory without that record.

// SettingsAfter returns the settings that a start would use on a directory whose storage.LastRunFile
// has the given contents, or why that start would be rejected.
func SettingsAfter(lastRunFile []byte, s *config.Settings) (*config.Settings, []config.Warning, error) {
	return decodeLastRun(lastRunFile).protect(s)
}

// protect applies rule S60 to the settings. r may be nil.
func (r *lastRun) protect(s *config.Settings) (*config.Settings, []config.Warning, error) {
	if r == nil {
		return s, nil, nil
	}
	kept, warnings := r.keep(s)
	if mutant.On(mutant.AbsentAuthorizerAccepted) {
		return kept, warnings, nil
	}
	return kept, warnings, s.CheckAccessControls(r.access, r.configs)
}

// keep returns the settings with the run's configs that their absence would weaken.
func (r *lastRun) keep(s *config.Settings) (*config.Settings, []config.Warning) {
	if mutant.On(mutant.AbsentConfigApplies) {
		return s, nil
	}
	return s.Keep(r.configs)
}

// loadLastRun reads the record of the previous run, and applies it to the configs.
func (b *Broker) loadLastRun(t *task.Task) error {
	file, err := storage.ReadLastRun(t, b.env.Disk, b.options.Dir)
	if err != nil {
		return adviseAfterIOError(err)
	}
	if b.lastRun = decodeLastRun(file); b.lastRun == nil && file != nil {
		event.BrokerLastRunCorrupt.Logf(b.env.Log, "%s is corrupt, so no config of the previous start is kept",
			b.options.Dir+"/"+storage.LastRunFile)
	}
	settings, warnings, err := b.lastRun.protect(b.options.Settings)
	if err != nil {
		return fmt.Errorf("the previous start on this data directory was more secure: %w", err)
	}
	b.useKeptConfigs(settings, warnings)
	return nil
}

func (b *Broker) useKeptConfigs(settings *config.Settings, warnings []config.Warning) {
	b.options.Settings, b.config = settings, settings
	for _, w := range warnings {
		event.BrokerConfigKept.Logf(b.env.Log, "%s", w)
	}
}

// startUptimeClock must precede the first cleanup of a log, and the first append of this run.
func (b *Broker) startUptimeClock() {
	b.ranUntil = b.newestTimestamp()
	state := env.NewUptimeState(&b.env, b.ranUntil)
	if b.lastRun != nil {
		state = b.lastRun.uptime
	}
	b.uptime = env.ResumeUptime(&b.env, state)
	if mutant.On(mutant.OutageTrusted) {
		return
	}
	b.directory.MeasureUptimeWith(b.uptime)
	if ms := b.uptime.UnconfirmedMs(1); ms > 0 {
		event.BrokerOutageDiscounted.Logf(b.env.Log, "the clock has advanced by %v since the previous run; "+
			"the partitions that this broker leads expire their records later by up to that time",
			(time.Duration(ms) * time.Millisecond).Round(time.Minute))
	}
}

// hasUnenforcedACLs reports whether the metadata has ACLs, and this node has no authorizer.
func (b *Broker) hasUnenforcedACLs() bool {
	return b.image.Auxiliary.ACLs.Len() > 0 && !b.options.Settings.HasAuthorizer()
}

// stopIfACLsAreUnenforced fails a node that would ignore the cluster's first ACL. The controller
// rejects ACLs while it knows of such a node, but it knows no fenced broker or standby controller.
func (b *Broker) stopIfACLsAreUnenforced() {
	if b.stopsOnACLs && b.hasUnenforcedACLs() {
		b.stopsOnACLs = false
		b.env.Fail(errors.New("the cluster now has ACLs, which this node would ignore: set authorizer.class.name, and restart it"))
	}
}

// recordRun replaces the record of the previous run. checkEvidence must have accepted the start.
func (b *Broker) recordRun(t *task.Task, sparedAt env.Timestamp) {
	s := b.options.Settings
	run := &lastRun{configs: s.Protective(), access: s.AccessControls(), ignoresACLs: b.hasUnenforcedACLs(), sparedAt: sparedAt}
	// An unchanged record needs no write yet: the next start would measure the same outage again. But it
	// would take a later outage for the step that a corrected clock has undone.
	isDue := b.lastRun == nil || !bytes.Equal(run.encodeProtection(), b.lastRun.encodeProtection()) ||
		b.uptime.State().Offset < b.lastRun.uptime.Offset
	b.directory.SaveLastRun(t, isDue, func() []byte {
		run.uptime = b.uptime.State()
		return run.encode()
	})
}
