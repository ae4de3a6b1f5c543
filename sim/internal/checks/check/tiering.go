package check

import (
	"fmt"
	"slices"
	"strconv"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/kernel"
	"barnabas/sim/simstore"
)

// Tiering checks the safety invariants of tiered storage (guarantee C23) against the requests that
// reach the object store, so a scenario may remove or corrupt an object at rest.
type Tiering struct {
	env           *Env
	partitions    map[view.LogKey]*tieredPartition
	replicas      map[followerKey]*tieredReplica
	sent          map[string]sentObject        // by name
	topicIDs      map[string]protocol.UUID     // of the latest tiered topic with each name
	neededStoreAt map[followerKey]task.Instant // when each replica was last seen to need a bootstrap

	ChangedAt task.Instant // when an object was last stored or deleted, or a segment evicted

	reportedGaps []gap // by the restore that the logs are from
}

func newTiering(e *Env) *Tiering {
	return &Tiering{
		env: e, partitions: make(map[view.LogKey]*tieredPartition), replicas: make(map[followerKey]*tieredReplica),
		sent: make(map[string]sentObject), topicIDs: make(map[string]protocol.UUID), neededStoreAt: make(map[followerKey]task.Instant),
	}
}

// tieredPartition is the state of a partition whose topic is or was tiered.
type tieredPartition struct {
	ledger.StoredPartition
	// stableEnds has, for each leader epoch, the offset up to which its records have been below a
	// replica's last stable offset.
	stableEnds   map[record.LeaderEpoch]record.Offset
	everMarkers  []storedMarker // including deleted ones, oldest first
	highestStart int64          // of any replica so far
}

// tieredReplica is the last observed state of a partition on one broker.
type tieredReplica struct {
	client.TieringState
	log              *storage.Log
	lastStableOffset record.Offset
	imageEnd         record.Offset
	end              record.Offset
	leaderEpoch      record.LeaderEpoch
	election         *election // nil unless it is a recovering leader that does not lead yet
}

// sentObject is the content of the first Put of a name.
type sentObject struct {
	hash      uint64
	object    *ledger.Object // nil if it is malformed
	batches   []ledger.StoredBatch
	producers []int64 // of each batch
}

func (c *Tiering) partition(key view.LogKey) *tieredPartition {
	if c.partitions[key] == nil {
		c.partitions[key] = &tieredPartition{stableEnds: make(map[record.LeaderEpoch]record.Offset)}
	}
	return c.partitions[key]
}

// observe runs after every step of a broker that has an object store, so it must be cheap.
func (c *Tiering) observe(b *view.Broker, p *replica.Partition) {
	c.observeAfterStep(b, p, &tieringLookup{})
}

// tieringLookup is a replica's last lookup in Tiering.replicas. That map only grows, so the result
// holds while its size is the same.
type tieringLookup struct {
	found    *tieredReplica
	size     int
	isZombie bool
}

// observeAfterStep is observe without a repeated lookup.
func (c *Tiering) observeAfterStep(b *view.Broker, p *replica.Partition, last *tieringLookup) {
	log := p.Log
	key := followerKey{view.KeyOfLog(log), b.ID}
	if b.IsZombie {
		key.broker = -b.ID
	}
	if last.size != len(c.replicas) || last.isZombie != b.IsZombie {
		*last = tieringLookup{c.replicas[key], len(c.replicas), b.IsZombie}
	}
	r := last.found
	if r == nil {
		if !log.Config().Tiered && !log.HasRemote() {
			return
		}
		r = &tieredReplica{}
		c.replicas[key], c.topicIDs[p.Topic] = r, log.TopicID
		c.partition(key.LogKey)
	}
	start, localStart := int64(log.Start()), int64(log.LocalStart())
	isReopened := r.log != log
	isNewLog := isReopened || localStart < r.LocalStart
	if isNewLog || r.IsTiered != log.Config().Tiered {
		r.Changes++
		r.log, r.IsTiered, r.lastStableOffset = log, log.Config().Tiered, 0
	}
	c.trackStableEnds(r, p)
	c.observeRecovery(b, p, r, isReopened)
	if !isReopened && log.LocalStart() > r.end && log.HasRemote() {
		c.checkBootstrap(b, log)
	}
	r.end = log.End()
	image := b.Process.Image()
	if start > r.Start && (!r.IsTiered && !b.TopicConfig(image, p.Topic).IsTiered() || isDisabledSince(image, log.TopicID, r.imageEnd)) {
		c.allowDeletion(p, min(start, r.RemoteEnd))
	}
	if r.imageEnd = image.End; start > r.Start {
		stored := c.partition(key.LogKey)
		stored.highestStart = max(stored.highestStart, start)
	}
	hasEvicted := log.HasRemote() && (isNewLog || localStart > r.LocalStart)
	if r.Start, r.LocalStart = start, localStart; hasEvicted {
		r.RemoteEnd, c.ChangedAt = max(r.RemoteEnd, localStart), c.env.Now()
		c.checkRemoteRecords(b, p, "")
	}
}

