package sim

import (
	"fmt"
	"strconv"
	"time"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/client"
	"barnabas/sim/internal/rng"
	"barnabas/sim/kernel"
	"barnabas/sim/ledger"
	"barnabas/sim/simstore"
)

// The safety invariants of tiered storage (guarantee C23). They are checked against the requests
// that reach the object store, so a scenario may remove or corrupt an object at rest.

// tieringChecker is the simulator's view of the object store and of tiered replicas.
type tieringChecker struct {
	sim        *simulation
	partitions map[logKey]*tieredPartition
	replicas   map[followerKey]*tieredReplica
	sent       map[string]sentObject    // by name
	topicIDs   map[string]protocol.UUID // of the latest tiered topic with each name
	changedAt  task.Instant             // when an object was last stored or deleted, or a segment evicted

	// otherStores are those of nodes with a URL of their own. Their objects count as no copy.
	otherStores map[string]*simstore.Store

	neededStoreAt        map[followerKey]task.Instant // when each replica was last seen to need a bootstrap
	lastExcusedBootstrap task.Instant

	adminClient *client.Client // started on first use
	adminNode   *kernel.Node
}

// tieredPartition is the state of a partition whose topic is or was tiered.
type tieredPartition struct {
	ledger.StoredPartition
	// stableEnds has, for each leader epoch, the offset up to which its records have been below a
	// replica's last stable offset.
	stableEnds map[record.LeaderEpoch]record.Offset
}

// tieredReplica is the last observed state of a partition on one broker.
type tieredReplica struct {
	client.TieringState
	log              *storage.Log
	lastStableOffset record.Offset
	imageEnd         record.Offset
}

// sentObject is the content of the first Put of a name.
type sentObject struct {
	hash   uint64
	object *ledger.Object // nil if it is malformed
}

// newTieringChecker returns a checker that observes the run's object store.
func newTieringChecker(s *simulation) *tieringChecker {
	c := &tieringChecker{
		sim: s, partitions: make(map[logKey]*tieredPartition), replicas: make(map[followerKey]*tieredReplica), sent: make(map[string]sentObject),
		topicIDs: make(map[string]protocol.UUID), neededStoreAt: make(map[followerKey]task.Instant),
		otherStores: make(map[string]*simstore.Store),
	}
	store := s.world.Store
	store.OnSend, store.OnPut, store.OnDelete, store.OnFault = c.onSend, c.onPut, c.onDelete, s.onStoreFault
	store.OnFaultReceived = s.onStoreFaultReceived
	// With short pages, a slow store would not list a partition within any deadline.
	if s.scenario == nil && s.plan.EnvLimits().Of(env.LimitListPage) == env.LimitListPage.Default() {
		store.Latency = time.Millisecond << s.kernel.Random.Below(6, rng.StreamStoreLatency)
	}
	return c
}

// storeClient returns the object store of a broker's process on the node.
func (s *simulation) storeClient(node *kernel.Node, id int32) env.Store {
	if s.tiering == nil {
		s.tiering = newTieringChecker(s)
	}
	const urlConfig = "remote.log.storage.url"
	url := s.broker(id).config.String(urlConfig)
	if usual := s.plan.Value(urlConfig); usual == "" || url == usual {
		return s.world.Store.Client(node, id)
	}
	if s.tiering.otherStores[url] == nil {
		s.tiering.otherStores[url] = simstore.New(s.kernel)
	}
	return s.tiering.otherStores[url].Client(node, id)
}

func (c *tieringChecker) partition(key logKey) *tieredPartition {
	if c.partitions[key] == nil {
		c.partitions[key] = &tieredPartition{stableEnds: make(map[record.LeaderEpoch]record.Offset)}
	}
	return c.partitions[key]
}

// topicConfig returns a topic's configs according to the image.
func (b *broker) topicConfig(image *metadata.Image, topic string) config.TopicSettings {
	return b.runningConfig.OfTopic(func(name string) (string, bool) { return image.Setting(topic, name) })
}

