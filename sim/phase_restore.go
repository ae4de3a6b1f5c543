package sim

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/restore"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/check"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
	"barnabas/sim/simstore"
)

// In every run with tiered storage, the operator rehearses `barnabas restore`. It copies the store
// after a random PUT or DELETE, which is what a cluster that is lost at that moment leaves behind.
// After the run it restores the copy in a simulation of its own, so the run itself is unaffected.
// The restored broker must serve every record that a replica had evicted.

// storeCopy is the object store at one moment of a run.
type storeCopy struct {
	at       task.Instant
	names    []string
	contents [][]byte
	required []check.RemoteRange
	// mayHaveDiverged is set if committed records may have been lost, and their offsets reused.
	mayHaveDiverged bool
}

// sampleStore must be called after each change of the store. Each change is equally likely to be the
// one after which the copy is taken.
func (s *simulation) sampleStore() {
	if s.storeChanges++; s.IsScenario || !s.kernel.Random.OneIn(s.storeChanges, rng.StreamRehearsal, s.storeChanges) {
		return
	}
	c := &storeCopy{at: s.kernel.Now(), names: s.machines.World.Store.Names(""), mayHaveDiverged: s.mayHaveLostData()}
	for _, name := range c.names {
		content, _ := s.machines.World.Store.Read(name)
		c.contents = append(c.contents, content)
	}
	if s.storeCopy = c; !c.mayHaveDiverged {
		c.required = s.checks.Tiering.RemoteRanges()
	}
}

// rehearseRestore restores the copy of the store, unless the run has failed already.
func (s *simulation) rehearseRestore() {
	o := s.options
	if s.storeCopy == nil || len(s.result.Violations) > 0 || s.shouldStop() || o.BlackBox || o.Weakness != "" {
		return
	}
	rehearsal := scenario.Scenario{
		Name: "restore-rehearsal",
		Doc:  fmt.Sprintf("barnabas restore from a copy of the object store at %v", time.Duration(s.storeCopy.at)),
		Setup: func(*scenario.Draws) scenario.Setup {
			return scenario.Setup{Brokers: 1, NoRandomization: true, AllowedViolations: []string{"LedInOldEpoch"}}.With(
				"remote.log.storage.system.enable", "true", machine.StoreURLConfig, "file:///copy",
				"remote.log.manager.task.interval.ms", "200", "remote.log.delete.delay.ms", "200")
		},
		Play: func(r *scenario.Run) {
			(&restoreRehearsal{r, r.Cluster.(*scenarioCluster), s.storeCopy}).play(s.checks.Tiering)
		},
	}
	result := runChosenScenario(rehearsal, plan.Scenario{Seed: s.kernel.Random.Below(1<<32, rng.StreamRehearsal, 0)}, s.Plan.Variant, o)
	if s.result.Violations, s.result.Page = result.Violations, result.Page; len(s.storeCopy.required) > 0 {
		s.probe("procedure-restore")
	}
	for _, invariant := range result.Ignored {
		s.result.addIgnored(invariant)
	}
}

// restoreRehearsal is the scenario in which a storeCopy is restored.
type restoreRehearsal struct {
	run     *scenario.Run
	cluster *scenarioCluster
	*storeCopy
}

// play restores twice, because the restored broker changes the store too.
func (r *restoreRehearsal) play(origin *check.Tiering) {
	const broker = 1
	r.cluster.sim.batches.End() // the batches were written in another simulation
	r.run.Kill(broker)
	for i, name := range r.names {
		r.cluster.Store().Write(name, r.contents[i])
		r.cluster.sim.checks.Tiering.Adopt(origin, name, r.contents[i])
	}
	for range 2 {
		restored := r.restore()
		if restored == nil {
			r.checkRestored(new(restore.Plan))
			return
		}
		for _, problem := range restored.Problems { // checkRestored still requires every evicted record
			r.cluster.sim.checks.Tiering.AcceptReportedGap(problem.Err.Error())
		}
		r.run.Step("the machine loses power after the restore, and perhaps during the first start")
		if r.run.Crash(broker, true); r.run.OneIn(2) {
			r.run.BeginStart(broker)
			r.run.Sleep(time.Duration(r.run.Between(1, 5000)) * time.Microsecond)
			r.run.Kill(broker)
		}
		r.run.Start(broker)
		r.run.Calm()
		r.checkRestored(restored)
		r.run.Sleep(time.Duration(r.run.Below(3000)) * time.Millisecond)
		r.run.Kill(broker)
		r.run.Sleep(time.Second) // for its requests to the store
	}
}

// restore runs the tool on an unreliable store and, if it fails there, again with the flags that it
// advises. It returns nil if the store has no records, or histories that no flag separates.
func (r *restoreRehearsal) restore() *restore.Plan {
	store := r.cluster.Store()
	writes := store.Requests[simstore.OpPut] + store.Requests[simstore.OpDelete]
	for _, effect := range []simstore.Effect{simstore.Down, simstore.ShortRead, simstore.FlipBit, simstore.WrongRange, simstore.ShortPage} {
		store.Inject(simstore.Rule{Effect: effect, OneIn: 40})
	}
	r.run.Step("restore from an unreliable store")
	restored, err := r.runTool(func(restore.Problem) bool { return false })
	if store.EndFaults(); err != nil {
		r.run.Step("restore with --partial and --one-history, after the error: %v", err)
		restored, err = r.runTool(func(p restore.Problem) bool {
			isRecreated := strings.HasPrefix(p.Err.Error(), "two topics are named")
			return p.Workaround != "" && (!p.IsConflict || isRecreated || r.mayHaveDiverged)
		})
	}
	if err != nil && !r.mayHaveDiverged {
		r.run.Wrong("barnabas restore has failed: %v", err)
	}
	scenario.Same(r.run, "PUT and DELETE requests of barnabas restore", store.Requests[simstore.OpPut]+store.Requests[simstore.OpDelete]-writes, 0)
	return restored
}

