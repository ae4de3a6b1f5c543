package nemesis

import (
	"time"

	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/plan"
)

// keepsMoreThanDefault reports whether the absence of the config would delete more. An operator who
// forgets only these must change nothing (rule S60), so the checkers need not know of the mistake.
func keepsMoreThanDefault(c plan.Setting) bool {
	switch ms := planinfo.ParseMillis(c.Value); c.Name {
	case "log.retention.ms":
		return ms < 0 || ms >= planinfo.Week
	case "log.cleaner.delete.retention.ms":
		return ms >= 24*time.Hour
	case "offsets.retention.minutes":
		return ms.Milliseconds() >= int64(planinfo.Week/time.Minute)
	case "log.cleaner.min.compaction.lag.ms", "log.cleaner.enable", "log.cleanup.policy":
		return true
	}
	return false
}

func isAuthorizer(c plan.Setting) bool { return c.Name == "authorizer.class.name" }

// hasRecordedRun reports whether the node's directory has the record of a run. A disk error may have
// delayed the first one.
func hasRecordedRun(_ *machine.Cluster, b *machine.Broker) bool {
	record := b.Disk.PeekFile(view.DataDir+"/last-run", true)
	return b.Up && record != nil && record.Size() > 0
}

// hasRegisteredRun reports whether the metadata has the node's correct configs, for a directory without
// the record of a run. The last registration may have been made with a wrong retention.
func hasRegisteredRun(c *machine.Cluster, b *machine.Broker) bool {
	return c.Image.Brokers.At(b.ID) != nil && !c.Plan.HasMistake(plan.WrongRetention)
}
