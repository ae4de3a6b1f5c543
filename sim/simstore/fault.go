package simstore

import (
	"slices"
	"time"

	"barnabas/core/task"
)

// Effect is what a fault does to a request.
type Effect uint8

// The effects. Delay is that of the rule or request. An effect is ignored by the operations that it
// does not name.
const (
	None Effect = iota
	Slow        // the request takes Delay longer
	Hold        // the request waits for Request.Release

	Down      // the request fails after Delay, without taking effect
	Deny      // the request is denied
	FailAfter // a Put or Delete takes effect, and fails after Delay
	// Late makes a Put or Delete fail at once and take effect after Delay, even if its sender has
	// died. A Put stores what its buffer holds then.
	Late

	ShortRead   // a Get returns too few bytes
	FlipBit     // a Get returns a wrong bit
	WrongRange  // a Get returns the beginning of the object, or skips a byte if it asked for that
	WrongObject // a Get returns the same range of a neighboring object

	Stale      // a List shows the objects of Delay ago
	Incomplete // a List omits some names
	ShortPage  // a List returns fewer names than its limit allows

	DenyDelete // a Delete is denied
	Full       // a Put fails, as in a bucket that is over its quota
)

// MaxDelay bounds the Delay of Stale.
const MaxDelay = time.Minute

// appliesTo reports whether the effect changes a request with the operation.
func (e Effect) appliesTo(op Op) bool {
	switch e {
	case FailAfter, Late:
		return op == OpPut || op == OpDelete
	case ShortRead, FlipBit, WrongRange, WrongObject:
		return op == OpGet
	case Stale, Incomplete, ShortPage:
		return op == OpList
	case DenyDelete:
		return op == OpDelete
	case Full:
		return op == OpPut
	}
	return e != None
}

// Rule injects a fault into the requests that are sent until a given time.
type Rule struct {
	Effect Effect
	Broker int32        // 0 means all
	Until  task.Instant // 0 means until EndFaults
	OneIn  uint64       // one in this many requests is affected; 0 means all
	// Each affected request gets a Delay from half of this to all of it.
	Delay time.Duration
}

// Inject adds a rule. If several rules select a request, the oldest applies.
func (s *Store) Inject(r Rule) { s.rules = append(s.rules, r) }

// EndFaults removes all rules. The requests that they have affected keep their effects.
func (s *Store) EndFaults() { s.rules = nil }

// applyRules sets the effect of a request that is being sent.
func (s *Store) applyRules(r *Request) {
	s.rules = slices.DeleteFunc(s.rules, func(rule Rule) bool { return rule.Until != 0 && rule.Until <= s.kernel.Now() })
	for i, rule := range s.rules {
		if rule.Effect.appliesTo(r.Op) && (rule.Broker == 0 || rule.Broker == r.Broker) &&
			r.random(max(rule.OneIn, 1), choiceRule, uint64(i)) == 0 {
			r.Effect, r.Delay = rule.Effect, rule.Delay-time.Duration(r.random(uint64(rule.Delay/2)+1, choiceDelay, 0))
			return
		}
	}
}
