package security

import (
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/ordered"
)

// Rules are all ACLs of a cluster, found by what they are about. Nothing that was decided is remembered: what the rules say now counts.
type Rules struct {
	count   int
	about   map[about]int                       // how many rules there are
	of      map[ofPrincipal][]ACL               // the same rules, by whom they are about, too
	all     map[Principal][]ACL                 // the same, for who asks of all things at once
	lengths map[Resource]*ordered.Map[int, int] // of the prefixes that there are, and how many have each
}

// about is what rules name. With prefixed, the name is the beginning of names.
type about struct {
	resource Resource
	prefixed bool
	name     string
}

type ofPrincipal struct {
	about     about
	principal Principal
}

func (a *ACL) about() about { return about{a.Resource, a.Pattern == PatternPrefixed, a.Name} }

// Len returns how many rules there are.
func (r *Rules) Len() int { return r.count }

// Add adds a rule.
func (r *Rules) Add(a ACL) {
	if r.about == nil {
		r.about, r.of, r.all = make(map[about]int), make(map[ofPrincipal][]ACL), make(map[Principal][]ACL)
		r.lengths = make(map[Resource]*ordered.Map[int, int])
	}
	r.count++
	on := a.about()
	r.about[on]++
	r.of[ofPrincipal{on, a.Principal}] = append(r.of[ofPrincipal{on, a.Principal}], a)
	r.all[a.Principal] = append(r.all[a.Principal], a)
	if on.prefixed {
		lengths := r.lengths[a.Resource]
		if lengths == nil {
			lengths = &ordered.Map[int, int]{}
			r.lengths[a.Resource] = lengths
		}
		lengths.Set(len(a.Name), lengths.At(len(a.Name))+1)
	}
}

// Remove removes a rule. Requires: it is there.
func (r *Rules) Remove(a ACL) {
	r.count--
	on := a.about()
	if r.about[on]--; r.about[on] == 0 {
		delete(r.about, on)
	}
	takeOut(r.of, ofPrincipal{on, a.Principal}, a)
	takeOut(r.all, a.Principal, a)
	if on.prefixed {
		lengths := r.lengths[a.Resource]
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

func takeOut[K comparable](from map[K][]ACL, key K, a ACL) {
	list := from[key]
	if i := slices.Index(list, a); i >= 0 {
		list = slices.Delete(list, i, i+1)
	}
	if from[key] = list; len(list) == 0 {
		delete(from, key)
	}
}

// Has says whether there is this very rule.
func (r *Rules) Has(a ACL) bool { return slices.Contains(r.of[ofPrincipal{a.about(), a.Principal}], a) }

// Named returns how many rules name exactly this thing.
func (r *Rules) Named(kind Resource, name string) int { return r.about[about{kind, false, name}] }

// each calls f with all that rules may name a thing by, until f says no: its own name, *, and each beginning of its name.
func (r *Rules) each(kind Resource, name string, f func(about) bool) {
	if !f(about{kind, false, name}) || name != Wildcard && !f(about{kind, false, Wildcard}) {
		return
	}
	if lengths := r.lengths[kind]; lengths != nil {
		for n := range lengths.All {
			if n > len(name) || !f(about{kind, true, name[:n]}) {
				return
			}
		}
	}
}
