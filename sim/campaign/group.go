package campaign

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/page"
)

// Group is the signatures that have one guarantee and cause, and so probably one bug. Reports show
// it as one finding, with its signatures as variants.
type Group struct {
	Title      string   `json:"title"`
	Known      bool     `json:"known"` // all its signatures are
	FirstSeed  uint64   `json:"first_seed"`
	Count      uint64   `json:"count"`
	Signatures []string `json:"signatures"` // in the order of Report.Findings

	variants []*Finding
}

// Status returns "new" or "known".
func (g *Group) Status() string { return (&Finding{Known: g.Known}).Status() }

// Title states the guarantee that was violated, or else names the invariant.
func (v *Violation) Title() string {
	if m, found := mutant.Find(v.Mutant); found {
		return "Mutant " + m.Name + " violates " + m.Claim + ": " + page.Guarantee(m.Invariant)
	}
	if v.Rule != "" {
		return strings.ToUpper(v.Rule[:1]) + v.Rule[1:] + "."
	}
	return strings.TrimSuffix(sim.PreferredName(v.Invariant)+": "+page.Guarantee(v.Invariant), ": ")
}

// scenarioSuffix matches the end of a signature that names a scenario.
var scenarioSuffix = regexp.MustCompile(` \(scenario [^ ]+\)$`)

// generalInvariants are the safety invariants that stand for many guarantees.
var generalInvariants = []string{
	"UnlikeModel", "WrongAnswer", "Panic", "StateFits", "MetadataApplies", "LogStructure", "IllegalReplicationStep",
}

// Cause returns a key that is equal for the violations of one Group.
//
// A mutant is the cause if the seeds pass without it, and a broken rule of the replication model is
// the cause of whatever follows from it. Otherwise a safety invariant and the check that reported it
// identify the bug. Other invariants, such as a missed deadline, are violated by unrelated bugs,
// which only their messages tell apart.
func (v *Violation) Cause() string {
	switch {
	case v.Mutant != "":
		return "mutant " + v.Mutant
	case v.Rule != "":
		return v.Rule
	case v.Class == sim.Safety && v.Check != "" && !slices.Contains(generalInvariants, v.Invariant):
		return v.Invariant + " in " + v.Check
	}
	return scenarioSuffix.ReplaceAllString(v.Signature, "")
}

// findings returns the findings of the tally: new ones first, then by first seed.
func (t *tally) findings(known Known) []Finding {
	findings := []Finding{}
	for signature, found := range t.Findings {
		findings = append(findings, Finding{Occurrences: found, Known: known[signature]})
	}
	slices.SortFunc(findings, func(a, b Finding) int {
		// "new" sorts after "known".
		return cmp.Or(cmp.Compare(b.Status(), a.Status()), cmp.Compare(a.FirstSeed, b.FirstSeed), cmp.Compare(a.Signature, b.Signature))
	})
	return findings
}

// groupFindings groups findings by cause, in the order of each group's first.
func groupFindings(findings []Finding) []Group {
	groups, byCause := []Group{}, map[string]int{}
	for i := range findings {
		f := &findings[i]
		at, exists := byCause[f.Cause()]
		if !exists {
			at, byCause[f.Cause()] = len(groups), len(groups)
			groups = append(groups, Group{Title: f.Title(), Known: true, FirstSeed: f.FirstSeed})
		}
		g := &groups[at]
		g.Known, g.FirstSeed, g.Count = g.Known && f.Known, min(g.FirstSeed, f.FirstSeed), g.Count+f.Count
		g.Signatures, g.variants = append(g.Signatures, f.Signature), append(g.variants, f)
	}
	return groups
}

// countGroups returns the numbers of new and of known groups.
func countGroups(groups []Group) (unknown, known int) {
	for i := range groups {
		if groups[i].Known {
			known++
		}
	}
	return len(groups) - known, known
}
