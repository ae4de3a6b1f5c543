package sim

import (
	"flag"
	"fmt"
	"runtime/metrics"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/fuzz/sample"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
	"barnabas/sim/simdisk"
)

var (
	largeBrokers  = flag.String("large.brokers", "6,15", "the cluster sizes of TestLargeCluster")
	largeReplicas = flag.Int("large.replicas", 60, "the replicas per broker")
	largeRestarts = flag.Int("large.restarts", 1<<30, "end the rolling restart after this many brokers")
	largeSampled  = flag.Bool("large.sampled", false, "sample the checks that scan a broker's state, and omit the replication model")
)

// largeTolerance is the factor by which a cost per unit of work may grow with the cluster.
const largeTolerance = 1.25

// TestLargeCluster takes clusters of several sizes through a rolling restart and the loss of a
// rack, and checks that no cost grows faster than the work. It logs a Markdown table.
func TestLargeCluster(t *testing.T) {
	sample.Skip(t)
	var runs []*largeRun
	for size := range strings.SplitSeq(*largeBrokers, ",") {
		brokers, err := strconv.Atoi(size)
		if err != nil || brokers < largeRacks || brokers > maxNodes {
			t.Fatalf("-large.brokers: got %q, want %d to %d", size, largeRacks, maxNodes)
		}
		l := &largeRun{t: t, began: time.Now(), brokers: brokers}
		for _, v := range l.run().Violations {
			t.Errorf("%d brokers: %s: %.2000s", brokers, v.Invariant, v.Detail)
		}
		if t.Failed() {
			return
		}
		l.logProgress("passed")
		runs = append(runs, l)
	}
	table := "\n| brokers | " + strings.ReplaceAll(*largeBrokers, ",", " | ") + " | ratio |\n|---|" + strings.Repeat("--:|", len(runs)+1)
	for i, first := range runs[0].rows {
		table += "\n| " + first.name + " |"
		for _, l := range runs {
			table += " " + strings.TrimSuffix(fmt.Sprintf("%.2f", l.rows[i].value), ".00") + " |"
		}
		last := runs[len(runs)-1].rows[i]
		if first.value > 0 {
			table += fmt.Sprintf(" %.1f", last.value/first.value)
		}
		table += " |"
		if first.isBounded && last.value > largeTolerance*first.value {
			t.Errorf("%s: got %.2f in the largest cluster, want at most %v times %.2f", last.name, last.value, largeTolerance, first.value)
		}
	}
	t.Log(table)
}

// largeRun is one cluster. Each rack has a dedicated controller, so that the controller's events
// can be told from a broker's.
type largeRun struct {
	*scenario.Run
	t       *testing.T
	began   time.Time // only for progress lines
	sim     *simulation
	brokers int
	rows    []largeRow
	visits  uint64 // of partitions, by all controller processes
	written []string
	rounds  int // batches in each partition of the written topics
}

type largeRow struct {
	name      string
	value     float64
	isBounded bool // by largeTolerance
}

const largeRacks = 3

func rackOf(node int32) int32 { return node % largeRacks }

func (l *largeRun) run() Result {
	p := &plan.Plan{Seed: 1, Virtual: scenarioTimeout, Voters: largeRacks, Apart: true, Topics: []string{"unused"}}
	setup := scenario.Setup{NodeSettings: make(map[int32][]plan.Setting)}
	for id := range int32(largeRacks + l.brokers) {
		p.Disks = append(p.Disks, simdisk.Plain(simdisk.Ordered))
		setup.NodeSettings[id+1] = []plan.Setting{{Name: "broker.rack", Value: fmt.Sprint("rack-", rackOf(id+1))}}
	}
	// All nodes share one machine's memory. The other configs have their defaults.
	p.Settings = setup.With("journal.segment.bytes", "1048576", "journal.checkpoint.bytes", "2097152", "journal.commit.max.bytes", "262144",
		"arena.chunk.bytes", "262144", "arena.max.bytes", "4194304", "message.max.bytes", "65536").Settings
	l.sim = newSimulation(p, Options{skipsReplicationModel: *largeSampled})
	return l.sim.playScenario(scenario.Scenario{Name: "large-cluster", Play: l.play}, setup, scenario.NewDraws(l.sim.kernel.Random))
}

// largeCheckInterval is how often -large.sampled checks each broker's replicas.
const largeCheckInterval = 250 * time.Millisecond