// isDisabledSince reports whether the topic's tiering was turned off at or after the metadata offset.
// A broker that catches up can turn it off and on again within one step.
func isDisabledSince(image *metadata.Image, topic protocol.UUID, offset record.Offset) bool {
	value, _ := image.BrokerSetting("2147483647", "tiered.disabled."+topic.String())
	at, err := strconv.ParseInt(value, 10, 64)
	return err == nil && at >= int64(offset)
}

// allowDeletion tells the ledger that a topic's tiering was disabled, which deletes the records
// below a local start offset as DeleteRecords would.
func (c *Tiering) allowDeletion(p *replica.Partition, before int64) {
	if name, ok := c.env.Ledger.PartitionOf(p.Topic, p.Log.TopicID, p.ID); ok {
		c.env.Ledger.RequestDeleteRecords(name, before)
	}
}

// forEachEpoch calls f with each leader epoch of the log and its part of [from, to), newest first.
func forEachEpoch(log *storage.Log, from, to record.Offset, f func(epoch record.LeaderEpoch, from, to record.Offset)) {
	all := log.Epochs().All()
	for i := len(all) - 1; i >= 0 && from < to; i-- {
		if start := max(all[i].Start, from); start < to {
			f(all[i].Epoch, start, to)
			to = start
		}
	}
	if from < to {
		f(-1, from, to)
	}
}

// trackStableEnds records which records are below the replica's last stable offset.
func (c *Tiering) trackStableEnds(r *tieredReplica, p *replica.Partition) {
	stable := p.Log.LastStableOffset(p.HighWatermark())
	if stable > r.lastStableOffset {
		ends := c.partition(view.KeyOfLog(p.Log)).stableEnds
		forEachEpoch(p.Log, max(r.lastStableOffset, p.Log.Start()), stable, func(epoch record.LeaderEpoch, _, to record.Offset) {
			ends[epoch] = max(ends[epoch], to)
		})
	}
	r.lastStableOffset = stable
}

// reliesOnStore reports whether the log has remote records, and its topic still exists. A single
// broker drops its logs with the topic, so only the requests of clients are known.
func (c *Tiering) reliesOnStore(log *storage.Log) bool {
	return log.HasRemote() && (c.env.IsCluster() && c.env.Image.Topic(log.TopicID) != nil || !c.env.IsCluster() && !c.env.Ledger.IsTopicDeleted(log.TopicID))
}

// checkRemoteRecords checks that the store accounts for every offset between the replica's two
// start offsets. event continues the message.
func (c *Tiering) checkRemoteRecords(b *view.Broker, p *replica.Partition, event string) {
	log := p.Log
	if !c.reliesOnStore(log) {
		return
	}
	// A corrupt journal may have lost the leader epochs of the remote records.
	isIntact := !b.MayHaveLostBytes() || len(log.CorruptRanges()) == 0 && !c.env.HasCorruption()
	if !c.env.enforces("TieredLost", isIntact) {
		return
	}
	stored := c.partition(view.KeyOfLog(log))
	forEachEpoch(log, log.Start(), log.LocalStart(), func(epoch record.LeaderEpoch, from, to record.Offset) {
		if end := c.accountedEnd(&stored.StoredPartition, log.Name, int64(from), int32(epoch)); end < int64(to) {
			c.env.reportInternalf("TieredLost", "a remote offset is in no object of its leader epoch and below no start marker%s: offset %d of %s in epoch %d; broker %d has log start offset %d and local start offset %d",
				event, violation.Offset(end), violation.Partition(log.Name), epoch, violation.Node(b.ID), log.Start(),
				log.LocalStart())
		}
	})
}

// OnSend checks the content of a Put when it is sent.
func (c *Tiering) OnSend(r *simstore.Request) {
	if r.Op != simstore.OpPut || ledger.IsTopicObject(r.Name) || ledger.IsWriterObject(r.Name) {
		return
	}
	if _, isKnown := c.sent[r.Name]; isKnown {
		c.checkUnchanged(r, r.Bytes)
		return
	}
	o, err := ledger.ParseObject(r.Name, r.Bytes)
	batches := slices.Collect(ledger.IntactBatches(r.Bytes))
	c.sent[r.Name] = sentObject{kernel.HashBytes(r.Bytes), o, batches, producersOf(r.Bytes, batches)}
	if err != nil {
		c.env.reportInternalf("TieredUncommitted", "broker %d uploads a malformed object: %v (%s)",
			violation.Node(r.Broker), err, r.Name)
		return
	}
	b, key := c.env.Broker(r.Broker), view.LogKey{Topic: o.Topic, Partition: o.Partition}
	p := b.Replica(key)
	if p != nil {
		c.observe(b, p) // its step has not ended yet
	}
	problem := ""
	if end := c.partition(key).stableEnds[record.LeaderEpoch(o.Epoch)]; !o.IsMarker && o.End > int64(end) {
		problem = fmt.Sprintf("records that were never below the last stable offset: offsets %d to %d in epoch %d", max(o.Base, int64(end)), o.End-1, o.Epoch)
	}
	if p != nil && !c.env.HasCorruption() {
		switch name, isTracked := c.env.Ledger.PartitionOf(p.Topic, o.Topic, o.Partition); {
		case isTracked && o.IsMarker:
			c.env.Ledger.CheckLogStart(name, o.End)
		case isTracked && problem == "":
			problem = c.env.Ledger.FindConflict(name, o.Runs)
		}
	}
	if c.env.Causes.Count("TieredUncommitted", true); problem != "" {
		if p != nil {
			c.env.Subjects.About(violation.Subject{Partition: p.Log.Name}, problem)
		}
		c.env.reportInternalf("TieredUncommitted", "broker %d uploads %s (%s)", violation.Node(r.Broker), problem, r.Name)
	}
}

