// Package coordinator runs replicated state machines, each on one partition of an internal topic.
//
// The broker that leads a partition runs its machine. A decision turns a request, or a timer, into records and answers. Its
// records enter the partition's log as one batch, whole or not at all, and its answers leave when the high watermark has
// reached the log's end as of the decision. So a client never hears of something that a failover could take back.
//
// Every new leader epoch drops the machine, its timers and its unsent answers, and builds a new one from the log, also when
// the leader stays the same. A machine therefore needs one copy of its state, as of the log's end, and never undoes anything.
//
// What the package does not do: it knows nothing of what the records mean.
package coordinator

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/replica"
)

// Machine is the state that the records of one partition add up to.
type Machine interface {
	// Replay applies a batch that the log holds. Batches come whole and in order, control batches too. An error says what
	// could not be applied; the rest of the batch was.
	Replay(batch []byte) error
	// Loaded is called once, when the whole log was replayed. From then on the machine decides, and may set timers.
	Loaded()
	// MaxDecisionBytes bounds what one decision appends, apart from what its request brings along.
	MaxDecisionBytes() int
	// Resigned is called at most once, and last: another leader epoch begins, or the broker stops. Requests that wait for a later decision
	// are answered with the error.
	Resigned(err error)
}

// Options say which partitions have machines, and how to make one.
type Options[M Machine] struct {
	Topic         string                             // the internal topic
	CommitTimeout time.Duration                      // how long an answer waits for its records to be committed
	MaxBatchBytes int                                // the largest batch that the log and its followers accept
	New           func(host *Shard[M]) M             // makes the machine of a new leader epoch
	Log           func(partition int32, text string) // tells the operator what went wrong with a partition
}

// Coordinator holds the machines of one internal topic on one broker.
type Coordinator[M Machine] struct {
	env     env.Env
	options Options[M]
	shards  ordered.Map[int32, *Shard[M]]
}

// New returns a coordinator that leads no partition yet.
func New[M Machine](e env.Env, o Options[M]) *Coordinator[M] {
	return &Coordinator[M]{env: e, options: o}
}

// LeaderChanged is told that a replica on this broker has another leader or another leader epoch, or was dropped.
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

// Find returns the machine's shard of a partition. Errors: NOT_COORDINATOR when this broker does not lead it;
// COORDINATOR_LOAD_IN_PROGRESS while its log is replayed.
func (c *Coordinator[M]) Find(partition int32) (*Shard[M], error) {
	s := c.shards.At(partition)
	switch {
	case s == nil:
		return nil, protocol.ErrNotCoordinator
	case !s.loaded:
		return nil, protocol.ErrCoordinatorLoadInProgress
	}
	return s, nil
}

// All walks the shards that are loaded, by partition. Loading says whether there were others.
func (c *Coordinator[M]) All(yield func(*Shard[M]) bool) {
	for _, s := range c.shards.All {
		if s.loaded && !yield(s) {
			return
		}
	}
}

// IsLoading says whether the log of a partition that this broker leads is still being replayed.
func (c *Coordinator[M]) IsLoading() bool {
	for _, s := range c.shards.All {
		if !s.loaded {
			return true
		}
	}
	return false
}

// Stop ends all machines: the broker is stopping, or its log directory failed.
func (c *Coordinator[M]) Stop() {
	for _, s := range c.shards.All {
		s.resign(protocol.ErrNotCoordinator)
	}
	c.shards = ordered.Map[int32, *Shard[M]]{}
}
