package sim

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/simhook"
	"barnabas/fuzz/sample"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

// longRetentionTimes are the retention times that no generated plan shortens, each with the reason.
var longRetentionTimes = map[string]string{
	"log.retention.hours":       "log.retention.ms overrides it",
	"log.retention.minutes":     "log.retention.ms overrides it",
	"log.local.retention.ms":    "tiered topics set their own",
	"offsets.retention.minutes": "its least value is a minute, which plans do set",
}

// core/architecture requires limits to be knobs. This test requires seeds to shrink the knobs, and the
// configs that decide when something expires.
func TestSeedsShrinkEveryKnobAndRetentionTime(t *testing.T) {
	sample.Skip(t)
	const longestOutage = 25 * time.Second
	var configs []plan.Setting
	var limits []plan.Limit
	for seed := range uint64(100) {
		p := Generate(Options{Seed: seed, Virtual: time.Second, Profile: "swarm"})
		configs, limits = append(configs, p.Settings...), append(limits, p.Limits...)
		for _, s := range Scenarios() {
			configs = append(configs, s.Setup(scenario.NewDraws(rng.ForSeed(seed))).Settings...)
		}
	}
	for _, knob := range simhook.AllKnobs() {
		if !slices.ContainsFunc(limits, func(l plan.Limit) bool { return l.Name == knob.String() && l.Value < knob.Default() }) {
			t.Errorf("no seed shrinks the knob %v", knob)
		}
	}
	retentionTime := regexp.MustCompile(`(retention|expir|lifetime|delete\.delay).*\.(ms|minutes|hours)$`)
	for _, row := range config.Rows() {
		isShortened := slices.ContainsFunc(configs, func(s plan.Setting) bool {
			d := planinfo.ParseMillis(s.Value)
			return s.Name == row.Name && row.Rule.Type == config.Duration && 0 <= d && d < longestOutage
		})
		if retentionTime.MatchString(row.Name) && !isShortened && longRetentionTimes[row.Name] == "" {
			t.Errorf("no seed or scenario sets %s below %v, and longRetentionTimes gives no reason", row.Name, longestOutage)
		}
	}
}

func TestANodeMissesSeveralLeaderChanges(t *testing.T) {
	const virtual = 8 * time.Second
	for seed := range uint64(1000) {
		p := Generate(Options{Seed: seed, Virtual: virtual, Profile: "swarm", Brokers: 3})
		for _, away := range nemesis.All[*nemesis.Crash](p) {
			missed := slices.DeleteFunc(nemesis.All[*nemesis.LeaderTransfer](p), func(f *nemesis.LeaderTransfer) bool {
				return f.At < away.At || f.At > away.At+away.Down
			})
			if away.Down >= virtual/2 && len(missed) >= 10 && p.Value("log.retention.ms") == "3000" {
				return
			}
		}
	}
	t.Error("no plan keeps a node down during ten leader transfers, and for longer than the retention time")
}
