package state

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"

	"barnabas/net/registry/internal/format"
)

// parseCacheBytes bounds the source text of each half of the cache. Parsed schemas are 10 to 50 times
// as large, and the broker shares the process.
const parseCacheBytes = 1 << 20

// parseCache holds the recently used stored schemas. A schema's references cannot change while it
// exists, so entries never become stale.
type parseCache struct {
	mu            sync.Mutex
	recent, older map[*Schema]*format.Schema
	recentBytes   int
}

func (c *parseCache) get(s *Schema) *format.Schema {
	c.mu.Lock()
	defer c.mu.Unlock()
	return cmp.Or(c.recent[s], c.older[s])
}

func (c *parseCache) put(s *Schema, parsed *format.Schema) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.recent[s] != nil {
		return
	}
	if c.recentBytes += parsed.Size(); c.recent == nil || c.recentBytes > parseCacheBytes {
		c.older, c.recent, c.recentBytes = c.recent, map[*Schema]*format.Schema{}, parsed.Size()
	}
	c.recent[s] = parsed
}

// Parse returns the parsed form of a stored schema.
func (s *State) Parse(schema *Schema) (parsed *format.Schema, err error) {
	if parsed = s.parsed.get(schema); parsed == nil {
		if parsed, err = s.parse(schema, true); err != nil {
			return nil, err
		}
	}
	s.parsed.put(schema, parsed)
	return parsed, nil
}

func (s *State) parse(schema *Schema, isLenient bool) (*format.Schema, error) {
	source, err := s.resolve(schema, map[*Schema]*format.Source{})
	var parsed *format.Schema
	if err == nil {
		parsed, err = format.Parse(*source, format.Options{Lenient: isLenient})
	}
	switch {
	case errors.Is(err, format.ErrTooLarge):
		return nil, Errorf(SchemaTooLarge, "Register operation failed because schema is too large: %v", err)
	case err != nil:
		return nil, Errorf(InvalidSchema, "Invalid schema of type %.20s, details: %v", schema.Type, err)
	}
	return parsed, nil
}

// resolve follows the references of a schema. In seen, nil marks those that are being resolved.
func (s *State) resolve(schema *Schema, seen map[*Schema]*format.Source) (*format.Source, error) {
	if source, found := seen[schema]; found {
		if source == nil {
			return nil, errors.New("its references form a cycle")
		}
		return source, nil
	}
	seen[schema] = nil
	source := &format.Source{Type: schema.Type, Text: schema.Text}
	for _, r := range schema.References {
		v := s.version(r.Subject, r.Version)
		if v == nil {
			return nil, missingReference(r)
		}
		referenced, err := s.resolve(v.Schema, seen)
		if err != nil {
			return nil, err
		}
		source.References = append(source.References, format.Reference{Name: r.Name, Source: referenced})
	}
	seen[schema] = source
	return source, nil
}

func missingReference(r Reference) error {
	return fmt.Errorf("no schema reference found for subject %.300q and version %d", r.Subject, r.Version)
}

// Proposal is a schema in a request.
type Proposal struct {
	Subject    string
	Type       format.Type
	Text       string
	References []Reference // a version may be Latest
	Normalize  bool
	// ID and Version are 0 unless the client chooses them.
	ID, Version int32
}

// candidate is a parsed Proposal.
type candidate struct {
	given, stored *Schema // as in the request, and in the form to store
	parsed        *format.Schema
	identity      format.Identity
	isNormalized  bool
	// invalid is why the schema must not be registered, although it can be imported or looked up.
	invalid error
}

func (s *State) newCandidate(p Proposal) (*candidate, error) {
	if p.Text == "" {
		return nil, Errorf(InvalidSchema, "Invalid schema: the schema is empty")
	}
	c := &candidate{isNormalized: p.Normalize || s.normalizes(p.Subject)}
	references := slices.Clone(p.References)
	for i, r := range references {
		v, err := s.Version(r.Subject, r.Version, Live)
		if err != nil {
			c.invalid = Errorf(InvalidSchema, "Invalid schema, details: %v", missingReference(r))
			if v = s.version(r.Subject, r.Version); v == nil {
				return nil, c.invalid
			}
		}
		references[i].Version = v.Number
	}
	c.given = newSchema(cmp.Or(p.Type, format.Avro), p.Text, references)
	parsed, err := s.parse(c.given, false)
	if err != nil && (p.ID > 0 || len(s.subjects[p.Subject].all) > 0) {
		c.invalid = err
		parsed, _ = s.parse(c.given, true)
	}
	if parsed == nil {
		return nil, err
	}
	if c.isNormalized {
		references = normalizeReferences(references)
	}
	c.parsed, c.stored = parsed, newSchema(c.given.Type, parsed.Text(c.isNormalized), references)
	c.identity = parsed.Identity(c.isNormalized)
	return c, nil
}

func normalizeReferences(references []Reference) []Reference {
	return slices.Compact(slices.SortedFunc(slices.Values(references), func(a, b Reference) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Subject, b.Subject), cmp.Compare(a.Version, b.Version))
	}))
}

// matches reports whether a stored schema is the candidate. It compares parsed forms, because another
// registry may have formatted the text differently.
func (s *State) matches(c *candidate, schema *Schema) bool {
	references, form := schema.References, 0
	if c.isNormalized {
		references, form = normalizeReferences(references), 1
	}
	switch {
	case schema.Type != c.stored.Type || !slices.Equal(references, c.stored.References):
		return false
	case schema.Text == c.stored.Text || schema.Text == c.given.Text:
		return true
	}
	identities := schema.identities.Load()
	if identities == nil {
		parsed, err := s.Parse(schema)
		if err != nil {
			return false
		}
		identities = &[2]format.Identity{parsed.Identity(false), parsed.Identity(true)}
		schema.identities.Store(identities)
	}
	return identities[form] == c.identity
}
