package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core"
	"barnabas/core/task"
	"barnabas/sim/internal/workload/admin"
	"barnabas/sim/kernel"
)

// What is right in the end may be slow, or cost many times as much, and nobody notices while others wait for faults anyway. So when all faults
// and all clients are gone, one client tries each kind of operation. Each has its time then, and all together their cost.

// checkupTime is how long all of it may take at most.
const checkupTime = 3 * time.Minute

// checkUp has a client try everything, and judges how long that takes, and what it costs.
func (w *world) checkUp() {
	if w.over() || w.damaged() || w.options.Costs { // whose figures are of the plan alone
		return
	}
	w.runUntil(w.standing.network) // a follower may still wait for a dial that it began during a split
	began := w.kernel.Now()
	c := w.startClient(w.clientOptions(checkupID, 18))
	settings := w.brokers[0].settings
	retention := time.Duration(settings.Int("offsets.retention.minutes")) * time.Minute
	if retention > time.Minute {
		retention = 0
	}
	u := admin.StartHealthCheck(c, admin.HealthCheckPlan{
		OffsetRetention: retention, OffsetRetentionCheck: settings.Duration("offsets.retention.check.interval.ms"),
		Groups: w.plan.Value("offsets.topic.num.partitions") != "", Transactions: hasTransactors(w.plan), ReadMetrics: w.countTopic,
		RecordLatency: func(round int, what string, span time.Duration) {
			w.trace(func() string { return fmt.Sprintf("a client that is alone could %s in %v", what, span) })
			if most := w.longest(what); span > most {
				w.judge("TookTooLong", fmt.Sprintf("a client that is alone, in a calm cluster, wanted to %s for the time %d: that took %v, and may take %v%s",
					what, round+1, span, most, w.describe()))
			}
		},
	})
	for !w.over() && !u.Done() {
		w.runUntil(w.kernel.Now().Add(20 * time.Millisecond))
		if w.cluster != nil && w.cluster.ledAnew >= began { // as first replicas get the leadership back: whom the client asks leads no more
			break
		}
		if w.kernel.Now().Sub(began) >= checkupTime {
			w.judge("Liveness", fmt.Sprintf("%v after the last client was gone, %s%s", checkupTime, u.Pending(), w.describe()))
			return
		}
	}
	w.clientHosts[len(w.clientHosts)-1].Crash(false)
}

// How long an operation may take: so long, as long as so many syncs of the slowest disk, and as long as some of those that take longer there than
// others.
const (
	checkupLeast     = 150 * time.Millisecond
	checkupSyncs     = 25
	checkupSlowSyncs = 5
)

// longest returns how long an operation may take in a calm cluster. What is written may wait for a follower that has paused: because its journal was
// full, or because the partition is new to it.
func (w *world) longest(what string) time.Duration {
	most := checkupLeast + w.slowDisks()
	isOfController := slices.Contains([]string{"make a topic", "find its leaders", "find the ends", "alter a setting", "delete the topic"}, what)
	if s := w.brokers[0].settings; len(w.brokers) > 1 && !isOfController {
		most += s.Duration("replica.fetch.wait.max.ms") + s.Duration("replica.fetch.backoff.ms")
	}
	return most
}

// slowDisks returns how much of that is the disks'.
func (w *world) slowDisks() (most time.Duration) {
	for _, d := range w.plan.Disks {
		most = max(most, d.Sync*time.Duration(checkupSyncs+checkupSlowSyncs*d.SlowFactor))
	}
	return most
}

// countTopic sums up what the metrics of all brokers say of a topic.
func (w *world) countTopic(name string, done func(admin.TopicMetrics)) {
	var sum admin.TopicMetrics
	left := 0
	for _, b := range w.brokers {
		if b.process == nil {
			continue
		}
		left++
		w.askMetrics(b, func(m core.Metrics) {
			for _, topic := range m.ByTopic {
				if topic.Topic == name {
					sum.Records += topic.ProducedRecords
					sum.Batches += topic.ProducedBatches
					sum.Bytes += topic.ProducedBytes
					sum.Fetched += topic.FetchedBytes
				}
			}
			if left--; left == 0 {
				done(sum)
			}
		})
	}
}

// askMetrics has a broker's process count its metrics, in a task on its own loop.
func (w *world) askMetrics(b *broker, done func(core.Metrics)) {
	process := b.process
	b.node.Deliver(w.kernel.Now(), kernel.KindControl, false, 0, kernel.Call(func() {
		b.node.Loop().Go("count", func(t *task.Task) { done(process.Metrics(t)) })
	}))
}
