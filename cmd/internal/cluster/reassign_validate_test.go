package cluster

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	_ "barnabas/fuzz/seeded"
)

const mib = 1 << 20

func discardLog(string, ...any) {}

// modelCluster is the truth about a cluster, of which a snapshot has only what the brokers report.
type modelCluster struct {
	brokers        []modelBroker // by ID
	partitions     []modelPartition
	minISR         int
	isMinISRHidden bool
}

type modelBroker struct {
	rack                    string
	state                   string // live, cordoned, unreachable (from the command), offline or unregistered
	total, free, journalMax int64
}

func (b modelBroker) isUp() bool { return b.state != "offline" && b.state != "unregistered" }

type modelPartition struct {
	replicas, isr []int32
	running       []int32 // the target of a running reassignment, which has copied nothing yet
	bytes         int64
}

func drawBrokerIDs(t *rapid.T, brokers int) []int32 {
	return rapid.SliceOfNDistinct(rapid.Int32Range(0, int32(brokers-1)), 1, 3, rapid.ID).Draw(t, "brokers")
}

func drawCluster(t *rapid.T) (m modelCluster) {
	racks := rapid.SampledFrom([][]string{{"a", "b", "c"}, {"a", "b"}, {""}, {"a", "b", ""}}).Draw(t, "racks")
	states := append(slices.Repeat([]string{"live"}, 10), "offline", "offline", "cordoned", "unreachable", "unregistered")
	for id := range rapid.IntRange(3, 7).Draw(t, "brokers") {
		b := modelBroker{rack: racks[id%len(racks)], state: "live"}
		if id > 0 { // broker 0 responds to the command
			b.state = rapid.SampledFrom(states).Draw(t, "state")
		}
		b.total = rapid.SampledFrom([]int64{20_000, 4000, 1000}).Draw(t, "total") * mib
		b.free = b.total / 100 * rapid.SampledFrom([]int64{60, 30, 10, 1}).Draw(t, "free")
		b.journalMax = rapid.SampledFrom([]int64{1024, 128}).Draw(t, "journal") * mib
		m.brokers = append(m.brokers, b)
	}
	m.minISR, m.isMinISRHidden = rapid.IntRange(1, 3).Draw(t, "minISR"), rapid.IntRange(0, 9).Draw(t, "hidden") == 9
	for range rapid.IntRange(1, 8).Draw(t, "partitions") {
		p := modelPartition{replicas: drawBrokerIDs(t, len(m.brokers)), bytes: rapid.Int64Range(0, 300).Draw(t, "bytes") * mib}
		for _, id := range p.replicas {
			if m.brokers[id].isUp() && rapid.IntRange(0, 9).Draw(t, "lags") < 9 {
				p.isr = append(p.isr, id)
			}
		}
		if rapid.IntRange(0, 5).Draw(t, "isRunning") == 5 {
			p.running = drawBrokerIDs(t, len(m.brokers))
		}
		m.partitions = append(m.partitions, p)
	}
	return m
}

func (m modelCluster) snapshot() *clusterSnapshot {
	c := &clusterSnapshot{
		brokers: map[int32]*brokerSnapshot{}, topics: map[string][]*partitionSnapshot{},
		sizes: replicaSizes{"t": {}}, minISR: map[string]int{"t": m.minISR},
	}
	if m.isMinISRHidden {
		c.minISR = nil
	}
	for id, b := range m.brokers {
		known := &brokerSnapshot{host: fmt.Sprint(id), isLive: b.isUp(), isCordoned: b.state == "cordoned"}
		if b.state != "unregistered" {
			known.rack, known.isRegistered = b.rack, true
		}
		if b.isUp() && b.state != "unreachable" {
			known.hasSizes, known.totalBytes, known.freeBytes = true, b.total, b.free
			known.journal = &journalConfig{b.journalMax, 16 * mib}
		}
		c.brokers[int32(id)] = known
	}
	for i, x := range m.partitions {
		p := &partitionSnapshot{topicPartition: topicPartition{"t", int32(i)}, replicas: x.replicas, target: x.replicas, isr: x.isr}
		if x.running != nil {
			p.target, p.isRunning = x.running, true
		}
		c.topics["t"], c.sizes["t"][p.index] = append(c.topics["t"], p), map[int32]int64{}
		for _, id := range x.isr {
			if c.brokers[id].hasSizes {
				c.sizes["t"][p.index][id] = x.bytes
			}
		}
	}
	return c
}