// checkUnchanged checks that a name has the content of its first Put.
func (c *Tiering) checkUnchanged(r *simstore.Request, content []byte) {
	if c.env.Causes.Count("ObjectChanged", true); c.sent[r.Name].hash != kernel.HashBytes(content) {
		c.env.reportInternalf("ObjectChanged", "broker %d stores other bytes than were first sent for the name %s",
			violation.Node(r.Broker), r.Name)
	}
}

// OnPut records an object that the store has accepted.
func (c *Tiering) OnPut(r *simstore.Request, content []byte) {
	c.env.Trace(func() string { return fmt.Sprintf("broker %d has stored %s", r.Broker, r.Name) })
	sent, isOfPartition := c.sent[r.Name]
	if !isOfPartition {
		return
	}
	if c.checkUnchanged(r, content); sent.object != nil && c.partition(view.LogKey{Topic: sent.object.Topic, Partition: sent.object.Partition}).Add(sent.object) {
		c.ChangedAt = c.env.Now()
	}
	if o := sent.object; o != nil && o.IsMarker {
		stored := c.partition(keyOfObject(o))
		stored.everMarkers = append(stored.everMarkers, storedMarker{o, c.env.Now()})
	}
}

// OnDelete checks the running replicas of the object's partition. The others are checked when they
// are opened.
func (c *Tiering) OnDelete(r *simstore.Request) {
	c.env.Trace(func() string { return fmt.Sprintf("broker %d has deleted %s", r.Broker, r.Name) })
	o := c.sent[r.Name].object
	if o == nil {
		return
	}
	key := view.LogKey{Topic: o.Topic, Partition: o.Partition}
	c.partition(key).Remove(r.Name)
	c.ChangedAt = c.env.Now()
	for _, b := range c.env.Brokers {
		if p := b.Replica(key); p != nil {
			c.checkRemoteRecords(b, p, " after a DELETE")
		}
	}
}

// useRemoteRecords takes the evicted records of a disk's logs from the object store.
func (c *Tiering) useRemoteRecords(held ledger.DiskContents) {
	if !c.env.HasStore {
		return
	}
	for _, log := range held.Logs {
		if log.Start < log.LocalStart {
			log.UseRemoteRuns(&c.partition(view.LogKey{Topic: log.Topic, Partition: log.Partition}).StoredPartition)
		}
	}
}

// stateAt implements client.Hooks.Tiering.
func (c *Tiering) stateAt(p ledger.Partition, address string) (state client.TieringState) {
	if !c.env.HasStore {
		return state
	}
	b := c.env.BrokerAt(address)
	id := c.topicIDs[p.Topic]
	if p.Incarnation > 0 {
		id, _ = c.env.Ledger.TopicID(p)
	} else if id.IsZero() && b.Process != nil { // no replica knows yet that the topic is tiered
		if topic, exists := b.Process.Image().Topics.Get(p.Topic); exists {
			id = topic.ID
		}
	}
	key := view.LogKey{Topic: id, Partition: p.Index}
	if r := c.replicas[followerKey{key, b.ID}]; r != nil {
		state = r.TieringState
	} else if local := b.Replica(key); local != nil { // this broker has yet to learn that the topic is tiered
		state.Start, state.LocalStart = int64(local.Log.Start()), int64(local.Log.LocalStart())
	}
	if r := c.replicas[followerKey{key, -b.ID}]; r != nil && c.env.ZombieOf(b.ID) != nil { // either may respond
		state.RemoteEnd, state.Changes = max(state.RemoteEnd, r.RemoteEnd), -int(c.env.Now())
	}
	if stored := c.partitions[key]; stored != nil {
		state.WasTiered, state.UploadedEnd = true, stored.UploadedEnd
	}
	// The controller decides by the topic's configs, which a replica applies later.
	state.WasTiered = state.WasTiered || c.env.AnyBroker(func(b *view.Broker) bool {
		return b.Process != nil && b.TopicConfig(b.Process.Image(), p.Topic).IsTiered()
	})
	return state
}