// watchSteps counts the controllers' visits. With -large.sampled it also replaces the checks after
// each step, which scan all replicas of a broker, and the audits, which scan all partitions.
func (l *largeRun) watchSteps() {
	s, checkAll := l.sim, l.sim.kernel.AfterStep
	counted, checkedAt := make([]uint64, len(s.machines.Brokers)+1), make([]time.Duration, len(s.machines.Brokers)+1)
	checkedStart := make([]uint64, len(s.machines.Brokers)+1) // the process whose recovery was checked
	s.kernel.AfterStep = func(n *kernel.Node) {
		b := s.machines.BrokerOfNode(n.ID)
		if b == nil || b.Process == nil {
			return
		}
		visits := b.Process.ControllerVisits() // 0 in a new process
		l.visits, counted[b.ID] = l.visits+visits-min(visits, counted[b.ID]), visits
		switch {
		case !*largeSampled:
			checkAll(n)
		case !b.HasReplicas():
		case checkedStart[b.ID] != b.Starts || s.elapsed() >= checkedAt[b.ID]+largeCheckInterval:
			checkedAt[b.ID], checkedStart[b.ID] = s.elapsed(), b.Starts
			s.checkAfterStep(b)
		default:
			s.checks.Quorum.Check(b.Broker)
		}
	}
}

// largeDeduplicateInterval is the number of restarts between two calls of deduplicateDisks.
const largeDeduplicateInterval = 10

// deduplicateDisks keeps one copy of the metadata log in memory, instead of one per node.
func (l *largeRun) deduplicateDisks() {
	var disks []*simdisk.Machine
	for _, b := range l.sim.machines.Brokers {
		disks = append(disks, b.Disk)
	}
	simdisk.Deduplicate(disks...)
}

// largeCosts are totals since the start of the run.
type largeCosts struct {
	seconds, records, batches, bytes, visits, events, sent float64
}

func (l *largeRun) costs() largeCosts {
	s := l.sim
	c := largeCosts{
		seconds: s.elapsed().Seconds(), records: float64(l.Image().End), batches: float64(s.checks.Quorum.Batches()),
		bytes:  float64(l.Process(l.Controller()).Directory().Find(protocol.MetadataTopicID(), 0).Bytes()),
		visits: float64(l.visits), sent: float64(s.machines.Network.Sent),
	}
	for _, b := range s.machines.Brokers[:largeRacks] {
		c.events += float64(b.Node.Delivered)
	}
	return c
}

// measure runs a phase, which returns its work: the number of replicas that it has affected.
func (l *largeRun) measure(name string, phase func() (replicas int)) {
	l.Step("%s", name)
	before, at := l.costs(), len(l.rows)
	replicas := float64(phase())
	after := l.costs()
	l.deduplicateDisks()
	seconds, batches, bytes, events := after.seconds-before.seconds, after.batches-before.batches, after.bytes-before.bytes, after.events-before.events
	l.rows = slices.Insert(l.rows, at, []largeRow{
		{"replicas affected", replicas, false},
		{"virtual s", seconds, false},
		{"metadata kB", bytes / 1000, false},
		{"metadata batches", batches, false},
		{"controller events", events, false},
		{"network MB", (after.sent - before.sent) / 1e6, false},
		{"metadata records per replica", (after.records - before.records) / replicas, true},
		{"metadata bytes per replica", bytes / replicas, true},
		{"partitions that the controller visits per replica", (after.visits - before.visits) / replicas, true},
		// Every node fetches every batch, and sends heartbeats and empty fetches while time passes.
		{"controller events per node, and per batch or s", events / float64(len(l.Nodes())) / (batches + seconds), true},
	}...)
	for i := at; i < len(l.rows); i++ {
		l.rows[i].name = name + ": " + l.rows[i].name
		l.logProgress("%s: %.2f", l.rows[i].name, l.rows[i].value)
	}
}

// logProgress logs a line that -v prints at once, so that an interrupted run leaves its results.
func (l *largeRun) logProgress(format string, arguments ...any) {
	l.t.Helper()
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	l.t.Logf("%d brokers, %.0f s, live heap %d MB: %s",
		l.brokers, time.Since(l.began).Seconds(), live[0].Value.Uint64()/1e6, fmt.Sprintf(format, arguments...))
}

func (l *largeRun) reportTime(name string, d time.Duration, isBounded bool) {
	l.rows = append(l.rows, largeRow{name + ", virtual ms", float64(d) / float64(time.Millisecond), isBounded})
}