// harms carries a plan out on the model, and returns what goes wrong. It shares no code with validate.
func (m modelCluster) harms(plan *reassignmentPlan) map[riskKind]bool {
	countRacks := func(ids []int32) int {
		racks := map[string]bool{}
		for _, id := range ids {
			racks[m.brokers[id].rack] = true
		}
		return len(racks)
	}
	harms, copied, receives := map[riskKind]bool{}, map[int32]int64{}, map[int32]bool{}
	for i, p := range m.partitions {
		after := p.running
		planned := slices.IndexFunc(plan.partitions, func(x plannedReassignment) bool { return int(x.Partition) == i })
		if planned >= 0 {
			after = plan.partitions[planned].NewReplicas
		}
		inSync := 0
		for _, id := range after {
			isNew := !slices.Contains(p.replicas, id)
			if isNew {
				copied[id] += p.bytes
				receives[id] = receives[id] || planned >= 0
			}
			if slices.Contains(p.isr, id) || isNew && m.brokers[id].isUp() {
				inSync++
			}
			isAwaited := isNew || len(after) < len(p.replicas)
			if planned >= 0 && isAwaited && (len(p.isr) == 0 || !m.brokers[id].isUp()) {
				harms[riskStall] = true
			}
		}
		if planned < 0 {
			continue
		}
		// Once every running broker has caught up, the controller drops the old replicas only if the
		// ISR keeps its size or has enough members.
		fullISR, finalISR := 0, 0
		for id, b := range m.brokers {
			if b.isUp() && slices.Contains(slices.Concat(p.replicas, p.running, after), int32(id)) {
				fullISR++
			}
			if b.isUp() && slices.Contains(after, int32(id)) {
				finalISR++
			}
		}
		if finalISR < fullISR && finalISR < min(m.minISR, len(after)) {
			harms[riskStall] = true
		}
		if countRacks(after) < countRacks(p.replicas) && countRacks(after) < len(after) {
			harms[riskRacks] = true
		}
		if inSync < min(m.minISR, len(p.isr)) || len(after) < min(m.minISR, len(p.replicas)) {
			harms[riskMinISR] = true
		}
		if p.running != nil {
			harms[riskReplace] = true
		}
	}
	for id, bytes := range copied {
		if b := m.brokers[id]; receives[id] && bytes+min(bytes, b.journalMax) > b.free*8/10 {
			harms[riskSpace] = true
		}
	}
	return harms
}

// drawPlan returns the plan of either planner or an arbitrary one, or nil if the flags cannot be met.
func drawPlan(t *rapid.T, c *clusterSnapshot) *reassignmentPlan {
	mode := rapid.SampledFrom([]string{"replicas", "bytes", "arbitrary"}).Draw(t, "mode")
	if mode == "arbitrary" {
		p := rapid.SampledFrom(c.partitions()).Draw(t, "partition")
		return &reassignmentPlan{partitions: []plannedReassignment{c.newReassignment(p, drawBrokerIDs(t, len(c.brokers)))}}
	}
	f := &reassignFlags{balance: mode, replicationFactor: rapid.SampledFrom([]int{0, 0, 0, 1, 2, 3}).Draw(t, "factor")}
	switch rapid.IntRange(0, 3).Draw(t, "goal") {
	case 1, 2:
		f.drain = drawBrokerIDs(t, len(c.brokers))[:1]
	case 3:
		f.to = drawBrokerIDs(t, len(c.brokers))
	}
	plan, err := f.plan(c, discardLog)
	if err != nil {
		return nil
	}
	targets := plan.targets()
	for _, p := range c.partitions() {
		after, isAwaited := targets[p.topicPartition]
		if !isAwaited {
			after = p.replicas
		}
		isExcluded := func(id int32) bool { return slices.Contains(f.drain, id) || f.to != nil && !slices.Contains(f.to, id) }
		distinct := len(slices.Compact(slices.Sorted(slices.Values(after))))
		wantCount := len(p.target)
		if f.replicationFactor > 0 {
			wantCount = f.replicationFactor
		}
		if slices.ContainsFunc(after, isExcluded) || len(after) != wantCount || distinct != wantCount || p.isRunning && !isAwaited {
			t.Fatalf("%v ends on %v, awaited %t, with flags %+v", p, after, isAwaited, f)
		}
		for _, id := range without(after, p.target) {
			if b := c.brokers[id]; !b.isLive || b.isCordoned {
				t.Fatalf("%v gets a replica on broker %d: %+v", p, id, b)
			}
		}
	}
	return plan
}

