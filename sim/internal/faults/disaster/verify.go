package disaster

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/check"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/scenario"
)

// requirement says how an acknowledged record may legally disappear.
type requirement struct {
	mayBeTrimmed bool   // by an advance of the log start offset
	key          string // with a later record of this key, if isCompacted
	isCompacted  bool
	marker       recordID // with this commit marker, because the transaction is then aborted; may be zero
}

type logKey struct{ log, key string }

// partitionRead is what the replicas of a partition serve.
type partitionRead struct {
	name       string
	config     storage.LogConfig
	isPruned   bool // its coordinator deletes records
	start, end int64
	logs       []*check.ServedLog
}

// onAppend implements core.Options.OnAppend.
func (d *disaster) onAppend(p *replica.Partition, base record.Offset, batch []byte) {
	if !p.Log.Config().Compact {
		return
	}
	batches, _ := scenario.ParseBatches(batch) // the leader has validated it
	for _, b := range batches {
		for _, r := range b.Records {
			key := logKey{p.Log.Name, string(r.Key)}
			d.newest[key] = max(d.newest[key], int64(base)+r.Offset-b.First)
		}
	}
}

// readAll reads every replica of every partition, which also makes the nodes find their corruption. It
// describes the first read that has failed.
func (d *disaster) readAll() (reads []*partitionRead, failure string) {
	for _, p := range d.partitions() {
		r, err := d.readReplicas(p)
		if err != nil {
			failure = cmp.Or(failure, fmt.Sprintf("%s is unreadable: %v", r.name, err))
		}
		reads = append(reads, r)
	}
	return reads, failure
}

func (n *node) replica(p *metadata.Partition) *replica.Partition {
	if !n.isServing() || n.process.Replicas() == nil {
		return nil
	}
	return n.process.Replicas().Find(p.TopicID, p.ID)
}

func (d *disaster) readReplicas(p *metadata.Partition) (r *partitionRead, failure error) {
	r = &partitionRead{name: logName(p.Topic, p.ID), isPruned: p.Topic == protocol.ShareGroupState.String()}
	var logs []*storage.Log
	var start, end record.Offset
	for _, id := range p.Replicas {
		held := d.nodes[id-1].replica(p)
		if held == nil {
			return r, fmt.Errorf("node %d has no replica", id)
		}
		defer held.Log.PauseCompaction()()
		logs, r.config = append(logs, held.Log), *held.Log.Config()
		start, end = max(start, held.Log.LocalStart()), max(end, held.Log.KnownHighWatermark())
	}
	r.start, r.end = int64(start), int64(end)
	for i, log := range logs {
		if log.End() < end {
			return r, fmt.Errorf("the log of node %d ends at %d, below the high watermark %d", p.Replicas[i], log.End(), end)
		}
		r.logs = append(r.logs, check.NewServedLog(p.Replicas[i], log, start, end))
	}
	for i, served := range r.logs {
		// The node may have ended while the replicas before this one were read.
		held := d.nodes[served.Broker-1].replica(p)
		if held == nil || held.Log != logs[i] {
			return r, fmt.Errorf("node %d has no replica", served.Broker)
		}
		var err error
		read := func(t *task.Task) { served.Batches, err = machine.ReadBatches(t, logs[i], start, end) }
		if start < end && !d.do(d.nodes[served.Broker-1].Machine, read) {
			err = errors.New("the read does not end")
		}
		if err != nil {
			failure = fmt.Errorf("node %d: %w", served.Broker, err)
		}
	}
	return r, failure
}

