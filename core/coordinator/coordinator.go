// Package coordinator is the runtime for the group, transaction and share coordinators. It runs one
// replicated state machine per partition of an internal topic.
//
// The partition's leader runs the state machine, in a [Shard]. The unit of work is a decision,
// which turns a request or a timer into records and responses. The records are appended atomically,
// as one batch. The responses are sent when the high watermark reaches the log end offset as of the
// decision, so a client never observes state that a failover could roll back.
//
// Every new leader epoch discards the state machine with its timers and pending responses, and
// rebuilds it from the log, even if the leader is unchanged. A state machine therefore keeps a
// single copy of its state, as of the log end offset, and never has to undo anything.
//
// The package does not interpret the records.
package coordinator

import (
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/replica"
)

// Machine is the state machine of one partition.
type Machine interface {
	// Replay applies a batch from the log. Batches, including control batches, arrive whole and in
	// order. An error describes the records that could not be applied; the rest of the batch was
	// applied.
	Replay(batch []byte) error
	// Loaded is called once, after the whole log has been replayed. From then on the machine may
	// make decisions and set timers.
	Loaded()
	// MaxDecisionBytes returns an upper bound on what one decision appends in addition to the data
	// of its request.
	MaxDecisionBytes() int
	// Resigned is the last call, made at most once, when a new leader epoch starts or the broker
	// stops. The machine must fail the requests that are waiting for a later decision with err.
	Resigned(err error)
}

// Options configures a Coordinator.
type Options[M Machine] struct {
	Topic         string                 // the internal topic
	CommitTimeout time.Duration          // how long a decision waits for journal space, and then at least for its commit
	MaxBatchBytes int                    // the largest batch that the log and its followers accept
	New           func(host *Shard[M]) M // creates the state machine for a new leader epoch
	Name          string                 // what is coordinated, in the plural, for log lines

	// OnRecordsSkipped, if not nil, is called in place of Replay for each corrupt range of the log.
	OnRecordsSkipped func(M)
	// OnLoaded, if not nil, is called when the replay of a partition has ended, before Machine.Loaded.
	OnLoaded func(*replica.Partition)
	// Audit, if not nil, checks a state machine that is loaded.
	Audit func(M, *assert.Audit)
}

// Coordinator holds one broker's shards of an internal topic.
type Coordinator[M Machine] struct {
	env     env.Env
	options Options[M]
	shards  ordered.Map[int32, *Shard[M]]
}

// New returns a coordinator that leads no partition yet.
func New[M Machine](e env.Env, o Options[M]) *Coordinator[M] {
	return &Coordinator[M]{env: e, options: o}
}

// LeaderChanged must be called when a replica on this broker gets a new leader or leader epoch, or
// is removed.
func (c *Coordinator[M]) LeaderChanged(p *replica.Partition) {
	if p.Topic != c.options.Topic {
		return
	}
	if s := c.shards.At(p.ID); s != nil {
		if mutant.On(mutant.GroupsKeptAcrossEpochs) {
			return
		}
		s.resign(protocol.ErrNotCoordinator)
		c.shards.Delete(p.ID)
	}
	if p.IsLeader() {
		c.shards.Set(p.ID, newShard(c, p))
	}
}

// Find returns the shard of a partition. Errors: NOT_COORDINATOR if this broker does not lead it;
// COORDINATOR_LOAD_IN_PROGRESS while its log is being replayed.
func (c *Coordinator[M]) Find(partition int32) (*Shard[M], error) {
	s := c.shards.At(partition)
	if mutant.On(mutant.LoadingRefusesAll) && s != nil && c.IsLoading() {
		return nil, protocol.ErrCoordinatorLoadInProgress
	}
	switch {
	case s == nil:
		return nil, protocol.ErrNotCoordinator
	case !s.loaded:
		return nil, protocol.ErrCoordinatorLoadInProgress
	}
	return s, nil
}

// All iterates over the loaded shards in partition order. IsLoading reports whether any were
// skipped.
func (c *Coordinator[M]) All(yield func(*Shard[M]) bool) {
	for _, s := range c.shards.All {
		if s.loaded && !yield(s) {
			return
		}
	}
}

// IsLoading reports whether any shard is still replaying its log.
func (c *Coordinator[M]) IsLoading() bool {
	for _, s := range c.shards.All {
		if !s.loaded {
			return true
		}
	}
	return false
}

// Stop resigns all shards, because the broker is stopping or its log directory has failed.
func (c *Coordinator[M]) Stop() {
	for _, s := range c.shards.All {
		s.resign(protocol.ErrNotCoordinator)
	}
	c.shards = ordered.Map[int32, *Shard[M]]{}
}
