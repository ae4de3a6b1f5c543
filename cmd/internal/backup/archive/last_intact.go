package archive

import (
	"errors"
	"maps"
	"slices"

	"barnabas/net/objectstore"
)

// FindLastIntact returns the newest intact restore point among the doomed ones if no other restore point
// is intact, and otherwise nil.
//
// Damage in a chunk that all doomed points share leaves none of them intact, so such chunks are not read
// at first. A routine prune therefore reads only what the oldest remaining point has added.
func (a *Archive) FindLastIntact(doomed []Entry) (*Entry, error) {
	var shared map[chunkKey]bool
	for _, e := range doomed {
		m, err := a.newScanner().scan(e)
		if isUnusable(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		keys := chunkKeys(m.Manifest.Logs)
		if shared != nil {
			maps.DeleteFunc(keys, func(key chunkKey, _ bool) bool { return !shared[key] })
		}
		shared = keys
	}
	if shared == nil {
		return nil, nil
	}
	entries, err := a.Points()
	if err != nil {
		return nil, err
	}
	v := a.NewVerifier()
	maps.Copy(v.read, shared)
	for _, e := range entries {
		if slices.ContainsFunc(doomed, func(d Entry) bool { return d.ID == e.ID }) {
			continue
		}
		if isIntact, err := v.isIntact(e); isIntact || err != nil {
			return nil, err
		}
	}
	maps.DeleteFunc(v.read, func(key chunkKey, _ bool) bool { return shared[key] })
	for _, e := range slices.Backward(doomed) {
		if isIntact, err := v.isIntact(e); isIntact || err != nil {
			return &e, err
		}
	}
	return nil, nil
}

func isUnusable(err error) bool { return IsDamage(err) || errors.Is(err, objectstore.ErrArchived) }

func chunkKeys(logs []Log) map[chunkKey]bool {
	keys := map[chunkKey]bool{}
	for _, l := range logs {
		for _, c := range l.Chunks {
			keys[c.key()] = true
		}
	}
	return keys
}

// isIntact reports whether a restore could read all of a point. It does not read the chunks in v.read.
func (v *Verifier) isIntact(e Entry) (bool, error) {
	m, err := v.scanner.archive.newScanner().scan(e)
	var keys map[chunkKey]bool
	if err == nil {
		keys = chunkKeys(m.Manifest.Logs)
		_, err = m.point(e)
	}
	if err == nil {
		err = v.readChunks(m.Manifest.Logs)
	}
	if isUnusable(err) {
		return false, nil
	}
	for key := range v.damage {
		if keys[key] {
			return false, err
		}
	}
	return err == nil, err
}
