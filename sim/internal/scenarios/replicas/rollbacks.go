package replicas

import (
	"fmt"
	"time"

	"barnabas/core"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
	"barnabas/sim/simdisk"
)

const rollbackTopic = "orders"

// rollbackSetup allows for the leader epochs that the only broker uses again.
func rollbackSetup(*scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 1, AllowedViolations: []string{"LedInOldEpoch"}}
}

// playRollbacks takes the only disk back to one backup, or empties it, and runs no recovery command. All
// producers keep running, and each batch that is acknowledged to them must be stored (rule S57).
func playRollbacks(r *scenario.Run) {
	const broker, year = 1, 365 * 24 * time.Hour
	r.MakeTopic(rollbackTopic, 1, "message.timestamp.type", "LogAppendTime")
	switch r.Below(3) {
	case 0:
		r.Step("the clock is behind the origin of producer IDs")
	case 1:
		r.SetClocksAhead(3 * year)
	case 2:
		r.Step("the clock is far ahead for one block of IDs")
		r.SetClocksAhead(9 * year)
		ops.NewProducer(r, "")
		r.SetClocksAhead(-6 * year)
	}
	r.Stop(broker)
	backup := r.Disk(broker).Snapshot()
	r.Start(broker)

	var producers []*scenario.Producer
	for round := range 3 {
		r.Calm()
		if r.Image().Topics.At(rollbackTopic) == nil {
			r.MakeTopic(rollbackTopic, 1, "message.timestamp.type", "LogAppendTime")
		}
		for range r.Between(1, 3) {
			producers = append(producers, newUniqueProducer(r, producers))
		}
		var written []string
		for i, p := range scenario.Shuffled(r, producers) {
			written = append(written, fmt.Sprint(round, "-", i))
			r.Write(rollbackTopic, 0, batchOf(r, *p, written[i]))
			p.Sequence++
		}
		expectOtherRecordsRejected(r, *scenario.Pick(r, producers...))
		scenario.Same(r, "values", readValues(r, 0), written)
		if round < 2 {
			r.End(broker)
			r.Sleep(time.Second)
			rollBack(r, broker, backup, round == 1 && r.OneIn(2))
			r.Start(broker)
		}
	}
}

func newUniqueProducer(r *scenario.Run, others []*scenario.Producer) *scenario.Producer {
	p := ops.NewProducer(r, "")
	for _, other := range others {
		if other.ID == p.ID {
			r.Violate("ProducerIDReused", fmt.Sprintf("producer ID %d was issued before and after a rollback", p.ID))
		}
	}
	return &p
}

func batchOf(r *scenario.Run, p scenario.Producer, value string) *scenario.Batch {
	b := r.Values(value)
	b.Producer = &p
	return b
}

// expectOtherRecordsRejected acts as a second holder of the producer's ID, which a machine has issued
// again because it was rolled back with its memory.
func expectOtherRecordsRejected(r *scenario.Run, p scenario.Producer) {
	p.Sequence--
	request := r.ProduceRequest(rollbackTopic, 0, batchOf(r, p, "other").Bytes())
	response := scenario.Call[*protocol.ProduceResponse](r.To(r.Leader(rollbackTopic, 0)), request, scenario.Latest)
	r.Expect(response, protocol.ErrOutOfOrderSequenceNumber)
}

func readValues(r *scenario.Run, from int64) (values []string) {
	for _, record := range r.Read(rollbackTopic, 0, from, false) {
		values = append(values, string(record.Value))
	}
	return values
}

func rollBack(r *scenario.Run, broker int32, backup simdisk.Snapshot, isEmpty bool) {
	if !isEmpty {
		r.Step("roll the disk back")
		r.Cluster.(scenario.Copies).Restore(broker, backup)
		return
	}
	r.Step("empty the disk")
	pending := "the disk is not empty yet"
	r.Cluster.(scenario.Tools).Reformat(func(*task.Task, env.Env, core.Options) {}, func() { pending = "" })
	r.Within(scenario.RecoveryTimeout, func() string { return pending })
}
