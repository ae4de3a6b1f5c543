package swarm

import (
	"slices"
	"time"

	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// genOpeningFault begins some runs of the profiles corruption and compound-faults with a fault that
// the budget admits only in a healthy cluster. Among random faults, it is nearly always vetoed.
func (g *generator) genOpeningFault(noFaults bool) {
	rnd := g.sequence(rng.StreamOpeningFault)
	h := on(pick(rnd, g.dataBrokers()...), 2*time.Second+rnd.upTo(time.Second))
	var opening nemesis.Fault
	calmUntil := h.At + 2*time.Second
	switch {
	case noFaults || nemesis.Has[*nemesis.Growth](g.Plan) || nemesis.Has[*nemesis.Downgrade](g.Plan):
	case g.profile.damagedReplicas && g.Brokers() > 1 && rnd.oneIn(2):
		opening = &nemesis.FileDamage{Header: h, Damage: plan.RemoveFile, Files: "meta.properties", Kills: rnd.oneIn(2), Down: time.Second}
	case !g.profile.compound || g.Brokers() == 1:
	case g.Value("durability") == "replicated" && !rnd.oneIn(3):
		opening = &nemesis.FailedSync{Header: h, Files: "journal-*.segment"}
	case g.Apart:
		opening = &nemesis.UncleanElection{Header: on(0, h.At), Lag: 2 * time.Second, Down: time.Second}
		calmUntil += 8 * time.Second
	}
	if opening == nil || calmUntil > g.Virtual/3 {
		return
	}
	g.Faults = slices.DeleteFunc(g.Faults, func(f plan.Fault) bool {
		return f.At < calmUntil && !nemesis.Is[*nemesis.TieringChange](f)
	})
	g.addFault(opening)
	g.sortAndNumberFaults()
}