func TestValidateFindsEveryRisk(t *testing.T) {
	outcomes := map[riskKind]int{}
	rapid.Check(t, func(t *rapid.T) {
		for range 20 {
			m := drawCluster(t)
			c := m.snapshot()
			plan := drawPlan(t, c)
			if plan == nil || len(plan.partitions) == 0 {
				continue
			}
			found, harms := map[riskKind]bool{}, m.harms(plan)
			for _, r := range c.validate(plan) {
				found[r.kind] = true
			}
			hasUnknowns := m.isMinISRHidden || slices.ContainsFunc(m.brokers, func(b modelBroker) bool { return b.state == "unregistered" })
			for _, kind := range riskKinds {
				mayBeCautious := hasUnknowns || kind == riskSpace
				if harms[kind] && !found[kind] || found[kind] && !harms[kind] && !mayBeCautious {
					t.Fatalf("%s: found %t, harmful %t\nplan %+v\ncluster %+v", kind, found[kind], harms[kind], plan.partitions, m)
				}
			}
			for kind := range harms {
				outcomes[kind]++
			}
			if len(found) == 0 {
				outcomes["accepted"]++
			}
		}
	})
	if len(outcomes) != len(riskKinds)+1 || slices.Min(slices.Collect(maps.Values(outcomes))) < 10 {
		t.Errorf("outcomes: got %v, want at least 10 plans with each harm, and 10 accepted ones", outcomes)
	}
}

// healthyCluster has a broker for each letter of racks, and partitions of 100 MiB.
func healthyCluster(racks string, partitions ...[]int32) modelCluster {
	m := modelCluster{minISR: 1}
	for _, rack := range racks {
		m.brokers = append(m.brokers, modelBroker{string(rack), "live", 10_000 * mib, 5000 * mib, 1024 * mib})
	}
	for _, replicas := range partitions {
		m.partitions = append(m.partitions, modelPartition{replicas: replicas, isr: replicas, bytes: 100 * mib})
	}
	return m
}

func TestOfflineBrokerKeepsItsRack(t *testing.T) {
	m := healthyCluster("abcabc", slices.Repeat([][]int32{{0, 1, 2}}, 6)...)
	m.brokers[1].state = "offline"
	for i := range m.partitions {
		m.partitions[i].isr = []int32{0, 2}
	}
	for _, f := range []reassignFlags{{balance: "replicas"}, {balance: "bytes", drain: []int32{0}}, {drain: []int32{1}}} {
		c := m.snapshot()
		plan, err := f.plan(c, discardLog)
		if err != nil || len(plan.partitions) == 0 || len(m.harms(plan))+len(c.validate(plan)) > 0 {
			t.Errorf("%+v: got %+v, %v; want a safe plan", f, plan, err)
		}
	}
}

