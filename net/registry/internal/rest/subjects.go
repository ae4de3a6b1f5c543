package rest

import (
	"slices"

	"barnabas/net/registry/internal/access"
	"barnabas/net/registry/internal/state"
)

func listSubjects(r *request) (any, error) {
	isListed, err := r.subjectFilter()
	if err != nil {
		return nil, err
	}
	s, err := r.read()
	if err != nil {
		return nil, err
	}
	return page(r, slices.DeleteFunc(s.Subjects(r.deletion()), func(subject string) bool { return !isListed(subject) })), nil
}

func listVersions(r *request) (any, error) {
	s, err := r.read()
	if err != nil {
		return nil, err
	}
	versions, err := s.Versions(r.subject, r.deletion())
	return page(r, state.Numbers(versions)), err
}

// readVersion returns the version that the path names.
func (r *request) readVersion(d state.Deletion) (*state.State, *state.Version, error) {
	number, err := r.version()
	if err != nil {
		return nil, nil, err
	}
	s, err := r.read()
	if err != nil {
		return nil, nil, err
	}
	if number == state.Latest { // a serializer must not choose a deleted version
		d = state.Live
	}
	v, err := s.Version(r.subject, number, d)
	return s, v, err
}

func getVersion(r *request) (any, error) {
	s, v, err := r.readVersion(r.deletion())
	if err != nil {
		return nil, err
	}
	return r.versionBody(s, v)
}

func listReferrers(r *request) (any, error) {
	s, v, err := r.readVersion(state.LiveOrDeleted)
	if err != nil {
		return nil, err
	}
	var ids []int32
	for _, referrer := range s.Referrers(state.Live, v) {
		if r.mayDescribe(referrer) {
			ids = append(ids, referrer.ID)
		}
	}
	slices.Sort(ids)
	return page(r, slices.Compact(ids)), nil
}

func lookUp(r *request) (any, error) {
	p, err := r.proposal(access.Describe)
	if err != nil {
		return nil, err
	}
	s, err := r.read()
	if err != nil {
		return nil, err
	}
	p.ID, p.Version = 0, 0
	v, err := s.Lookup(p, r.deletion())
	if err != nil {
		return nil, err
	}
	return r.versionBody(s, v)
}

func register(r *request) (any, error) {
	p, err := r.proposal(access.Write)
	if err != nil {
		return nil, err
	}
	return update(r, access.Write, func(s *state.State) (*schemaBody, []state.Record, error) {
		v, records, err := s.Register(p)
		if err == nil && p.ID > 0 && len(records) > 0 { // ids are shared by all subjects
			err = r.caller.Require(access.AlterConfigs, state.Global)
		}
		if err != nil {
			return nil, nil, err
		}
		body, err := r.versionBody(s, v)
		return body, records, err
	})
}

func testCompatibility(r *request) (any, error) {
	number, err := r.version()
	if err != nil {
		return nil, err
	}
	p, err := r.proposal(access.Describe)
	if err != nil {
		return nil, err
	}
	s, err := r.read()
	if err != nil {
		return nil, err
	}
	reasons, err := s.Test(p, number)
	body := map[string]any{"is_compatible": len(reasons) == 0}
	if r.flag("verbose") {
		body["messages"] = append([]string{}, reasons...)
	}
	return body, err
}

func deleteSubject(r *request) (any, error) {
	return update(r, access.Delete, func(s *state.State) ([]int32, []state.Record, error) {
		return s.DeleteSubject(r.subject, r.flag("permanent"))
	})
}

func deleteVersion(r *request) (any, error) {
	number, err := r.version()
	if err != nil {
		return nil, err
	}
	return update(r, access.Delete, func(s *state.State) (int32, []state.Record, error) {
		return s.DeleteVersion(r.subject, number, r.flag("permanent"))
	})
}
