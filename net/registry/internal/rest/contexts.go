package rest

import (
	"cmp"
	"net/http"
	"strings"

	"barnabas/net/registry/internal/access"
	"barnabas/net/registry/internal/state"
)

// listContexts omits the contexts in which the caller may describe no subject, unless it may describe
// the cluster.
func listContexts(r *request) (any, error) {
	s, err := r.read()
	if err != nil {
		return nil, err
	}
	seesAll, isVisible := r.caller.May(access.Describe, state.Global), map[state.Context]bool{state.DefaultContext: true}
	if !seesAll {
		for subject := range s.Subjects(state.LiveOrDeleted) {
			if r.caller.May(access.Describe, subject) {
				isVisible[state.ContextOf(subject)] = true
			}
		}
	}
	return page(r, func(yield func(string) bool) {
		offer := func(c state.Context) bool {
			isListed := (seesAll || isVisible[c]) && strings.HasPrefix(c.Name(), r.query.Get("contextPrefix"))
			return !isListed || yield(c.Name())
		}
		if offer(state.DefaultContext) {
			s.Contexts(offer)
		}
	}), nil
}

func deleteContext(r *request) (any, error) {
	describe := func(noContent) string { return "delete the context" }
	return update(r, access.AlterConfigs, describe, func(s *state.State) (noContent, []state.Record, error) {
		records, err := s.DeleteContext(r.context)
		return noContent{}, records, err
	})
}

// search returns the first version that find returns on the search path of the request's subject, or
// else the error for that subject itself. All subjects on the path have the same ACLs.
func (r *request) search(s *state.State, find func(subject string) (*state.Version, error)) (_ *state.Version, first error) {
	for subject := range s.SearchPath(r.subject) {
		v, err := find(subject)
		if err == nil {
			return v, nil
		}
		if status := statusOf(asError(err)); status >= http.StatusInternalServerError {
			return nil, err // the subject may have the version
		}
		first = cmp.Or(first, err)
	}
	return nil, first
}
