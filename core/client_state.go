package core

import (
	"time"

	"barnabas/core/event"
	"barnabas/core/internal/clientstate"
	"barnabas/core/task"
)

const (
	// producerEntryBytes estimates the memory of one producer in one partition.
	producerEntryBytes = 64
	// clientStateLogInterval is the minimum time between log lines about rejected client state.
	clientStateLogInterval = time.Minute
)

// newClientStateBudget returns the budget of rule A11. It logs its rejections, because most
// responses have no field for a message.
func (b *Broker) newClientStateBudget() *clientstate.Budget {
	var nextLog task.Instant
	budget := clientstate.New(clientstate.Options{
		Limit: func() int64 { return b.config.Long(clientstate.Config) },
		OnReject: func(err error) {
			if now := b.env.Loop.Now(); now >= nextLog {
				nextLog = now.Add(clientStateLogInterval)
				event.APIClientStateLimit.Logf(b.env.Log, "rejecting new client state: %v", err)
			}
		},
		Now: b.env.Loop.Now,
		ISR: func(topic string, partition int32) []int32 {
			if t := b.image.Topics.At(topic); t != nil && t.Partitions.At(partition) != nil {
				return t.Partitions.At(partition).ISR
			}
			return nil
		},
	})
	budget.Register(clientstate.Producers, func() int64 { return int64(b.directory.ProducerEntries()) * producerEntryBytes })
	return budget
}
