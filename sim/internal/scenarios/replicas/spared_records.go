package replicas

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/storage"
	"barnabas/sim/scenario"
)

const (
	sparedCheckInterval = 2 * time.Second
	day                 = 24 * time.Hour
)

func sparedSetup(*scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 1}.With("log.retention.check.interval.ms", "2000")
}

// playSparedRecords starts a broker on a directory that has no record of its previous run, but has
// records that are older than the default retention of a week. A missing config may have kept them, so
// they get another week (rule S60).
func playSparedRecords(r *scenario.Run) {
	const broker, topic, lastRun = 1, "archive", "data/" + storage.LastRunFile
	r.MakeTopic(topic, 1, "retention.ms", "-1", "segment.ms", "1000")
	r.Write(topic, 0, r.Values("old"))
	r.SetClocksAhead(time.Duration(r.Between(9, 30)) * day)
	r.Write(topic, 0, r.Values("new"))

	r.Step("stop before the first retention check that would delete the old record")
	r.Restart(broker)
	r.Set(scenario.TopicSettings, topic, "retention.ms", "")
	r.Stop(broker)
	copyFile(r, broker, "data/archive-0/00000000000000000000.log") // an old file would prevent the start
	if r.OneIn(2) {
		r.Disk(broker).Remove(lastRun)
	} else {
		r.Disk(broker).Flip(lastRun, int64(r.Below(16)))
	}
	r.Start(broker)
	r.Calm()
	for range 2 {
		r.SetClocksAhead(3 * day)
		r.Sleep(2 * sparedCheckInterval)
		scenario.Same(r, "log start offset within a week of the start", r.Offset(topic, 0, scenario.Earliest, false), 0)
		r.Restart(broker)
	}
	r.SetClocksAhead(2 * day)
	r.Within(scenario.RecoveryTimeout, func() string {
		if r.Offset(topic, 0, scenario.Earliest, false) == 0 {
			return "the spared record has outlived its second week"
		}
		return ""
	})
}

// copyFile replaces a file by a copy, which is modified now.
func copyFile(r *scenario.Run, broker int32, file string) {
	disk := r.Disk(broker)
	disk.Wall = func() env.Timestamp { return env.Timestamp(r.Wall()) }
	contents, _ := disk.Bytes(file)
	disk.Remove(file)
	if err := disk.Create(file, contents); err != nil {
		r.Wrong("copying %s: %v", file, err)
	}
}
