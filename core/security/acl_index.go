package security

import (
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/ordered"
)

// Rules indexes the ACLs of a cluster by resource and principal. Decisions are not cached, so
// changes apply immediately.
type Rules struct {
	count                  int
	countByResource        map[resourceKey]int
	byResourceAndPrincipal map[principalKey][]ACL
	byPrincipal            map[Principal][]ACL                 // for AuthorizeByResourceType
	prefixLengths          map[Resource]*ordered.Map[int, int] // number of prefixed ACLs for each prefix length
}

// resourceKey is an ACL's resource pattern.
type resourceKey struct {
	resource Resource
	prefixed bool
	name     string
}

type principalKey struct {
	resource  resourceKey
	principal Principal
}

func (a *ACL) resourceKey() resourceKey {
	return resourceKey{a.Resource, a.Pattern == PatternPrefixed, a.Name}
}

// Len returns the number of ACLs.
func (r *Rules) Len() int { return r.count }

// Add adds an ACL.
func (r *Rules) Add(a ACL) {
	if r.countByResource == nil {
		r.countByResource, r.byResourceAndPrincipal, r.byPrincipal = make(map[resourceKey]int), make(map[principalKey][]ACL), make(map[Principal][]ACL)
		r.prefixLengths = make(map[Resource]*ordered.Map[int, int])
	}
	r.count++
	on := a.resourceKey()
	r.countByResource[on]++
	r.byResourceAndPrincipal[principalKey{on, a.Principal}] = append(r.byResourceAndPrincipal[principalKey{on, a.Principal}], a)
	r.byPrincipal[a.Principal] = append(r.byPrincipal[a.Principal], a)
	if on.prefixed {
		lengths := r.prefixLengths[a.Resource]
		if lengths == nil {
			lengths = &ordered.Map[int, int]{}
			r.prefixLengths[a.Resource] = lengths
		}
		lengths.Set(len(a.Name), lengths.At(len(a.Name))+1)
	}
}

// Remove removes an ACL. Requires: it exists.
func (r *Rules) Remove(a ACL) {
	r.count--
	on := a.resourceKey()
	if r.countByResource[on]--; r.countByResource[on] == 0 {
		delete(r.countByResource, on)
	}
	removeACL(r.byResourceAndPrincipal, principalKey{on, a.Principal}, a)
	removeACL(r.byPrincipal, a.Principal, a)
	if on.prefixed {
		lengths := r.prefixLengths[a.Resource]
		left := lengths.At(len(a.Name)) - 1
		if mutant.On(mutant.PrefixForgotten) && left == 1 {
			left = 0
		}
		if left > 0 {
			lengths.Set(len(a.Name), left)
		} else {
			lengths.Delete(len(a.Name))
		}
	}
}

func removeACL[K comparable](from map[K][]ACL, key K, a ACL) {
	list := from[key]
	if i := slices.Index(list, a); i >= 0 {
		list = slices.Delete(list, i, i+1)
	}
	if from[key] = list; len(list) == 0 {
		delete(from, key)
	}
}

// Has reports whether exactly this ACL exists.
func (r *Rules) Has(a ACL) bool {
	return slices.Contains(r.byResourceAndPrincipal[principalKey{a.resourceKey(), a.Principal}], a)
}

// CountLiteral returns the number of literal ACLs with exactly this resource name.
func (r *Rules) CountLiteral(kind Resource, name string) int {
	return r.countByResource[resourceKey{kind, false, name}]
}

// forEachMatchingKey calls f, until it returns false, with each pattern that could match a
// resource: its literal name, *, and its prefixes.
func (r *Rules) forEachMatchingKey(kind Resource, name string, f func(resourceKey) bool) {
	if !f(resourceKey{kind, false, name}) || name != Wildcard && !f(resourceKey{kind, false, Wildcard}) {
		return
	}
	if lengths := r.prefixLengths[kind]; lengths != nil {
		for n := range lengths.All {
			if n > len(name) || !f(resourceKey{kind, true, name[:n]}) {
				return
			}
		}
	}
}
