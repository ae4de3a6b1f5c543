package sim

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"barnabas/core/config"
	"barnabas/core/metadata"
)

// Variant replaces decisions of the brokers (docs/internals/DESIGN.md) for one run. Each function gets
// the standard decision in its argument, and a nil function keeps that decision. The event log shows
// each decision that differs. A variant applies to all topics, including the internal ones, but not to
// the metadata quorum.
//
// Options.Variant, plans and --variant select one as NAME, or as NAME:PARAM=VALUE:PARAM=VALUE.
type Variant struct {
	Name string // used in plans and on the command line
	Doc  string // a one-line description

	// Params has the default of each parameter: an int, float64, bool, time.Duration or string. Names
	// have lowercase letters, digits and '-'. They are also keys of --arm and --sweep.
	Params map[string]any
	// GivesUp names the invariants that this protocol breaks by design. All others are checked.
	GivesUp []string
	// Init is called when a broker process starts, with that process's own copy of the variant. It may
	// set the fields below. The variables that its closures capture are the process's state, which a
	// restart loses. Functions that are set elsewhere must be pure.
	Init func(v *Variant, p *Process)

	// Elect returns the broker of one of the candidates, or NoLeader. It is called when a partition
	// loses its leader, and when a broker returns to one that has none.
	Elect func(Election) int32
	// ElectsAlways calls Elect also for preferred elections, for the winner of a log comparison, and
	// every 20 ms while a partition has no leader. Only configured or requested unclean elections
	// bypass it then.
	ElectsAlways bool
	// InSync reports whether a follower belongs in the ISR. It is called for members, and for
	// followers that have caught up within MaxLag. Fenced brokers are removed without asking it.
	InSync func(Follower) bool
	// ISRCheckInterval is how often leaders call InSync at least. 0 means half of
	// replica.lag.time.max.ms.
	ISRCheckInterval time.Duration
	// Commit returns the new high watermark: one of DurableEnds, Standard or HighWatermark. A lower
	// offset leaves it unchanged.
	Commit func(Commit) int64
	// Assign returns one of the Subscribers for each of the Partitions. It is called when the members or
	// topics of a consumer group (KIP-848) change. Classic groups do not call it, because their clients
	// assign the partitions.
	Assign func(Assignment) []int
	// Place returns the replicas of each new partition of a topic, as many as in Standard. The first is
	// the preferred leader, and must not be Unavailable. Explicit assignments do not call it.
	Place func(Placement) [][]int32
}

// StandardVariant is the name of the built-in variant that changes no decision. It is the baseline
// of comparisons, since it has the same plans as other variants.
const StandardVariant = "standard"

// NoLeader is the broker ID of a partition's leader if it has none.
const NoLeader int32 = metadata.NoLeader

// minISRCheckInterval keeps ISR checks within a run's event budget.
const minISRCheckInterval = 10 * time.Millisecond

// StandardProtocolInvariants returns the candidates for Variant.GivesUp. They are the steps of the
// standard protocol's safety argument, which another protocol may break and still be correct. None of
// them is observable by clients.
func StandardProtocolInvariants() []string {
	return []string{
		"InSyncHasCommitted", "LeaderHasCommitted", "AckedOnDisk", // every ISR member has all committed records
		"DurableRecordsRecovered", "HighWatermarkMonotone", // no replica truncates committed records
		"CommitBelowMinISR",                               // nothing is committed below min.insync.replicas
		"UnjustifiedISROrLeaderChange", "UnsettledAtRest", // only a fault or lag shrinks the ISR or moves a leader
		"UnjustifiedReplicaStep", "UnjustifiedMetadataChange", // the preconditions of commits and elections
		"IllegalReplicationStep", "ISRNotLinearizable", // the model in linearizability/replication
	}
}

// AllVariants returns the standard variant, followed by e.Variants.
func (e *Extensions) AllVariants() []Variant {
	return append([]Variant{{Name: StandardVariant, Doc: "the unchanged protocol, with the plans of a variant"}}, e.Variants...)
}

// FindVariant returns the variant that a text such as "adaptive:factor=4" selects, with these values in
// its Params. For "", it returns the zero Variant.
func (e *Extensions) FindVariant(text string) (Variant, error) {
	if text == "" {
		return Variant{}, nil
	}
	words, names := strings.Split(text, ":"), e.variantNames()
	at := slices.Index(names, words[0])
	if at < 0 {
		return Variant{}, fmt.Errorf("unknown variant %q; did you mean %s?", words[0], config.Nearest(words[0], names))
	}
	v := e.AllVariants()[at]
	v.Params = maps.Clone(v.Params)
	for _, word := range words[1:] {
		if err := v.setParam(word); err != nil {
			return Variant{}, fmt.Errorf("variant %s: %w", v.Name, err)
		}
	}
	return v, nil
}

// checkVariant returns what is wrong with the fields of a variant other than its name.
func (e *Extensions) checkVariant(v *Variant) error {
	if v.ISRCheckInterval != 0 && v.ISRCheckInterval < minISRCheckInterval {
		return fmt.Errorf("ISRCheckInterval is %v; want 0 or at least %v", v.ISRCheckInterval, minISRCheckInterval)
	}
	if v.ElectsAlways && v.Elect == nil && v.Init == nil {
		return errors.New("ElectsAlways needs Elect")
	}
	for _, name := range v.GivesUp {
		switch released := ReleasedName(name); {
		case released == "Panic" || released == "DigestMismatch":
			return fmt.Errorf("GivesUp has %s, without which no result is valid", name)
		case CheckerPackage(released) == "" && !e.defines(name):
			return fmt.Errorf("GivesUp has %q, which is not an invariant", name)
		}
	}
	return v.checkParams()
}

// givesUp reports whether GivesUp has the invariant, under either of its names.
func (v *Variant) givesUp(invariant string) bool {
	return slices.ContainsFunc(v.GivesUp, func(name string) bool { return ReleasedName(name) == ReleasedName(invariant) })
}
