package disaster

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strings"

	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/scenario"
)

const cleanShutdownFile = view.DataDir + "/.kafka_cleanshutdown"

// compactAsKafka does to the directory of a cleanly stopped single broker what Apache Kafka would: its
// cleaner leaves gaps in the offsets, which this broker's compaction never does (rule K1).
func (n *node) compactAsKafka() {
	signed, isClean := n.Disk.Bytes(cleanShutdownFile)
	log := logName(compactedTopic, 0)
	segments := slices.DeleteFunc(n.Disk.Files(), func(file string) bool { return path.Base(path.Dir(file)) != log || !isSegment(file) })
	if !isClean || len(segments) < 2 || n.options.Settings.HasTieredStorage() {
		return
	}
	n.tracef("is replaced by Apache Kafka, which compacts %s", log)
	n.disaster.origin.Probe("disaster-kafka-compacted")
	active := segments[len(segments)-1]
	for _, file := range segments[:len(segments)-1] {
		n.Disk.Rewrite(file, func(p []byte) []byte { return n.disaster.withoutObsoleteBatches(log, p) })
		n.Disk.Remove(strings.TrimSuffix(file, ".log") + ".index")
		n.Disk.Remove(strings.TrimSuffix(file, ".log") + ".timeindex")
	}
	cleanedEnd, _ := view.SegmentBase(active)
	unsigned := append(signed[:bytes.LastIndexByte(signed, ',')], '}')
	// The disk has room, and the directory exists.
	_ = n.Disk.Create(view.DataDir+"/cleaner-offset-checkpoint", fmt.Appendf(nil, "0\n1\n%s 0 %d\n", compactedTopic, cleanedEnd))
	_ = n.Disk.Create(cleanShutdownFile, unsigned)
}

// withoutObsoleteBatches drops the batches that have no producer and only superseded records.
func (d *disaster) withoutObsoleteBatches(log string, file []byte) (kept []byte) {
	isCurrent := func(r scenario.Record) bool { return d.newest[logKey{log, string(r.Key)}] <= r.Offset }
	for stored := range ledger.IntactBatches(file) {
		p := file[stored.Position:][:stored.Size]
		batches, err := scenario.ParseBatches(p)
		if err != nil || batches[0].Transactional || slices.ContainsFunc(batches[0].Records, isCurrent) {
			kept = append(kept, p...)
		}
	}
	return kept
}
