package sim

import (
	"bytes"
	"flag"
	"fmt"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/fuzz/sample"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

var (
	matrixSeed = flag.Uint64("matrix.seed", 0, "varies the clusters and the flipped bits of TestCorruptionMatrix")
	matrixAll  = flag.Bool("matrix.all", false, "run all patterns of TestCorruptionMatrix instead of a sample")
)

const (
	matrixReplicas = 3
	matrixBatches  = 4
	matrixPatterns = 1 << (matrixReplicas * matrixBatches)
	matrixClusters = 127 // odd, so that each cluster gets all kinds of patterns
	matrixSample   = 2   // the clusters that run without -matrix.all
	matrixTopic    = "matrix"
)

// Each of three replicas has any subset of four batches corrupt. A batch with an intact copy must
// become readable and intact on all replicas. A fetch of any other batch must fail.
func TestCorruptionMatrix(t *testing.T) {
	var checked, whole int
	clusters := sample.Size(t, 1, matrixSample)
	if *matrixAll {
		clusters = matrixClusters
	}
	for cluster := range clusters {
		t.Run(fmt.Sprint(cluster), func(t *testing.T) {
			m := &corruptionMatrix{}
			for pattern := cluster; pattern < matrixPatterns; pattern += matrixClusters {
				m.partitions = append(m.partitions, &matrixPartition{index: int32(len(m.partitions)), pattern: pattern})
			}
			m.run(t, *matrixSeed*matrixClusters+uint64(cluster))
			checked, whole = checked+len(m.partitions), whole+m.fullyRead
		})
	}
	t.Logf("%d patterns, %d of them with all records readable", checked, whole)
	if want := 7 * 7 * 7 * 7; checked == matrixPatterns && whole != want {
		t.Errorf("patterns with all records readable: got %d, want %d", whole, want)
	}
}

// corruptionMatrix is one cluster of the test, with a partition for each of its patterns.
type corruptionMatrix struct {
	sim        *simulation
	partitions []*matrixPartition
	fullyRead  int
}

type matrixPartition struct {
	index   int32
	pattern int      // a bit for each batch of each replica
	batches [][]byte // as stored, by offset
}

func (p *matrixPartition) String() string {
	return fmt.Sprintf("%s-%d with pattern %012b", matrixTopic, p.index, p.pattern)
}

func (p *matrixPartition) file() string {
	return fmt.Sprintf("%s/%s-%d/%020d.log", view.DataDir, matrixTopic, p.index, 0)
}

func (p *matrixPartition) isCorrupt(broker int32, offset int) bool {
	return p.pattern>>(offset*matrixReplicas+int(broker)-1)&1 == 1
}

func (p *matrixPartition) hasCopy(offset int) bool {
	return !p.isCorrupt(1, offset) || !p.isCorrupt(2, offset) || !p.isCorrupt(3, offset)
}

func (m *corruptionMatrix) run(t *testing.T, seed uint64) {
	chosen := scenario.Scenario{Name: "corruption-matrix", Play: m.play, Setup: func(*scenario.Draws) scenario.Setup {
		// AckedOnDisk requires each batch on each ISR member, so the injected corruption violates it.
		setup := scenario.Setup{Brokers: matrixReplicas, NoRandomization: true, AllowedViolations: []string{"AckedOnDisk"}}
		return setup.With("min.insync.replicas", "2", "scrub.bytes.per.second", "10485760")
	}}
	draws := scenario.NewDraws(rng.ForSeed(seed))
	setup, p, problem := setUpScenario(chosen, plan.Scenario{Seed: seed}, draws)
	if problem != "" {
		t.Fatal(problem)
	}
	m.sim = newSimulation(p, Options{})
	for _, v := range m.sim.playScenario(chosen, setup, draws).Violations {
		t.Errorf("%s: %s", v.Invariant, v.Detail)
	}
}

func (m *corruptionMatrix) play(r *scenario.Run) {
	var replicas [][]int32
	for range m.partitions {
		replicas = append(replicas, []int32{1, 2, 3})
	}
	r.MakeTopicOn(matrixTopic, replicas, "segment.bytes", "1048576")
	r.Calm()
	m.produce(r)
	for _, id := range scenario.Shuffled(r, r.Nodes()) {
		r.Stop(id)
		m.sim.machines.Broker(id).WasCorrupted = true
	}
	for _, p := range m.partitions {
		p.corrupt(r)
	}
	r.Start(r.Nodes()...)
	for deadline := r.Now().Add(5 * time.Minute); ; r.Sleep(time.Second) {
		pending := m.pendingRepair(r)
		if pending == "" {
			break
		}
		if r.Now() > deadline {
			r.Missing("%s", pending)
		}
	}
	r.Calm()
	for _, p := range m.partitions {
		if p.read(r) {
			m.fullyRead++
		}
	}
	scenario.Same(r, "pending repair after reading", m.pendingRepair(r), "")
	m.sim.checks.Copies.CheckAll()
}

// produce writes the four batches of each partition, and a fifth that keeps them out of the log's
// last block, of which checkpoints have a copy. The ledger learns of those that will keep a copy.
func (m *corruptionMatrix) produce(r *scenario.Run) {
	l := m.sim.ledger
	for _, p := range m.partitions {
		l.AddProducer(ledger.ProducerClass{Partition: ledger.Partition{Topic: matrixTopic, Index: p.index}, DurableAcks: true})
	}
	for offset := range matrixBatches + 1 {
		request := r.ProduceRequest(matrixTopic, 0, nil)
		rows, values := make([]protocol.PartitionProduceData, len(m.partitions)), make([]ledger.Value, len(m.partitions))
		for i, p := range m.partitions {
			payload := bytes.Repeat([]byte{'x'}, env.BlockBytes)
			if offset < matrixBatches {
				payload = payload[:scenario.Pick(r, ledger.ValueBytes, 200, 3000)]
			}
			values[i] = l.Issue(uint32(i), r.Wall())
			values[i].Encode(payload)
			rows[i].Index, rows[i].Records.Bytes = p.index, r.Values(string(payload)).Bytes()
		}
		request.TopicData[0].PartitionData = rows
		r.Expect(scenario.Call[*protocol.ProduceResponse](r.To(1), request, r.Version(request, 9, scenario.Latest)))
		for i, p := range m.partitions {
			if p.hasCopy(offset) {
				l.Ack(values[i:i+1], int64(offset))
			}
		}
	}
}

// corrupt flips a bit anywhere in each batch of the pattern, including its header.
func (p *matrixPartition) corrupt(r *scenario.Run) {
	content, _ := r.Disk(1).Bytes(p.file())
	for b := range ledger.IntactBatches(content) {
		p.batches = append(p.batches, content[b.Position:][:b.Size])
		for _, id := range r.Nodes() {
			if p.isCorrupt(id, int(b.Base)) && !r.Disk(id).Flip(p.file(), int64(b.Position+r.Below(b.Size))) {
				r.Wrong("%v: broker %d has not synced offset %d", p, id, b.Base)
			}
		}
	}
	scenario.Same(r, "stored batches", len(p.batches), matrixBatches+1)
}

// pendingRepair describes a batch that a replica lacks although it has a copy, or returns "". It
// reports a violation if that replica's own copy was intact.
func (m *corruptionMatrix) pendingRepair(r *scenario.Run) (pending string) {
	for _, p := range m.partitions {
		for _, b := range m.sim.machines.Brokers {
			content, _ := b.PeekDisk().Read(p.file()[len(view.DataDir)+1:])
			for offset, batch := range p.batches {
				switch {
				case bytes.HasPrefix(content, batch):
				case !p.isCorrupt(b.ID, offset):
					r.Wrong("%v: broker %d has destroyed its intact copy of offset %d", p, b.ID, offset)
				case p.hasCopy(offset) && pending == "":
					pending = fmt.Sprintf("%v: broker %d has not repaired offset %d", p, b.ID, offset)
				}
				content = content[min(len(batch), len(content)):]
			}
		}
	}
	return pending
}

// read fetches from each offset, and reports whether all were served.
func (p *matrixPartition) read(r *scenario.Run) (isWhole bool) {
	isWhole = true
	for offset := range p.batches {
		r.Within(scenario.RecoveryTimeout, func() string {
			request := r.FetchRequest(matrixTopic, p.index, int64(offset))
			request.MinBytes, request.MaxWaitMs = 1, 100
			response := scenario.Call[*protocol.FetchResponse](r.To(r.Leader(matrixTopic, p.index)), request, 12)
			got, code := response.Responses[0].Partitions[0].Records.Bytes, scenario.Code(response)
			switch {
			case !bytes.HasPrefix(bytes.Join(p.batches[offset:], nil), got):
				r.Wrong("%v: a fetch from offset %d returned other bytes than were stored", p, offset)
			case !p.hasCopy(offset) && code == protocol.ErrKafkaStorageError:
				isWhole = false
			case len(got) < len(p.batches[offset]):
				return fmt.Sprintf("%v: a fetch from offset %d returns no batch, with error %v", p, offset, code)
			}
			return ""
		})
	}
	return isWhole
}
