package core

import (
	"fmt"
	"slices"

	"barnabas/core/internal/clientstate"
	"barnabas/core/internal/health"
	"barnabas/core/internal/history"
	"barnabas/core/internal/leaderrecovery"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/replica"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// This file lists the states in which a broker waits or rejects requests to protect data (rule
// S32). They are derived on demand, for DescribeLogDirs and the metrics, so none can be left set.

type blockedState uint8

const (
	blockedStartup blockedState = iota
	blockedNoQuorum
	blockedDiskFull
	blockedDiskHung
	blockedDiskSlow
	blockedNoSession
	blockedMetadataStale
	blockedRecovering
	blockedProducerLimit
	blockedClientState
	blockedUnconfirmed
	blockedStoreReadOnly
	blockedNoLeader
	blockedUnderMinISR
	blockedCleanup
	blockedRepair
	blockedNoCopy
	blockedSetAside
	blockedTiering
	blockedStoreRecovery
	blockedDeadLetter
	numBlockedStates
)

// describe returns the state's stable name, and the way out of it.
func (s blockedState) describe() (name, remedy string) {
	row := [numBlockedStates][2]string{
		blockedStartup: {"startup", "start the voters"},
		blockedNoQuorum: {"no-quorum", "start a majority of the voters, and check their disks and the network; " +
			"only if they are lost for good, stop all nodes and run barnabas recover-quorum"},
		blockedDiskHung: {"disk-hung", "repair the volume, and the broker resumes automatically"},
		blockedDiskSlow: {"disk-slow", "repair the volume, and the broker resumes after a minute; after relapses, wait for up to " +
			"an hour or restart it"},
		blockedNoSession:     {"no-session", "start the voters, or repair the network between this broker and the active controller"},
		blockedMetadataStale: {"metadata-stale", "free space, or repair the network between this broker and the active controller"},
		blockedRecovering:    {"recovering", "wait for up to eight session timeouts; if this state lasts longer, the disk is still slow"},
		blockedDiskFull: {"disk-full", "free space: barnabas topic size, and then topic trim, topic delete, " +
			"a lower retention or quarantine discard"},
		blockedProducerLimit: {"producer-limit", "raise producer.state.max.entries, or lower producer.id.expiration.ms"},
		blockedClientState:   {"client-state", clientstate.Remedy},
		blockedUnconfirmed: {"unconfirmed", "check the retention and cleanup.policy of the topics and brokers, " +
			"and then run barnabas cluster confirm-recovery"},
		blockedStoreReadOnly: {"store-read-only", "only if the old cluster is gone for good, " +
			"run barnabas cluster confirm-recovery --take-over-store"},
		blockedNoLeader: {"no-leader", "start the replicas on their own disks, or give up what the running ones lack: " +
			"barnabas cluster elect --unclean TOPIC:PARTITION"},
		blockedUnderMinISR: {"under-min-isr", "start or unblock the other replicas, or lower min.insync.replicas"},
		blockedCleanup: {"cleanup", "start the followers and correct their configs and clocks, or set cleanup.policy " +
			"and retention.bytes on the topic"},
		blockedRepair: {"repair", "start the replicas that are down, if need be with empty directories, or correct what the error names"},
		blockedNoCopy: {"no-copy", "repair the disk or restore a backup, or give up the records: barnabas cluster accept-loss"},
		blockedSetAside: {"set-aside", "free space on that broker, for example with barnabas quarantine discard, " +
			"or give up the records: barnabas cluster accept-loss"},
		blockedTiering: {"tiering", "make the object store available, or correct what the error names"},
		blockedStoreRecovery: {"store-recovery", "make the object store available and correct what the error names, " +
			"or give up the uploaded records that the leader lacks: barnabas cluster accept-loss"},
		blockedDeadLetter: {"dead-letter", "make the dead-letter topic writable"},
	}[s]
	return row[0], row[1]
}

const storeRecoveryCause = "the elected leader may lack uploaded records, and waits for the object store"

const diskFullCause = "the disk is full, so only records that fit into the journal are accepted"

// blockage is one occurrence of a blocked state.
type blockage struct {
	state     blockedState
	cause     string
	topic     string // "" for the whole broker
	partition int32
	loss      *protocol.DescribeLogDirsLoss // what the operator may give up, or nil
}

// visitBlockages calls visit for everything that is blocked. It may span several steps (rule T2),
// unless t is nil.
func (b *Broker) visitBlockages(t *task.Task, visit func(blockage)) {
	if !b.isServing && b.startupBlocker != nil {
		visit(blockage{state: blockedStartup, cause: b.startupBlocker()})
	}
	if !b.isServing || b.stopped != nil || b.failure != nil {
		return
	}
	if b.quorum.Leader() < 0 {
		visit(blockage{state: blockedNoQuorum, cause: "the metadata quorum has no leader, so nothing fails over"})
	}
	if b.directory.IsFull() { // listed beside any other cause, and only until space is freed
		visit(blockage{state: blockedDiskFull, cause: diskFullCause})
	}
	if cause := b.health.state.Cause; cause != health.None && cause != health.DiskFull {
		visit(b.health.blockage())
	}
	if int64(b.directory.ProducerEntries()) >= b.config.Long("producer.state.max.entries") {
		visit(blockage{state: blockedProducerLimit, cause: "producer.state.max.entries is reached, so new producers are rejected"})
	}
	if u := b.clientState.Usage(); u.IsFull() {
		visit(blockage{state: blockedClientState, cause: "new client state is rejected: " + u.String()})
	}
	if history.CleanupHold.IsSet(&b.image) {
		cause := "a recovery may have restored older configs, so retention and compaction wait"
		if b.isAccessHeld() {
			cause += ", and only super users are served"
		}
		visit(blockage{state: blockedUnconfirmed, cause: cause})
	}
	if history.StoreHold.IsSet(&b.image) && b.env.Store != nil {
		visit(blockage{state: blockedStoreReadOnly, cause: "a recovered or copied cluster uploads, evicts and deletes nothing"})
	}
	if b.replicas == nil || b.handlers == nil {
		return
	}
	for q := range b.handlers.SharePartitions {
		if q.DeadLetterError != "" {
			cause := fmt.Sprintf("share group %.100q cannot write a dead letter: %s", q.Group, q.DeadLetterError)
			visit(blockage{blockedDeadLetter, cause, q.Topic, q.Partition, nil})
		}
	}
	b.visitLeaderless(t, visit)
	for i, number := range b.replicas.Numbers() {
		if p := b.replicas.ByNumber(number); p != nil {
			b.visitReplicaBlockages(p, visit)
		}
		if t != nil && (i+1)%b.env.Knobs.Of(simhook.KnobMetricsChunk) == 0 {
			t.Yield()
		}
	}
}

// visitLeaderless covers the whole cluster, because such a partition may have no running replica.
func (b *Broker) visitLeaderless(t *task.Task, visit func(blockage)) {
	visited := 0
	for _, name := range slices.Clone(b.image.Topics.Keys()) {
		topic := b.image.Topics.At(name)
		if topic == nil {
			continue
		}
		for index, p := range topic.Partitions.All {
			if p.Leader != metadata.NoLeader {
				continue
			}
			cause := "no running replica is known to have all committed records"
			if len(p.Replicas) == 1 && len(p.ISR)+len(p.ELR) == 0 && !b.image.HasOnlyReplicaDisk(p) {
				cause = "the broker of the only replica has started on another data directory, and waits for its own"
			}
			visit(blockage{blockedNoLeader, cause, name, index, nil})
		}
		visited += topic.Partitions.Len()
		if t != nil && visited >= b.env.Knobs.Of(simhook.KnobMetricsChunk) {
			visited = 0
			t.Yield()
		}
	}
}

func (b *Broker) visitReplicaBlockages(p *replica.Partition, visit func(blockage)) {
	add := func(state blockedState, cause string) { visit(blockage{state, cause, p.Topic, p.ID, nil}) }
	if inSync, _, minISR := p.ReplicaCounts(); p.IsLeader() && inSync < minISR {
		add(blockedUnderMinISR, "the ISR is below min.insync.replicas, so nothing is committed")
	}
	if cause := p.CleanupDisagreement(); cause != "" {
		add(blockedCleanup, "retention or compaction is held back: "+cause)
	}
	if cause := p.RepairDelay(); cause != "" {
		add(blockedRepair, "corrupt offsets await their repair: "+cause)
	}
	if r := p.Recovery(); r != nil && r.Failure() == nil {
		add(blockedStoreRecovery, storeRecoveryCause)
	}
	for _, loss := range p.PendingLosses() {
		state, cause := blockedNoCopy, "offsets are corrupt or unreadable, and no replica has a usable copy"
		if loss.IsDiverged {
			state, cause = blockedSetAside, "the leader lacks committed records, and the disk or quarantine.max.bytes "+
				"has no room to set them aside"
		}
		if loss.End == leaderrecovery.UnknownEnd {
			state, cause = blockedStoreRecovery, storeRecoveryCause+": "+p.Recovery().Failure().Error()
		}
		visit(blockage{state, cause, p.Topic, p.ID, &protocol.DescribeLogDirsLoss{
			Base: int64(loss.Base), End: int64(loss.End), IsDiverged: loss.IsDiverged,
		}})
	}
	if b.tier == nil {
		return
	}
	if s, _ := b.tier.Status(p); s.Err != nil {
		add(blockedTiering, "local segments are kept, because tiering has stalled: "+s.Err.Error())
	}
}

// Blocked returns the states in which the broker waits to protect data, at most SeriesMax of each.
// If t is nil, it does not yield. There are none before the broker handles requests.
func (b *Broker) Blocked(t *task.Task) (rows []protocol.DescribeLogDirsBlocked) {
	if b.handlers == nil {
		return nil
	}
	var counts [numBlockedStates]int
	b.visitBlockages(t, func(x blockage) {
		counts[x.state]++
		if name, remedy := x.state.describe(); counts[x.state] <= SeriesMax {
			rows = append(rows, protocol.DescribeLogDirsBlocked{
				State: name, Cause: x.cause, Remedy: remedy, Topic: x.topic, Partition: x.partition, Loss: x.loss,
			})
		}
	})
	return rows
}

// countBlocked returns the number of blockages of every state.
func (b *Broker) countBlocked(t *task.Task) map[string]int {
	var counts [numBlockedStates]int
	b.visitBlockages(t, func(x blockage) { counts[x.state]++ })
	byName := make(map[string]int)
	for state := range numBlockedStates {
		name, _ := state.describe()
		byName[name] = counts[state]
	}
	return byName
}