// runTool does what `barnabas restore --no-retention` does. It fails on a problem that is not accepted.
func (r *restoreRehearsal) runTool(isAccepted func(restore.Problem) bool) (restored *restore.Plan, err error) {
	tool := func(t *task.Task, e env.Env, o core.Options) (*restore.Plan, error) {
		clusters, err := restore.Options{}.Clusters(t, e)
		if err != nil || len(clusters) == 0 {
			return nil, err
		}
		p, err := restore.Read(t, e, clusters[0])
		if err != nil {
			return nil, err
		}
		for _, problem := range p.Problems {
			if !isAccepted(problem) {
				return nil, problem.Err
			}
		}
		for _, topic := range p.Topics {
			topic.Configs.Set("retention.ms", "-1")
			topic.Configs.Set("retention.bytes", "-1")
		}
		return p, p.Write(t, e, core.StorageOptions(o), o.Settings)
	}
	pending := "barnabas restore has not ended"
	r.cluster.Reformat(func(t *task.Task, e env.Env, o core.Options) { restored, err = tool(t, e, o) }, func() { pending = "" })
	r.run.Within(time.Hour, func() string { return pending })
	return restored, err
}

// checkRestored reads the required records and, unless the tool has reported a problem, all others.
func (r *restoreRehearsal) checkRestored(restored *restore.Plan) {
	partitions, stored := make(map[view.LogKey]*restore.Partition), r.storedBatches()
	for _, topic := range restored.Topics {
		for _, p := range topic.Partitions {
			key := view.LogKey{Topic: topic.ID, Partition: p.Index}
			if partitions[key] = p; len(restored.Problems) == 0 {
				r.read(key, int64(p.Start), int64(p.End), stored)
			}
		}
	}
	for _, want := range r.required {
		p := partitions[want.Key]
		if p == nil {
			p = new(restore.Partition)
		}
		if !r.cluster.sim.checks.Tiering.CheckRestored(want, int64(p.Start), int64(p.End)) {
			return
		}
		if len(restored.Problems) > 0 {
			r.read(want.Key, want.Start, want.End, stored)
		}
	}
}

// storedBatches returns the hashes of all batches in the store. They were compared with the ledger
// when they were uploaded.
func (r *restoreRehearsal) storedBatches() map[uint64]bool {
	hashes, store := make(map[uint64]bool), r.cluster.Store()
	for _, name := range store.Names("") {
		content, _ := store.Read(name)
		for batch, rest := cutBatch(content); batch != nil; batch, rest = cutBatch(rest) {
			hashes[kernel.HashBytes(batch)] = true
		}
	}
	return hashes
}

// read requires the offsets [from, to) from the restored broker, as a read_committed consumer.
func (r *restoreRehearsal) read(key view.LogKey, from, to int64, stored map[uint64]bool) {
	topic := r.run.Image().Topic(key.Topic).Name
	for from < to {
		r.run.Within(scenario.RecoveryTimeout, func() string {
			request, was := r.run.FetchRequest(topic, key.Partition, from), from
			request.IsolationLevel, request.MinBytes, request.MaxWaitMs = 1, 1, 500
			response := scenario.Call[*protocol.FetchResponse](r.run.To(1), request, scenario.Latest)
			r.run.Expect(response)
			records := response.Responses[0].Partitions[0].Records.Bytes
			for batch, rest := cutBatch(records); batch != nil && from < to; batch, rest = cutBatch(rest) {
				base := int64(binary.BigEndian.Uint64(batch))
				end := base + int64(binary.BigEndian.Uint32(batch[lastOffsetDeltaPosition:])) + 1
				if base > from || end <= from || !stored[kernel.HashBytes(batch)] {
					r.run.Wrong("restored partition %s-%d: got a batch with offsets [%d, %d), want the stored one with offset %d",
						topic, key.Partition, base, end, from)
				}
				from = end
			}
			if from == was {
				return fmt.Sprintf("restored partition %s-%d returns no records from offset %d", topic, key.Partition, from)
			}
			return ""
		})
	}
}

// The positions in a batch's header.
const (
	batchLengthEnd          = 12
	lastOffsetDeltaPosition = 23
	batchHeaderEnd          = 61
)

// cutBatch returns the first batch and what follows it, or nil if there is no whole batch.
func cutBatch(p []byte) (batch, rest []byte) {
	if len(p) < batchHeaderEnd {
		return nil, nil
	}
	size := batchLengthEnd + int64(binary.BigEndian.Uint32(p[batchLengthEnd-4:]))
	if size < batchHeaderEnd || size > int64(len(p)) {
		return nil, nil
	}
	return slices.Clip(p[:size]), p[size:]
}
