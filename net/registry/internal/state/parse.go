package state

import (
	"cmp"
	"errors"
	"fmt"
	"sync"

	"barnabas/net/registry/internal/format"
)

// parseCache holds the recently used stored schemas. A schema's references cannot change while it
// exists, so entries never become stale.
type parseCache struct {
	mu            sync.Mutex
	recent, older map[*Schema]*format.Schema
	recentBytes   int64
}

func (c *parseCache) get(s *Schema) *format.Schema {
	c.mu.Lock()
	defer c.mu.Unlock()
	return cmp.Or(c.recent[s], c.older[s])
}

// put adds a schema. Each half of the cache has half of maxBytes, and a larger schema displaces all
// others.
func (c *parseCache) put(s *Schema, parsed *format.Schema, bytes, maxBytes int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.recent[s] != nil {
		return
	}
	if c.recent == nil || c.recentBytes+bytes > maxBytes/2 {
		if max(c.recentBytes, bytes) > maxBytes/2 {
			c.recent = nil
		}
		c.older, c.recent, c.recentBytes = c.recent, map[*Schema]*format.Schema{}, 0
	}
	c.recent[s], c.recentBytes = parsed, c.recentBytes+bytes
}

// Parse returns the parsed form of a stored schema.
func (s *State) Parse(schema *Schema) (parsed *format.Schema, err error) {
	if parsed = s.parsed.get(schema); parsed == nil {
		if parsed, err = s.parse(schema, format.Options{Lenient: true}); err != nil {
			return nil, err
		}
	}
	_, bytes := s.Footprint(schema)
	s.parsed.put(schema, parsed, bytes, s.limits.cacheBytes)
	return parsed, nil
}

func (s *State) parse(schema *Schema, options format.Options) (*format.Schema, error) {
	source, err := s.resolve(schema, map[*Schema]*format.Source{})
	var parsed *format.Schema
	if err == nil {
		parsed, err = format.Parse(*source, options)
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
		v := s.referenced(schema, r)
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
