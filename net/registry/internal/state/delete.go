package state

import "slices"

// DeleteSubject returns the numbers of the versions that it deletes. A permanent deletion must follow
// a soft one.
func (s *State) DeleteSubject(subject string, isPermanent bool) ([]int32, []Record, error) {
	versions, err := s.Versions(subject, LiveOrDeleted)
	switch live := Live.filter(versions); {
	case err != nil:
		return nil, nil, err
	case isPermanent && len(live) > 0:
		return nil, nil, Errorf(SubjectNotSoftDeleted, "Subject '%s' was not deleted first before being permanently deleted", subject)
	case !isPermanent && len(live) == 0:
		return nil, nil, Errorf(SubjectSoftDeleted, "Subject '%s' was soft deleted.Set permanent=true to delete permanently", subject)
	case !isPermanent:
		versions = live
	}
	records, err := s.delete(versions)
	return Numbers(versions), records, err
}

// Numbers returns the numbers of the versions.
func Numbers(versions []*Version) []int32 {
	numbers := make([]int32, len(versions))
	for i, v := range versions {
		numbers[i] = v.Number
	}
	return numbers
}

// DeleteVersion returns the number of the version that it deletes, which may be given as Latest.
func (s *State) DeleteVersion(subject string, number int32, isPermanent bool) (int32, []Record, error) {
	selection := LiveOrDeleted
	if number == Latest && !isPermanent {
		selection = Live
	}
	v, err := s.Version(subject, number, selection)
	switch {
	case err != nil:
		return 0, nil, err
	case isPermanent && !v.IsDeleted:
		return 0, nil, Errorf(VersionNotSoftDeleted,
			"Subject '%s' Version %d was not deleted first before being permanently deleted", subject, v.Number)
	case !isPermanent && v.IsDeleted:
		return 0, nil, Errorf(VersionSoftDeleted,
			"Subject '%s' Version %d was soft deleted.Set permanent=true to delete permanently", subject, v.Number)
	}
	records, err := s.delete([]*Version{v})
	return v.Number, records, err
}

// delete soft-deletes live versions, or permanently deletes soft-deleted ones, all of one subject.
func (s *State) delete(versions []*Version) (records []Record, err error) {
	subject, isPermanent := versions[0].Subject, versions[0].IsDeleted
	if err := s.checkWritable(subject); err != nil {
		return nil, err
	}
	isDeleted := make(map[*Version]bool, len(versions))
	for _, v := range versions {
		isDeleted[v] = true
	}
	remains := func(v *Version) bool { return !isDeleted[v] }
	// The id of a soft-deleted schema still resolves. It would change its meaning if a referenced
	// version were removed, and its number used again.
	selection := Live
	if isPermanent {
		selection = LiveOrDeleted
	}
	if slices.ContainsFunc(s.Referrers(selection, versions...), remains) {
		return nil, Errorf(StillReferenced, "One or more references exist to the schema {subject=%s,versions=%v}.", subject, Numbers(versions))
	}
	for _, v := range versions {
		if !isPermanent {
			records = append(records, v.softDeleted().record())
			continue
		}
		if _, users := s.ByID(v.fullID()); !slices.ContainsFunc(users, remains) {
			records = append(records, retirement{ID: v.ID, Digest: v.digest()}.record(v.context))
		}
		records = append(records, tombstones(schemaKey(subject, v.Number), v.otherKeys)...)
	}
	if !isPermanent && !slices.ContainsFunc(Live.filter(s.subjects.at(subject).all), remains) {
		records = slices.Concat(records, s.configs.tombstones(subject), s.modes.tombstones(subject))
	}
	return records, nil
}
