package security

import (
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/ordered"
)

// Rules are all ACLs of a cluster, found by what they are about. Nothing that was decided is remembered: what the rules say now counts.
type Rules struct {
	count                  int
	countByResource        map[resourceKey]int                 // how many rules there are
	byResourceAndPrincipal map[principalKey][]ACL              // the same rules, by whom they are about, too
	byPrincipal            map[Principal][]ACL                 // the same, for who asks of all things at once
	prefixLengths          map[Resource]*ordered.Map[int, int] // of the prefixes that there are, and how many have each
}

// resourceKey is what rules name. With prefixed, the name is the beginning of names.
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

// Len returns how many rules there are.
func (r *Rules) Len() int { return r.count }

// Add adds a rule.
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

// Remove removes a rule. Requires: it is there.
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

// Has says whether there is this very rule.
func (r *Rules) Has(a ACL) bool {
	return slices.Contains(r.byResourceAndPrincipal[principalKey{a.resourceKey(), a.Principal}], a)
}

// CountLiteral returns how many rules name exactly this thing.
func (r *Rules) CountLiteral(kind Resource, name string) int {
	return r.countByResource[resourceKey{kind, false, name}]
}

// forEachMatchingKey calls f with all that rules may name a thing by, until f says no: its own name, *, and each beginning of its name.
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
