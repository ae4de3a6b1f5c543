package core

import (
	"bytes"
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
// S61. last_run_evidence.go covers a directory without that record.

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
	kept, warnings := s.Keep(r.configs)
	if mutant.On(mutant.AbsentConfigApplies) {
		kept = s
	}
	if mutant.On(mutant.AbsentAuthorizerAccepted) {
		return kept, warnings, nil
	}
	return kept, warnings, s.CheckAccessControls(r.access, r.configs)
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
	b.options.Settings, b.config = settings, settings
	for _, w := range warnings {
		event.BrokerConfigKept.Logf(b.env.Log, "%s", w)
	}
	return nil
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
			"partitions with one replica expire their records later by up to that time",
			(time.Duration(ms) * time.Millisecond).Round(time.Minute))
	}
}

// hasUnenforcedACLs reports whether the metadata has ACLs, and this node has no authorizer.
func (b *Broker) hasUnenforcedACLs() bool {
	return b.image.Auxiliary.ACLs.Len() > 0 && !b.options.Settings.HasAuthorizer()
}

// mayIgnoreACLs reports whether the operator has consented to that, at this start or an earlier one.
func (b *Broker) mayIgnoreACLs() bool {
	return b.options.Settings.MayIgnoreACLs() || b.lastRun != nil && b.lastRun.ignoresACLs
}

// recordRun replaces the record of the previous run. checkEvidence must have accepted the start.
func (b *Broker) recordRun(t *task.Task, sparedAt env.Timestamp) {
	s := b.options.Settings
	run := &lastRun{configs: s.Protective(), access: s.AccessControls(), ignoresACLs: b.hasUnenforcedACLs(), sparedAt: sparedAt}
	// An unchanged record needs no write yet: the next start would measure the same outage again.
	isDue := b.lastRun == nil || !bytes.Equal(run.encodeProtection(), b.lastRun.encodeProtection())
	b.directory.SaveLastRun(t, isDue, func() []byte {
		run.uptime = b.uptime.State()
		return run.encode()
	})
}