func TestDrainBelowMinISRStalls(t *testing.T) {
	m := healthyCluster("aaa", []int32{0, 2})
	m.brokers[2].state, m.partitions[0].isr = "offline", []int32{0}
	for _, test := range []struct {
		minISR int
		drain  int32
		want   string
	}{
		{2, 0, "[{stall t[0] would wait for broker 2, which is offline, to reach min.insync.replicas=2}]"},
		{1, 0, "[]"},
		{2, 2, "[]"},
	} {
		m.minISR = test.minISR
		c := m.snapshot()
		plan, err := (&reassignFlags{drain: []int32{test.drain}}).plan(c, discardLog)
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(c.validate(plan)); got != test.want {
			t.Errorf("%+v: got %s", test, got)
		}
	}
}

func TestDeletedTopicIsNotReassigned(t *testing.T) {
	c := healthyCluster("aaa", []int32{0}).snapshot()
	awaited := assignments{{"t", 0}: {0}, {"gone", 0}: {0}, {"gone", 1}: {0}}
	if got, want := awaited.summary(c), "1 partition reassigned, and 2 deleted meanwhile"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	named := &reassignFlags{topics: []string{"gone"}, partitions: map[string][]int32{"gone": nil}}
	if err := named.checkGoal(c); err == nil {
		t.Error("the goal is reached although the named topic does not exist")
	}
	if err := (&reassignFlags{drain: []int32{2}}).checkGoal(c); err != nil {
		t.Errorf("drain of all topics: %v", err)
	}
}

func TestBalanceBytesRelievesTheFullestDisk(t *testing.T) {
	m := healthyCluster("aaa", slices.Concat(slices.Repeat([][]int32{{0}, {1}}, 30), slices.Repeat([][]int32{{2}}, 12))...)
	m.brokers[0].free, m.brokers[1].free = 6400*mib, 6400*mib
	m.brokers[2].total, m.brokers[2].free = 2000*mib, 680*mib
	plan, err := (&reassignFlags{balance: "bytes"}).plan(m.snapshot(), discardLog)
	if err != nil || len(plan.partitions) != 5 { // from 36%, 36% and 66% to 39%, 38% and 41%
		t.Fatalf("got %+v, %v; want 5 moves", plan, err)
	}
	for _, x := range plan.partitions {
		if x.Replicas[0] != 2 {
			t.Errorf("got %+v, want only moves off broker 2", x)
		}
	}
}

func TestRejectionNamesReasonAndOverride(t *testing.T) {
	m := healthyCluster("abb", slices.Repeat([][]int32{{0, 1}}, 7)...)
	m.brokers[2].free = 1000 * mib // enough for the copies, but not for the journal too
	c := m.snapshot()
	plan, err := (&reassignFlags{drain: []int32{0}}).plan(c, discardLog)
	if err != nil {
		t.Fatal(err)
	}
	message := fmt.Sprint(rejectRisks(c.validate(plan), nil, discardLog))
	for _, want := range []string{"t[0] would span 1 rack instead of 2", "and 2 more", "broker 2 needs 1.4 GiB", "--allow racks,space"} {
		if !strings.Contains(message, want) {
			t.Errorf("got %s\nwant %q in it", message, want)
		}
	}
	if rejectRisks(c.validate(plan), []string{"racks"}, discardLog) == nil {
		t.Error("--allow racks accepted a lack of space")
	}
	if err := rejectRisks(c.validate(plan), []string{"space", "racks"}, discardLog); err != nil {
		t.Errorf("with both risks allowed: %v", err)
	}
}

func TestGoalCoversPartitionsOutsideThePlan(t *testing.T) {
	c := healthyCluster("aaa", []int32{0, 1}, []int32{1, 2}).snapshot()
	if err := (&reassignFlags{drain: []int32{2}}).checkGoal(c); err == nil || !strings.Contains(err.Error(), "t[1] is on 1,2") {
		t.Errorf("got %v, want an error about t[1]", err)
	}
	first := &reassignFlags{drain: []int32{2}, topics: []string{"t:0"}, partitions: map[string][]int32{"t": {0}}}
	if err := first.checkGoal(c); err != nil {
		t.Errorf("with only t[0] selected: %v", err)
	}
}
