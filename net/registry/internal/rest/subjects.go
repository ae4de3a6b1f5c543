package rest

import (
	"fmt"
	"slices"

	"barnabas/net/registry/internal/access"
	"barnabas/net/registry/internal/state"
)

func listSubjects(r *request) (any, error) {
	s, err := r.read()
	if err != nil {
		return nil, err
	}
	isListed := r.subjectFilter(state.AnyContext)
	return page(r, func(yield func(string) bool) {
		for subject := range s.Subjects(r.deletion()) {
			if isListed(subject) && !yield(subject) {
				return
			}
		}
	}), nil
}

func listVersions(r *request) (any, error) {
	s, err := r.read()
	if err != nil {
		return nil, err
	}
	versions, err := s.Versions(r.subject, r.deletion())
	return page(r, slices.Values(state.Numbers(versions))), err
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
	v, err := r.search(s, func(subject string) (*state.Version, error) { return s.Version(subject, number, d) })
	return s, v, err
}

func getVersion(r *request) (any, error) {
	s, v, err := r.readVersion(r.deletion())
	if err != nil {
		return nil, err
	}
	return r.versionBody(s, v)
}

func getVersionByMetadata(r *request) (any, error) {
	names, values, wanted := r.query["key"], r.query["value"], map[string]string{}
	if len(names) != len(values) {
		return nil, state.Errorf(state.BadRequest, "The request has %d keys, but %d values", len(names), len(values))
	}
	for i, name := range names {
		wanted[name] = values[i]
	}
	s, err := r.read()
	if err != nil {
		return nil, err
	}
	v, err := s.LatestWithProperties(r.subject, wanted, r.deletion())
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
	for _, referrer := range s.Referrers(r.deletion(), v) {
		if r.mayDescribe(referrer) {
			ids = append(ids, referrer.ID)
		}
	}
	slices.Sort(ids)
	return page(r, slices.Values(slices.Compact(ids))), nil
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
	v, err := r.search(s, func(subject string) (v *state.Version, err error) {
		p.Subject = subject
		err = r.withParsing(s, p, func() (err error) {
			v, err = s.Lookup(p, r.deletion())
			return err
		})
		return v, err
	})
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
	describe := func(b *schemaBody) string { return fmt.Sprintf("register version %d with id %d", b.Version, b.ID) }
	return update(r, access.Write, describe, func(s *state.State) (*schemaBody, []state.Record, error) {
		var v *state.Version
		var records []state.Record
		p.Subject = r.subject
		err := r.withParsing(s, p, func() (err error) {
			v, records, err = s.Register(p)
			return err
		})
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
	var reasons []string
	p.Subject = r.subject
	err = r.withParsing(s, p, func() (err error) {
		reasons, err = s.Test(p, number)
		return err
	})
	body := map[string]any{"is_compatible": len(reasons) == 0}
	if r.flag("verbose") {
		body["messages"] = append([]string{}, reasons...)
	}
	return body, err
}

func deleteSubject(r *request) (any, error) {
	describe := func(versions []int32) string {
		return r.withFlag(fmt.Sprint("delete versions ", versions), "permanent")
	}
	return update(r, access.Delete, describe, func(s *state.State) ([]int32, []state.Record, error) {
		return s.DeleteSubject(r.subject, r.flag("permanent"))
	})
}

func deleteVersion(r *request) (any, error) {
	number, err := r.version()
	if err != nil {
		return nil, err
	}
	describe := func(version int32) string { return r.withFlag(fmt.Sprint("delete version ", version), "permanent") }
	return update(r, access.Delete, describe, func(s *state.State) (int32, []state.Record, error) {
		return s.DeleteVersion(r.subject, number, r.flag("permanent"))
	})
}
