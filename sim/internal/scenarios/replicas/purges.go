package replicas

// In this scenario a replica is away while the others purge a tombstone and a transaction marker that
// it lacks (rule S33).

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

const purgeTopic = "keys"

func purgesSetup(*scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 4, Voters: 1, Apart: true}.With("log.cleaner.backoff.ms", "100", "min.insync.replicas", "1",
		"transaction.state.log.num.partitions", "1", "transaction.state.log.min.isr", "1")
}

type purgeModel struct {
	r        *scenario.Run
	producer scenario.Producer
}

func playPurges(r *scenario.Run) {
	ids := scenario.Shuffled(r, r.Brokers())
	away, other := ids[0], ids[1]
	r.MakeTopicOn(purgeTopic, [][]int32{scenario.Shuffled(r, ids)}, "cleanup.policy", "compact", "delete.retention.ms", "100",
		"min.cleanable.dirty.ratio", "0", "internal.segment.bytes", "1024")
	m := &purgeModel{r, ops.InitTransactions(r, purgeTopic, 10*time.Minute)}
	m.write("kept", []byte("committed"))
	m.write("deleted", []byte("old"))
	m.end(true)
	m.write("kept", []byte("aborted"))

	r.Step("broker %d is down while a transaction aborts and a key is deleted", away)
	r.End(away)
	r.Settle()
	m.end(false)
	m.write("deleted", nil)
	m.end(true)
	m.awaitPurge()

	r.End(other)
	if r.OneIn(2) {
		r.Step("broker %d copies the purged log to an empty disk", other)
		r.Wipe(other)
		r.Configure(other, plan.Setting{Name: "log.cleaner.backoff.ms", Value: neverMillis}) // it purges nothing itself
	}
	r.Start(other)
	r.Within(scenario.RecoveryTimeout, func() string {
		if p := r.Partition(purgeTopic, 0); !p.IsInISR(other) || len(p.Unverified()) > 0 {
			return fmt.Sprintf("broker %d is not in sync", other)
		}
		return r.PendingWork(false)
	})
	r.Stop(ids[2])
	r.Settle()
	r.Step("broker %d returns", away)
	r.Start(away, ids[2])
	r.Calm()
	// The simulator compares the replicas at the end, whichever of them leads.
	r.ElectLeader(purgeTopic, 0, scenario.Pick(r, ids...))
	var values []string
	for _, one := range r.Read(purgeTopic, 0, 0, true) {
		if string(one.Key) != "filler" && one.Value != nil {
			values = append(values, string(one.Value))
		}
	}
	scenario.Same(r, "committed values", values, []string{"committed"})
}

// write writes a record in the current transaction.
func (m *purgeModel) write(key string, value []byte) {
	ops.AddPartition(m.r, purgeTopic, m.producer, purgeTopic, 0)
	b := &scenario.Batch{
		Records: []scenario.Record{{Time: m.r.Wall(), Key: []byte(key), Value: value}}, Producer: &m.producer, Transactional: true,
	}
	request := m.r.ProduceRequest(purgeTopic, 0, b.Bytes())
	request.TransactionalId = protocol.String(purgeTopic)
	leader := func() *scenario.Conn { return m.r.To(m.r.Leader(purgeTopic, 0)) }
	m.r.Expect(scenario.CallWithRetry[*protocol.ProduceResponse](leader, request, 9, protocol.ErrConcurrentTransactions))
	m.producer.Sequence++
}

func (m *purgeModel) end(commits bool) {
	m.r.Expect(ops.EndTransaction(m.r, purgeTopic, m.producer, commits, 3))
}

// awaitPurge writes until the leader has purged the tombstone and the abort marker, which the absent
// replica must not prevent.
func (m *purgeModel) awaitPurge() {
	awaitsPurge := func(b scenario.Batch) bool {
		return len(b.Records) > 0 && (b.Control && !b.Commits() || string(b.Records[0].Key) == "deleted")
	}
	m.r.Within(scenario.RecoveryTimeout, func() string {
		for range 4 {
			m.write("filler", make([]byte, 600))
			m.end(true)
			m.r.Sleep(300 * time.Millisecond)
		}
		if slices.ContainsFunc(m.r.ReadBatches(purgeTopic, 0, 0, false), awaitsPurge) {
			return "the tombstone or the abort marker is not purged"
		}
		return ""
	})
}
