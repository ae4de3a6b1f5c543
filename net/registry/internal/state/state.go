package state

import (
	"cmp"
	"maps"
	"slices"
)

// Global is the subject of the config and mode that apply by default.
const Global = ""

// Latest is the number that selects a subject's last version.
const Latest = -1

// State is the content of a registry. Once it is shared it must not change, and is then safe for
// concurrent use; Apply records to a Clone instead.
type State struct {
	subjects map[string]versionList // ordered by number
	ids      map[int32]versionList  // the last one has the id's schema
	guids    map[string][]int32     // in increasing order
	retired  map[int32]retirement
	configs  map[string]setting
	modes    map[string]setting
	foreign  map[string]foreignRecord // by key

	highestID int32
	bytes     int // of all versions' texts

	generation *generation
	parsed     *parseCache
	limits     limits
}

// generation identifies the State that may change a versionList in place. It is not empty, so that
// each has its own address.
type generation struct{ _ byte }

// versionList is a slice that clones share until one of them changes it.
type versionList struct {
	all   []*Version
	owner *generation
}

// foreignRecord belongs to an unsupported feature. It is kept for exports.
type foreignRecord struct {
	offset int64
	value  []byte
}

// New returns an empty state.
func New() *State {
	return &State{
		subjects: map[string]versionList{}, ids: map[int32]versionList{}, guids: map[string][]int32{},
		retired: map[int32]retirement{}, configs: map[string]setting{}, modes: map[string]setting{},
		foreign: map[string]foreignRecord{}, generation: new(generation), parsed: new(parseCache), limits: defaultLimits,
	}
}

// Clone returns a copy. The original must not change afterward.
func (s *State) Clone() *State {
	c := *s
	c.subjects, c.ids, c.guids = maps.Clone(s.subjects), maps.Clone(s.ids), maps.Clone(s.guids)
	c.retired, c.configs, c.modes = maps.Clone(s.retired), maps.Clone(s.configs), maps.Clone(s.modes)
	c.foreign, c.generation = maps.Clone(s.foreign), new(generation)
	return &c
}

// HighestID returns the highest id that was ever assigned, or 0.
func (s *State) HighestID() int32 { return s.highestID }

// Deletion selects versions by whether they are soft-deleted.
type Deletion int

// The selections.
const (
	Live Deletion = iota
	LiveOrDeleted
	Deleted
)

func (d Deletion) selects(v *Version) bool {
	return d == LiveOrDeleted || v.IsDeleted == (d == Deleted)
}

func (d Deletion) filter(all []*Version) []*Version {
	return slices.DeleteFunc(slices.Clone(all), func(v *Version) bool { return !d.selects(v) })
}

// Subjects returns the sorted subjects. A subject is soft-deleted if all its versions are.
func (s *State) Subjects(d Deletion) []string {
	all := []string{}
	for subject, versions := range s.subjects {
		if d == LiveOrDeleted || slices.ContainsFunc(versions.all, Live.selects) == (d == Live) {
			all = append(all, subject)
		}
	}
	slices.Sort(all)
	return all
}

// Versions returns the selected versions of a subject, oldest first. Without any, it returns an error.
func (s *State) Versions(subject string, d Deletion) ([]*Version, error) {
	if all := d.filter(s.subjects[subject].all); len(all) > 0 {
		return all, nil
	}
	return nil, subjectNotFound(subject)
}

// Version returns one of the selected versions of a subject. The number may be Latest.
func (s *State) Version(subject string, number int32, d Deletion) (*Version, error) {
	all := s.subjects[subject].all
	if v := s.version(subject, number); v != nil && d.selects(v) {
		return v, nil
	}
	for _, v := range slices.Backward(all) {
		switch {
		case !d.selects(v):
		case number == Latest:
			return v, nil
		default:
			return nil, versionNotFound(number)
		}
	}
	return nil, subjectNotFound(subject)
}

// version returns nil if the version does not exist, not even soft-deleted.
func (s *State) version(subject string, number int32) *Version {
	all := s.subjects[subject].all
	if i, found := slices.BinarySearchFunc(all, number, compareNumber); found {
		return all[i]
	}
	return nil
}

func compareNumber(v *Version, number int32) int { return cmp.Compare(v.Number, number) }

// ByID returns the schema that an id names, or nil, and its versions, including soft-deleted ones. The
// caller must not change the slice.
func (s *State) ByID(id int32) (*Schema, []*Version) {
	versions := s.ids[id].all
	if len(versions) == 0 {
		return nil, nil
	}
	return versions[len(versions)-1].Schema, versions
}

// IDsOfGUID returns the ids of the schemas with a GUID. The caller must not change the slice.
func (s *State) IDsOfGUID(guid string) []int32 { return s.guids[guid] }

// Referrers returns the selected versions that refer to one of the targets, in no order.
func (s *State) Referrers(d Deletion, targets ...*Version) (all []*Version) {
	isTarget := make(map[*Version]bool, len(targets))
	for _, v := range targets {
		isTarget[v] = true
	}
	refersToTarget := func(r Reference) bool { return isTarget[s.version(r.Subject, r.Version)] }
	for _, versions := range s.subjects {
		for _, v := range versions.all {
			if d.selects(v) && slices.ContainsFunc(v.References, refersToTarget) {
				all = append(all, v)
			}
		}
	}
	return all
}

// Unretired returns the records that retire the ids which another registry has deleted.
func (s *State) Unretired() (all []Record) {
	for _, id := range slices.Sorted(maps.Keys(s.retired)) {
		if _, isLive := s.ids[id]; !isLive && !s.retired[id].isRecorded {
			all = append(all, s.retired[id].record())
		}
	}
	return all
}

// Records returns a log whose replay gives the same state. Schemas are ordered by id, so they usually
// follow their references.
func (s *State) Records() (all []Record) {
	for _, id := range slices.Sorted(maps.Keys(s.ids)) {
		schema, versions := s.ByID(id)
		rank := func(v *Version) int { // of conflicting schemas, the id's own must come last
			if v.Schema.equal(schema) {
				return 1
			}
			return 0
		}
		for _, v := range slices.SortedFunc(slices.Values(versions), func(a, b *Version) int {
			return cmp.Or(rank(a)-rank(b), cmp.Compare(a.Subject, b.Subject), cmp.Compare(a.Number, b.Number))
		}) {
			all = append(all, v.record())
		}
	}
	for _, id := range slices.Sorted(maps.Keys(s.retired)) {
		if _, isLive := s.ids[id]; !isLive {
			all = append(all, s.retired[id].record())
		}
	}
	for _, subject := range slices.Sorted(maps.Keys(s.configs)) {
		all = append(all, Record{subjectKey(keyConfig, subject), marshal(s.configs[subject].fields)})
	}
	for _, subject := range slices.Sorted(maps.Keys(s.modes)) {
		all = append(all, Record{subjectKey(keyMode, subject), marshal(s.modes[subject].fields)})
	}
	byOffset := func(a, b string) int { return cmp.Compare(s.foreign[a].offset, s.foreign[b].offset) }
	for _, k := range slices.SortedFunc(maps.Keys(s.foreign), byOffset) {
		all = append(all, Record{[]byte(k), s.foreign[k].value})
	}
	return all
}
