package state

import (
	"slices"

	"barnabas/net/registry/internal/format"
)

// match says how closely a stored schema matches a proposed one.
type match int

const (
	different  match = iota
	equivalent       // as a serializer or another registry may have rewritten it
	identical        // apart from formatting
)

// Lookup returns the selected version of the subject that has the proposed schema, with the proposed
// contract or with the one that a registration would give it.
func (s *State) Lookup(p Proposal, d Deletion) (*Version, error) {
	if _, err := s.Versions(p.Subject, d); err != nil {
		return nil, err
	}
	c, err := s.newCandidate(p)
	if err != nil {
		return nil, err
	}
	if v := s.find(p, c, d, p.Contract, c.wantedContract(p)); v != nil {
		return v, nil
	}
	if text := c.parsed.TextWithMapFields(); text != "" { // producers that only look up keep their ids
		p.Text = text
		return s.Lookup(p, d)
	}
	return nil, errSchemaNotFound
}

// find tries the contracts in turn. It prefers a live version.
func (s *State) find(p Proposal, c *candidate, d Deletion, contracts ...Contract) *Version {
	contracts = slices.CompactFunc(contracts, Contract.equal)
	for _, selection := range slices.Compact([]Deletion{Live, d}) {
		for _, contract := range contracts {
			if v := s.closest(p, c, selection, contract); v != nil {
				return v
			}
		}
	}
	return nil
}

// closest returns the last identical version, or else the last equivalent one, so that equivalent
// versions each keep their id. It also compares the id and the version, if they are proposed.
func (s *State) closest(p Proposal, c *candidate, d Deletion, contract Contract) (found *Version) {
	for _, v := range slices.Backward(s.subjects.at(p.Subject).all) {
		if !d.selects(v) || p.ID != 0 && p.ID != v.ID || p.Version != 0 && p.Version != v.Number {
			continue
		}
		m := s.match(c, v.Schema)
		if m != different {
			m = min(m, contract.match(v))
		}
		if m == identical {
			return v
		}
		if m == equivalent && found == nil {
			found = v
		}
	}
	return found
}

// identities are the hashes by which a stored schema is found.
type identities struct{ plain, normalized, equivalence format.Identity }

// match compares parsed forms, because another registry may have formatted the text differently. It
// ignores the contracts.
func (s *State) match(c *candidate, schema *Schema) match {
	references := schema.References
	if c.isNormalized {
		references = normalizeReferences(references)
	}
	hasSameReferences := slices.Equal(references, c.stored.References)
	mayBeInlined := schema.Type == format.Avro && len(c.stored.References) == 0
	switch {
	case schema.Type != c.stored.Type:
		return different
	case hasSameReferences && (schema.Text == c.stored.Text || schema.Text == c.given.Text):
		return identical
	case !hasSameReferences && !mayBeInlined:
		return different
	}
	known := schema.identities.Load()
	if known == nil {
		parsed, err := s.Parse(schema)
		if err != nil {
			return different
		}
		known = &identities{parsed.Identity(false), parsed.Identity(true), parsed.Equivalence()}
		schema.identities.Store(known)
	}
	identity := known.plain
	if c.isNormalized {
		identity = known.normalized
	}
	switch {
	case hasSameReferences && identity == c.identity():
		return identical
	case known.equivalence == c.equivalence():
		return equivalent
	}
	return different
}

// isSame reports whether the candidate can share the id of a stored schema, which may be nil.
func (s *State) isSame(c *candidate, schema *Schema) bool {
	return schema != nil && schema.Contract.equal(c.stored.Contract) && s.match(c, schema) == identical
}