// require requires the records of a partition's committed batches, except those that compaction may
// remove without a later append.
func (d *disaster) require(r *partitionRead, committed []byte) {
	records, ids := make(recordSet), make(map[int64]recordID)
	records.add(r.name, d.parser.RecordsFrom(committed, 0))
	for id := range records {
		ids[id.offset] = id
	}
	batches, _ := scenario.ParseBatches(committed) // a broker has verified them
	commits := make(map[int64]recordID)            // each producer's next marker, if it commits
	for _, b := range slices.Backward(batches) {
		if b.Control && len(b.Records) > 0 {
			delete(commits, b.Producer.ID)
			if b.Commits() {
				commits[b.Producer.ID] = ids[b.First]
			}
		}
		need := requirement{isCompacted: r.config.Compact, mayBeTrimmed: r.isPruned || d.mayExpire(r.config, b.MaxTime)}
		if b.Transactional && need.isCompacted {
			need.marker = commits[b.Producer.ID]
		}
		isRemovable := b.Control || b.Transactional && need.marker == recordID{}
		for _, one := range b.Records {
			if need.isCompacted && !b.Control {
				need.key = string(one.Key)
				key := logKey{r.name, need.key}
				d.newest[key] = max(d.newest[key], one.Offset)
			}
			if one.Offset >= r.start && !(need.isCompacted && (isRemovable || one.Key == nil || one.Value == nil)) {
				d.required[ids[one.Offset]] = need
			}
		}
	}
}

// mayExpire reports whether retention may delete a record with the timestamp before the disaster ends.
func (d *disaster) mayExpire(c storage.LogConfig, timestamp int64) bool {
	mayAge := c.RetentionAge >= 0 && timestamp < int64(d.Wall())+(4*recoveryTimeout-c.RetentionAge).Milliseconds()
	return c.Delete && (c.RetentionBytes >= 0 || mayAge)
}

// verify checks that the replicas agree, and that each required record is readable or set aside. No
// record is required afterward.
func (d *disaster) verify(reads []*partitionRead) {
	if d.hasFailed {
		return
	}
	served, starts := make(recordSet), make(map[string]int64)
	for _, r := range reads {
		d.origin.Checks.CheckAgreement(r.name+" after a disaster", r.start, r.end, r.logs)
		if len(d.required) > 0 {
			served.add(r.name, d.parser.RecordsFrom(r.logs[0].Batches, 0))
		}
		starts[r.name] = r.start
	}
	for _, name := range d.world.Store.Names("") {
		object, _ := d.world.Store.Read(name)
		served.add("", d.parser.RecordsFrom(object, 0))
	}
	var lost []recordID
	for id, need := range d.required {
		start, isKnown := starts[id.log]
		switch {
		case served[id], served[recordID{"", id.offset, id.value}]:
		case need.mayBeTrimmed && (id.offset < start || !isKnown):
		case need.isCompacted && d.newest[logKey{id.log, need.key}] > id.offset:
		case need.marker != recordID{} && !served[need.marker]:
		default:
			lost = append(lost, id)
		}
	}
	clear(d.required)
	lost = d.withoutSetAside(lost)
	if len(lost) > 0 {
		first := slices.MinFunc(lost, func(a, b recordID) int { return cmp.Or(cmp.Compare(a.log, b.log), cmp.Compare(a.offset, b.offset)) })
		d.reportf("RemainingCopyLost", "%s offset %d had an intact copy after the damage, but is neither readable nor set aside (%d in all)",
			first.log, first.offset, len(lost))
	}
}

// setAsideAttempts is how often the disks are searched, a second apart. A stray directory is renamed
// only once the journal has synced the removal of its log, and an idle log searches its files ten
// seconds after the start.
const setAsideAttempts = 15

// withoutSetAside returns the records that no node has set aside.
func (d *disaster) withoutSetAside(ids []recordID) []recordID {
	for attempt := 0; attempt < setAsideAttempts && len(ids) > 0; attempt++ {
		d.origin.Probe("disaster-set-aside")
		d.sleep(time.Second)
		setAside := maps.Clone(d.retired)
		for _, n := range d.nodes {
			d.addSetAside(setAside, n.intactImage(false))
		}
		ids = slices.DeleteFunc(ids, func(id recordID) bool { return setAside[id] })
	}
	return ids
}
