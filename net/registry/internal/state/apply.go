package state

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// NoOffset is the offset of a record that has not been written yet.
const NoOffset = -1

// Apply changes the state by one record. An error reports a record that is skipped or suspect, and the
// state remains usable.
func (s *State) Apply(r Record, offset int64) error {
	var k key
	if err := json.Unmarshal(r.Key, &k); err != nil {
		return fmt.Errorf("skipped a record with the invalid key %.80q", r.Key)
	}
	var err error
	switch subject := k.subject(); {
	case k.Type == keyNoop:
		return s.applyNoop(subject, r.Value)
	case isInContext(subject): // each context has its own ids
		return s.keepForeign(r, offset, "contexts are not supported")
	case k.Sequence != nil && *k.Sequence != offset && r.Value != nil:
		if v, _ := decodeVersion(k, r.Value); k.Type == keySchema {
			s.Reserve(v.ID)
		}
		err = errors.New("its seq is not its offset; if the topic was copied from Redpanda, import the schemas instead")
	case k.Type == keySchema:
		return s.applySchema(k, r)
	case k.Type == keyConfig:
		err = applySetting(s.configs, k, r)
	case k.Type == keyMode:
		err = applySetting(s.modes, k, r)
	case k.Type == keyDeleteSubject:
		err = s.applyDeleteSubject(subject, r.Value)
	case k.Type == keyClearSubject:
		s.applyClearSubject(subject, r.Value)
	default:
		return s.keepForeign(r, offset, "its type is not supported")
	}
	if err != nil {
		return fmt.Errorf("skipped the record %.200q: %w", r.Key, err)
	}
	return nil
}

func (s *State) keepForeign(r Record, offset int64, reason string) error {
	if r.Value == nil {
		delete(s.foreign, string(r.Key))
		return nil
	}
	s.foreign[string(r.Key)] = foreignRecord{offset, bytes.Clone(r.Value)}
	return fmt.Errorf("skipped the record %.200q: %s", r.Key, reason)
}

func (s *State) applyNoop(subject string, value []byte) error {
	if !strings.HasPrefix(subject, retiredPrefix) || value == nil {
		return nil
	}
	r := retirement{isRecorded: true}
	if err := json.Unmarshal(value, &r); err != nil {
		return fmt.Errorf("skipped the retirement %.80q: %w", value, err)
	}
	s.retired[r.ID], s.highestID = r, max(s.highestID, r.ID)
	return nil
}

// Reserve retires an id whose schema is unknown.
func (s *State) Reserve(id int32) {
	if _, isRetired := s.retired[id]; id > 0 && !isRetired {
		s.retired[id], s.highestID = retirement{ID: id}, max(s.highestID, id)
	}
}

func (s *State) applySchema(k key, r Record) error {
	old := s.version(k.subject(), k.Version)
	if r.Value == nil {
		s.remove(old)
		return nil
	}
	v, err := decodeVersion(k, r.Value)
	if err != nil {
		s.Reserve(v.ID)
		return fmt.Errorf("skipped the record %.200q: %w", r.Key, err)
	}
	if old != nil {
		v.otherKeys = old.otherKeys
	}
	v.otherKeys = withKey(v.otherKeys, r.Key, schemaKey(v.Subject, v.Number))
	switch named, _ := s.ByID(v.ID); {
	case named == nil:
	case named.equal(v.Schema):
		v.Schema = named
	default:
		err = fmt.Errorf("another registry gave the id %d to two schemas; it now names version %d of subject %q",
			v.ID, v.Number, v.Subject)
	}
	s.replace(old, v)
	return err
}

// applyDeleteSubject applies another registry's soft deletion of a subject.
func (s *State) applyDeleteSubject(subject string, value []byte) error {
	if value == nil {
		return nil
	}
	var upTo struct{ Version int32 }
	if err := json.Unmarshal(value, &upTo); err != nil {
		return err
	}
	for _, v := range Live.filter(s.subjects[subject].all) {
		if v.Number <= upTo.Version {
			s.replace(v, v.softDeleted())
		}
	}
	return nil
}

// applyClearSubject removes soft-deleted versions. Confluent writes this record before an import.
func (s *State) applyClearSubject(subject string, value []byte) {
	for name, versions := range s.subjects {
		if value != nil && (subject == Global || subject == name) {
			for _, v := range Deleted.filter(versions.all) {
				s.remove(v)
			}
		}
	}
}

func (v *Version) softDeleted() *Version {
	deleted := *v
	deleted.IsDeleted = true
	return &deleted
}

// edit replaces a list of an index with the result of change, which may modify its argument.
func edit[K comparable](s *State, index map[K]versionList, k K, change func([]*Version) []*Version) {
	list := index[k]
	if list.owner != s.generation {
		list = versionList{slices.Clone(list.all), s.generation}
	}
	if list.all = change(list.all); len(list.all) == 0 {
		delete(index, k)
	} else {
		index[k] = list
	}
}

// replace adds a version in place of old, which may be nil.
func (s *State) replace(old, v *Version) {
	edit(s, s.ids, v.ID, func(all []*Version) []*Version { return append(all, v) })
	s.remove(old) // afterward, so that an id which remains in use is not retired
	edit(s, s.subjects, v.Subject, func(all []*Version) []*Version {
		i, _ := slices.BinarySearchFunc(all, v.Number, compareNumber)
		return slices.Insert(all, i, v)
	})
	if i, found := slices.BinarySearch(s.guids[v.GUID], v.ID); !found {
		s.guids[v.GUID] = slices.Insert(slices.Clone(s.guids[v.GUID]), i, v.ID)
	}
	s.highestID, s.bytes = max(s.highestID, v.ID), s.bytes+len(v.Text)
}

// remove removes a version, if it is not nil.
func (s *State) remove(v *Version) {
	if v == nil {
		return
	}
	without := func(all []*Version) []*Version {
		return slices.DeleteFunc(all, func(other *Version) bool { return other == v })
	}
	edit(s, s.subjects, v.Subject, without)
	edit(s, s.ids, v.ID, without)
	s.bytes -= len(v.Text)
	schema, _ := s.ByID(v.ID)
	if schema == nil || schema.GUID != v.GUID {
		ids := slices.DeleteFunc(slices.Clone(s.guids[v.GUID]), func(id int32) bool { return id == v.ID })
		if s.guids[v.GUID] = ids; len(ids) == 0 {
			delete(s.guids, v.GUID)
		}
	}
	if known := s.retired[v.ID]; schema == nil && !known.isRecorded {
		s.retired[v.ID] = retirement{ID: v.ID, Digest: cmp.Or(known.Digest, v.digest())}
	}
}
