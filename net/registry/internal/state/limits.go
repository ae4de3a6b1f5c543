package state

import (
	"cmp"
	"math"
	"slices"
	"time"

	"barnabas/net/registry/internal/format"
)

// Budget is the memory budget of the process in bytes, or 0 if it has none. The registry takes fixed
// fractions of it.
type Budget int64

// The fractions stop shrinking at minBudget, and stop growing at maxBudget.
const (
	minBudget = 128 << 20
	maxBudget = 2 << 30
)

func (b Budget) share(divisor int64) int64 {
	if b <= 0 {
		return maxBudget / divisor
	}
	return min(max(int64(b), minBudget), maxBudget) / divisor
}

// Parsing returns the memory for the schemas that all requests are parsing and comparing.
func (b Budget) Parsing() int64 { return b.share(8) }

// Transfers returns the memory for the large bodies that are being received and sent.
func (b Budget) Transfers() int64 { return b.share(32) }

// limits apply to requests, and never to a replay.
type limits struct {
	stateBytes int64
	parseBytes int64 // for one proposed schema with its references
	cacheBytes int64
	// checkTime bounds a transitive check, during which other writes wait. Each pair has a step budget.
	checkTime time.Duration
}

func (b Budget) limits() limits {
	l := limits{stateBytes: b.share(8), parseBytes: b.Parsing(), cacheBytes: b.share(32), checkTime: 4 * time.Second}
	if b <= 0 || b >= maxBudget {
		l.parseBytes = math.MaxInt64
	}
	return l
}

// bytes estimates the memory of the state.
func (s *State) bytes() int64 {
	return s.versionBytes + s.subjects.bytes + s.ids.bytes + s.guids.bytes + s.retired.bytes + s.highestIDs.bytes +
		s.contexts.bytes + s.configs.bytes + s.modes.bytes + s.foreign.bytes
}

// checkRoom rejects a write that would grow the state beyond its limit.
func (s *State) checkRoom(growth int) error {
	if growth > 0 && s.bytes()+int64(growth) > s.limits.stateBytes {
		return Errorf(NotPermitted, "The registry is full: it holds at most %d MiB of schemas and configs, "+
			"an eighth of memory.max.bytes up to 256 MiB; a permanent deletion frees space", s.limits.stateBytes>>20)
	}
	return nil
}

// Footprint returns the length of a schema's text, and the estimated memory to parse it. Both include
// its transitive references.
func (s *State) Footprint(schema *Schema) (textBytes, parseBytes int64) {
	seen := map[*Schema]bool{}
	for queue := []*Schema{schema}; len(queue) > 0; queue = queue[1:] {
		next := queue[0]
		textBytes, parseBytes = textBytes+int64(len(next.Text)), parseBytes+next.parseBytes
		for _, r := range next.References {
			v := s.referenced(next, r)
			if r.Version == Latest {
				v = s.latest(next.context.Qualify(r.Subject))
			}
			if v != nil && !seen[v.Schema] {
				seen[v.Schema], queue = true, append(queue, v.Schema)
			}
		}
	}
	return textBytes, parseBytes
}

// ParseBytes estimates the memory to parse a proposed schema, and the largest version of its subject.
func (s *State) ParseBytes(p Proposal) (proposed, stored int64) {
	_, proposed = s.Footprint(&Schema{
		References: p.References, context: ContextOf(p.Subject), parseBytes: format.ParseBytes(p.Type, p.Text),
	})
	if versions := s.subjects.at(p.Subject).all; len(versions) > 0 {
		largest := slices.MaxFunc(versions, func(a, b *Version) int { return cmp.Compare(a.parseBytes, b.parseBytes) })
		_, ofLargest := s.Footprint(largest.Schema)
		_, ofLast := s.Footprint(versions[len(versions)-1].Schema)
		stored = max(ofLargest, ofLast)
	}
	return proposed, stored
}

// checkParseBytes rejects a proposal that is too large for the budget. A subject that was stored under
// a larger budget stays usable.
func (s *State) checkParseBytes(p Proposal) error {
	proposed, stored := s.ParseBytes(p)
	limit := s.limits.parseBytes
	if stored > limit {
		limit = 2 * stored
	}
	if proposed > limit {
		return Errorf(SchemaTooLarge, "Register operation failed because schema is too large: parsing it takes about %d MiB, "+
			"and memory.max.bytes leaves %d MiB for that", proposed>>20, limit>>20)
	}
	return nil
}
