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
	if len(r.Value) == 0 { // Karapace deletes with an empty value
		r.Value = nil
	}
	var err error
	switch subject := k.subject(); {
	case k.Type == keyNoop:
		return s.applyNoop(subject, r.Value)
	case DefaultContext.Qualify(subject) != subject || ContextOf(subject) == AnyContext:
		return s.keepForeign(r, offset, "its context is invalid")
	case k.Sequence != nil && *k.Sequence != offset && r.Value != nil:
		if v, _ := decodeVersion(k, r.Value); k.Type == keySchema {
			s.Reserve(v.fullID())
		}
		err = errors.New("its seq is not its offset; if the topic was copied from Redpanda, import the schemas instead")
	case k.Type == keySchema:
		return s.applySchema(k, r)
	case k.Type == keyConfig:
		err = s.configs.apply(subject, r)
	case k.Type == keyMode:
		err = s.modes.apply(subject, r)
	case k.Type == keyContext:
		err = s.applyContext(k.Context, r.Value)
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
		s.foreign.delete(string(r.Key))
		return nil
	}
	s.foreign.set(string(r.Key), foreignRecord{offset, bytes.Clone(r.Value)}, len(r.Key)+len(r.Value))
	return fmt.Errorf("skipped the record %.200q: %s", r.Key, reason)
}

func (s *State) applyNoop(subject string, value []byte) error {
	c, name := SplitSubject(subject)
	if !strings.HasPrefix(name, retiredPrefix) || value == nil {
		return nil
	}
	r := retirement{isRecorded: true}
	if err := json.Unmarshal(value, &r); err != nil {
		return fmt.Errorf("skipped the retirement %.80q: %w", value, err)
	}
	s.retire(c, r)
	return nil
}

func (s *State) retire(c Context, r retirement) {
	s.retired.set(ID{c, r.ID}, r, len(c)+len(r.Digest))
	s.raiseHighestID(ID{c, r.ID})
}

func (s *State) raiseHighestID(id ID) {
	if id.Number > s.HighestID(id.Context) {
		s.highestIDs.set(id.Context, id.Number, len(id.Context))
	}
}

// Reserve retires an id whose schema is unknown.
func (s *State) Reserve(id ID) {
	if id.Number > 0 && !s.retired.has(id) {
		s.retire(id.Context, retirement{ID: id.Number})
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
		s.Reserve(v.fullID())
		return fmt.Errorf("skipped the record %.200q: %w", r.Key, err)
	}
	if old != nil {
		v.otherKeys = old.otherKeys
	}
	v.otherKeys = withKey(v.otherKeys, r.Key, schemaKey(v.Subject, v.Number))
	switch named, _ := s.ByID(v.fullID()); {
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
	for _, v := range Live.filter(s.subjects.at(subject).all) {
		if v.Number <= upTo.Version {
			s.replace(v, v.softDeleted())
		}
	}
	return nil
}

// applyClearSubject removes soft-deleted versions. Confluent writes this record before an import.
func (s *State) applyClearSubject(subject string, value []byte) {
	if value == nil {
		return
	}
	for _, v := range slices.Collect(s.versionsIn(subject, Deleted)) {
		s.remove(v)
	}
}

func (v *Version) softDeleted() *Version {
	deleted := *v
	deleted.IsDeleted = true
	return &deleted
}

// owned returns the versions of a list in a slice that this state may modify.
func (s *State) owned(list versionList) []*Version {
	if list.owner != s.generation {
		return slices.Clone(list.all)
	}
	return list.all
}

func (s *State) setVersionsOfSubject(subject string, all []*Version) {
	if len(all) == 0 {
		s.subjects.delete(subject)
		return
	}
	s.subjects.set(subject, versionList{all, s.generation}, 0)
}

func (s *State) setVersionsOfID(id ID, all []*Version) {
	if len(all) == 0 {
		s.ids.delete(id)
		return
	}
	s.ids.set(id, versionList{all, s.generation}, all[len(all)-1].Schema.bytes())
}

func (s *State) setIDsOfGUID(guid string, ids []ID) {
	if len(ids) == 0 {
		s.guids.delete(guid)
		return
	}
	s.guids.set(guid, ids, 0)
}

// replace adds a version in place of old, which may be nil.
func (s *State) replace(old, v *Version) {
	id := v.fullID()
	s.setVersionsOfID(id, append(s.owned(s.ids.at(id)), v))
	s.remove(old) // afterward, so that an id which remains in use is not retired
	versions := s.owned(s.subjects.at(v.Subject))
	i, _ := slices.BinarySearchFunc(versions, v.Number, compareNumber)
	s.setVersionsOfSubject(v.Subject, slices.Insert(versions, i, v))
	ids := s.IDsOfGUID(v.GUID)
	if i, found := slices.BinarySearchFunc(ids, id, compareIDs); !found {
		s.setIDsOfGUID(v.GUID, slices.Insert(slices.Clone(ids), i, id))
	}
	s.addContext(id.Context)
	s.raiseHighestID(id)
	s.versionBytes += int64(v.bytes())
}

// remove removes a version, if it is not nil.
func (s *State) remove(v *Version) {
	if v == nil {
		return
	}
	id, isRemoved := v.fullID(), func(other *Version) bool { return other == v }
	s.setVersionsOfSubject(v.Subject, slices.DeleteFunc(s.owned(s.subjects.at(v.Subject)), isRemoved))
	s.setVersionsOfID(id, slices.DeleteFunc(s.owned(s.ids.at(id)), isRemoved))
	s.versionBytes -= int64(v.bytes())
	schema, _ := s.ByID(id)
	if schema == nil || schema.GUID != v.GUID {
		s.setIDsOfGUID(v.GUID, slices.DeleteFunc(slices.Clone(s.IDsOfGUID(v.GUID)), func(other ID) bool { return other == id }))
	}
	if known := s.retired.at(id); schema == nil && !known.isRecorded {
		s.retire(id.Context, retirement{ID: v.ID, Digest: cmp.Or(known.Digest, v.digest())})
	}
}
