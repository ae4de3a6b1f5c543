package sim

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/fuzz/sample"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/plan"
)

// A fault that only a scenario or a written plan injects never meets the other features. So each fault
// of a scenario must have a kind in plans, and each kind must be generated with each workload.

// scenarioFaultKinds has the kind of fault that does in a plan what a scenario does with a method of
// its cluster, of a disk or of the object store.
var scenarioFaultKinds = map[string]plan.Kind{
	"Crash": plan.Crash, "BeginStop": plan.Stop, "Freeze": plan.Pause, "Cut": plan.NetworkPartition, "Slow": plan.SlowDisk,
	"Fill": plan.Full, "Wipe": plan.Replace, "Restore": plan.Restore, "LoseCache": plan.Remount, "Clone": plan.Clone,
	"SetClocksAhead": plan.Clock, "StepClocks": plan.Clock, "RebuildQuorum": plan.Procedure,
	"Configure": plan.Mistake, "Reconfigure": plan.Mistake,
	"FailPeerRequests": plan.PeerErrors, "RejectPeerRequests": plan.PeerErrors,
	"disk.Flip": plan.DamageReplica, "disk.Remove": plan.DamageReplica, "disk.Rewrite": plan.DamageReplica,
	"disk.Fail":        plan.DiskErrors,
	"disk.SetCapacity": plan.Full, "disk.Inject": plan.CrashAtOperation, "store.Inject": plan.Store,
}

// otherScenarioMethods has the remaining methods, by the reason why they need no kind.
var otherScenarioMethods = map[string]string{
	"observes or reports": `Nodes Brokers Address UsersAddress ClientHost Setting Wall Image Controller Process Count
		Disk Store StoreAt Traffic IsServing PendingWork Violate Trace OnRequest AllowExit disk.Bytes disk.Names disk.Files disk.Used
		disk.Snapshot disk.LiveSnapshot disk.HeldResources store.Names store.Read`,
	"ends a fault":                         "BeginStart Thaw Mend store.EndFaults",
	"takes a fault of a plan":              "Inject",
	"every tiered run rehearses a restore": "Reformat",
	`is in "Never generated" in TESTS.md`:  "RestoreController disk.SetLocation disk.Create store.Remove store.Write store.Corrupt",
}

// scenarioMethods returns the methods of a scenario's cluster, and those that the scenarios call
// directly on a disk or on the store.
func scenarioMethods(t *testing.T) map[string]bool {
	methods := make(map[string]bool)
	for method := range reflect.TypeFor[*scenarioCluster]().Methods() {
		methods[method.Name] = true
	}
	call := regexp.MustCompile(`\b([dD]isk|[sS]tore)(?:\([^()]*\))?\.([A-Z]\w*)\(`)
	err := filepath.WalkDir("internal/scenarios", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		source, err := os.ReadFile(path)
		for _, match := range call.FindAllStringSubmatch(string(source), -1) {
			methods[strings.ToLower(match[1])+"."+match[2]] = true
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return methods
}

func TestEachFaultOfAScenarioHasAKindInPlans(t *testing.T) {
	methods, listed := scenarioMethods(t), slices.Collect(maps.Keys(scenarioFaultKinds))
	for _, names := range otherScenarioMethods {
		listed = append(listed, strings.Fields(names)...)
	}
	for _, name := range listed {
		if !methods[name] {
			t.Errorf("%s is listed twice, or no scenario uses it", name)
		}
		delete(methods, name)
	}
	for name := range methods {
		t.Errorf("scenarios use %s; give plans such a fault, and add it to scenarioFaultKinds", name)
	}
}

var workloadsToMeet = map[string]planProperty{
	"transactions": usesTransactions, "compaction": planinfo.HasCompactedTopic, "consumer groups": hasConsumerGroup,
	"share groups": hasShareGroup, "tiering": hasFault(plan.Tier),
	"slow readers": func(p *plan.Plan) bool {
		return slices.ContainsFunc(p.Faults, func(f plan.Fault) bool { return f.Kind == plan.Disconnect && f.For >= time.Second })
	},
}

// neverMeet has the pairs that "Never generated" in TESTS.md explains.
var neverMeet = map[plan.Kind][]string{
	plan.Blackout: {"compaction"}, plan.Damage: {"compaction"},
	plan.EarlyTimeouts: {"share groups"},
}

func TestEachKindOfFaultIsGeneratedWithEachWorkload(t *testing.T) {
	sample.Skip(t)
	type pair struct {
		kind     plan.Kind
		workload string
	}
	missing := make(map[pair]bool)
	for _, kind := range plan.Kinds() {
		for workload := range workloadsToMeet {
			if !slices.Contains(neverMeet[kind], workload) {
				missing[pair{kind, workload}] = true
			}
		}
	}
	const maxSeeds = 20_000
	for seed := uint64(0); seed < maxSeeds && len(missing) > 0; seed++ {
		profile := []string{"swarm", "compound-faults"}[seed%2] // the second has the rare pairs sooner
		p := Generate(Options{Seed: seed, Virtual: 15 * time.Second, Profile: profile})
		maps.DeleteFunc(missing, func(m pair, _ bool) bool { return p.Has(m.kind, 0) && workloadsToMeet[m.workload](p) })
	}
	for m := range missing {
		t.Errorf("none of %d seeds has the fault %s with %s", maxSeeds, m.kind, m.workload)
	}
}