// observeReplica runs after every step of a broker that has an object store, so it must be cheap.
func (c *tieringChecker) observeReplica(b *broker, p *replica.Partition) {
	log := p.Log
	key := followerKey{logKey{log.TopicID, log.Partition}, b.id}
	if b.isZombie {
		key.broker = -b.id
	}
	r := c.replicas[key]
	if r == nil {
		if !log.Config().Tiered && !log.HasRemote() {
			return
		}
		r = &tieredReplica{}
		c.replicas[key], c.topicIDs[p.Topic] = r, log.TopicID
		c.partition(key.logKey)
	}
	start, localStart := int64(log.Start()), int64(log.LocalStart())
	isNewLog := r.log != log || localStart < r.LocalStart
	if isNewLog || r.IsTiered != log.Config().Tiered {
		r.Changes++
		r.log, r.IsTiered, r.lastStableOffset = log, log.Config().Tiered, 0
	}
	c.trackStableEnds(r, p)
	image := b.process.Image()
	if start > r.Start && (!r.IsTiered && !b.topicConfig(image, p.Topic).IsTiered() || isDisabledSince(image, log.TopicID, r.imageEnd)) {
		c.allowDeletion(p, min(start, r.RemoteEnd))
	}
	r.imageEnd = image.End
	hasEvicted := log.HasRemote() && (isNewLog || localStart > r.LocalStart)
	if r.Start, r.LocalStart = start, localStart; hasEvicted {
		r.RemoteEnd, c.changedAt = max(r.RemoteEnd, localStart), c.sim.kernel.Now()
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
func (c *tieringChecker) allowDeletion(p *replica.Partition, before int64) {
	if name, ok := c.sim.ledger.PartitionOf(p.Topic, p.Log.TopicID, p.ID); ok {
		c.sim.ledger.RequestDeleteRecords(name, before)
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
func (c *tieringChecker) trackStableEnds(r *tieredReplica, p *replica.Partition) {
	stable := p.Log.LastStableOffset(p.HighWatermark())
	if stable > r.lastStableOffset {
		ends := c.partition(logKey{p.Log.TopicID, p.ID}).stableEnds
		forEachEpoch(p.Log, max(r.lastStableOffset, p.Log.Start()), stable, func(epoch record.LeaderEpoch, _, to record.Offset) {
			ends[epoch] = max(ends[epoch], to)
		})
	}
	r.lastStableOffset = stable
}

// checkRemoteRecords checks that the store accounts for every offset between the replica's two
// start offsets. event continues the message.
func (c *tieringChecker) checkRemoteRecords(b *broker, p *replica.Partition, event string) {
	s, log := c.sim, p.Log
	if !log.HasRemote() || s.isTopicDeleted(log.TopicID) {
		return
	}
	// A corrupt journal may have lost the leader epochs of the remote records.
	isIntact := !b.diskFaults.mayHaveLostBytes() || len(log.CorruptRanges()) == 0 && !s.hasCorruption()
	if s.causes.Count("TieredLost", isIntact); !isIntact {
		return
	}
	stored := c.partition(logKey{log.TopicID, log.Partition})
	forEachEpoch(log, log.Start(), log.LocalStart(), func(epoch record.LeaderEpoch, from, to record.Offset) {
		if end := stored.CoveredEnd(int64(from), int32(epoch)); end < int64(to) {
			s.reportInternalViolation("TieredLost", fmt.Sprintf(
				"a remote offset is in no object of its leader epoch and below no start marker%s: offset %d of %s in epoch %d; broker %d has log start offset %d and local start offset %d",
				event, end, log.Name, epoch, b.id, log.Start(), log.LocalStart()))
		}
	})
}

// isTopicDeleted reports whether a topic that has existed is gone from the committed metadata. A
// single broker drops its logs with the topic, so only the requests of clients are known.
func (s *simulation) isTopicDeleted(id protocol.UUID) bool {
	if s.cluster != nil {
		return s.cluster.image.Topic(id) == nil
	}
	return s.ledger.IsTopicDeleted(id)
}

// replicaOn returns the replica of the broker's current process, or nil.
func (b *broker) replicaOn(key logKey) *replica.Partition {
	if b.process == nil || b.process.Replicas() == nil {
		return nil
	}
	return b.process.Replicas().Find(key.topic, key.partition)
}

// onSend checks the content of a Put when it is sent.
func (c *tieringChecker) onSend(r *simstore.Request) {
	if r.Op != simstore.OpPut || ledger.IsTopicObject(r.Name) || ledger.IsWriterObject(r.Name) {
		return
	}
	if _, isKnown := c.sent[r.Name]; isKnown {
		c.checkUnchanged(r, r.Bytes)
		return
	}
	s := c.sim
	o, err := ledger.ParseObject(r.Name, r.Bytes)
	c.sent[r.Name] = sentObject{kernel.HashBytes(r.Bytes), o}
	if err != nil {
		s.reportInternalViolation("TieredUncommitted", fmt.Sprintf("broker %d uploads a malformed object: %v (%s)", r.Broker, err, r.Name))
		return
	}
	b, key := s.broker(r.Broker), logKey{o.Topic, o.Partition}
	p := b.replicaOn(key)
	if p != nil {
		c.observeReplica(b, p) // its step has not ended yet
	}
	problem := ""
	if end := c.partition(key).stableEnds[record.LeaderEpoch(o.Epoch)]; !o.IsMarker && o.End > int64(end) {
		problem = fmt.Sprintf("records that were never below the last stable offset: offsets %d to %d in epoch %d", max(o.Base, int64(end)), o.End-1, o.Epoch)
	}
	if p != nil && !s.hasCorruption() {
		switch name, isTracked := s.ledger.PartitionOf(p.Topic, o.Topic, o.Partition); {
		case isTracked && o.IsMarker:
			s.ledger.CheckLogStart(name, o.End)
		case isTracked && problem == "":
			problem = s.ledger.FindConflict(name, o.Runs)
		}
	}
	if s.causes.Count("TieredUncommitted", true); problem != "" {
		s.reportInternalViolation("TieredUncommitted", fmt.Sprintf("broker %d uploads %s (%s)", r.Broker, problem, r.Name))
	}
}

// checkUnchanged checks that a name has the content of its first Put.
func (c *tieringChecker) checkUnchanged(r *simstore.Request, content []byte) {
	if c.sim.causes.Count("ObjectChanged", true); c.sent[r.Name].hash != kernel.HashBytes(content) {
		c.sim.reportInternalViolation("ObjectChanged", fmt.Sprintf("broker %d stores other bytes than were first sent for the name %s", r.Broker, r.Name))
	}
}

func (c *tieringChecker) onPut(r *simstore.Request, content []byte) {
	c.sim.trace(func() string { return fmt.Sprintf("broker %d has stored %s", r.Broker, r.Name) })
	sent, isOfPartition := c.sent[r.Name]
	if !isOfPartition {
		return
	}
	if c.checkUnchanged(r, content); sent.object != nil && c.partition(logKey{sent.object.Topic, sent.object.Partition}).Add(sent.object) {
		c.changedAt = c.sim.kernel.Now()
	}
}

// onDelete checks the running replicas of the object's partition. The others are checked when they
// are opened.
func (c *tieringChecker) onDelete(r *simstore.Request) {
	c.sim.trace(func() string { return fmt.Sprintf("broker %d has deleted %s", r.Broker, r.Name) })
	o := c.sent[r.Name].object
	if o == nil {
		return
	}
	key := logKey{o.Topic, o.Partition}
	c.partition(key).Remove(r.Name)
	c.changedAt = c.sim.kernel.Now()
	for _, b := range c.sim.brokers {
		if p := b.replicaOn(key); p != nil {
			c.checkRemoteRecords(b, p, " after a DELETE")
		}
	}
	if copies := c.sim.copies; copies.isEnforced() && len(o.Runs) > 0 {
		copies.violated = !copies.copies.CheckRemoved(o.Runs, "", fmt.Sprintf("after broker %d's DELETE of %s", r.Broker, r.Name))
	}
}

// useRemoteRecords takes the evicted records of a disk's logs from the object store. c may be nil.
func (c *tieringChecker) useRemoteRecords(held ledger.DiskContents) {
	if c == nil {
		return
	}
	for _, log := range held.Logs {
		if log.Start < log.LocalStart {
			log.UseRemoteRuns(&c.partition(logKey{log.Topic, log.Partition}).StoredPartition)
		}
	}
}

// tieringStateAt implements client.Hooks.Tiering.
func (s *simulation) tieringStateAt(p ledger.Partition, address string) (state client.TieringState) {
	if s.tiering == nil {
		return state
	}
	b := s.brokerAt(address)
	id := s.tiering.topicIDs[p.Topic]
	if p.Incarnation > 0 {
		id, _ = s.ledger.TopicID(p)
	}
	key := logKey{id, p.Index}
	if r := s.tiering.replicas[followerKey{key, b.id}]; r != nil {
		state = r.TieringState
	} else if local := b.replicaOn(key); local != nil { // this broker has yet to learn that the topic is tiered
		state.Start, state.LocalStart = int64(local.Log.Start()), int64(local.Log.LocalStart())
	}
	if r := s.tiering.replicas[followerKey{key, -b.id}]; r != nil && s.zombieOf(b.id) != nil { // either may respond
		state.RemoteEnd, state.Changes = max(state.RemoteEnd, r.RemoteEnd), -int(s.kernel.Now())
	}
	if stored := s.tiering.partitions[key]; stored != nil {
		state.WasTiered, state.UploadedEnd = true, stored.UploadedEnd
	}
	return state
}
