//go:build synctests

package simtest

import (
	"fmt"
	"slices"

	"github.com/anishathalye/porcupine"
)

// The model is written from the REST API's documentation, and shares no code with the registry.

const (
	subjects = 3
	library  = 0 // the subject that the others refer to
)

// schema stands for an Avro record. Two are compatible if they agree on isText.
type schema struct {
	serial    int
	isText    bool
	reference int // a version of the library, or 0
}

type kind int

const (
	register kind = iota
	getLatest
	getByID
	listVersions // including the soft-deleted ones
	getLevel
	setLevel
	deleteVersion
	deleteSubject
)

type input struct {
	kind        kind
	subject     int
	schema      schema
	number      int // an id or a version
	isPermanent bool
	level       string
}

func (in input) isWrite() bool { return in.kind == register || in.kind >= setLevel }

type output struct {
	code        int // the error code, or 0
	id, version int
	schema      schema
	text        string // a list of versions or a level
}

// isUnknown reports whether the operation may or may not have taken effect.
func (out output) isUnknown() bool { return out.code >= 50000 }

type version struct {
	subject, number, id int
	schema              schema
	isDeleted           bool
}

// registry is the model's state. Steps copy it.
type registry struct {
	versions  []version // in the order of registration
	levels    [subjects]string
	highestID int
	nextID    int // of the next new schema; chosen anew for each step
}

func (r registry) selected(keep func(version) bool) []version {
	return slices.DeleteFunc(slices.Clone(r.versions), func(v version) bool { return !keep(v) })
}

func numbers(versions []version) string {
	var all []int
	for _, v := range versions {
		all = append(all, v.number)
	}
	return fmt.Sprint(all)
}

// step returns the state after an operation, and the only correct response.
func (r registry) step(in input) (registry, output) {
	all := r.selected(func(v version) bool { return v.subject == in.subject })
	live := r.selected(func(v version) bool { return v.subject == in.subject && !v.isDeleted })
	switch in.kind {
	case register:
		return r.register(in, all, live)
	case getByID:
		for _, v := range r.versions {
			if v.id == in.number {
				return r, output{schema: v.schema}
			}
		}
		return r, output{code: 40403}
	case getLevel:
		if r.levels[in.subject] == "" {
			return r, output{code: 40408}
		}
		return r, output{text: r.levels[in.subject]}
	case setLevel:
		r.levels[in.subject] = in.level
		return r, output{}
	}
	switch {
	case len(all) == 0, in.kind == getLatest && len(live) == 0:
		return r, output{code: 40401}
	case in.kind == getLatest:
		v := live[len(live)-1]
		return r, output{id: v.id, version: v.number, schema: v.schema}
	case in.kind == listVersions:
		return r, output{text: numbers(all)}
	case in.kind == deleteSubject && in.isPermanent && len(live) > 0:
		return r, output{code: 40405}
	case in.kind == deleteSubject && in.isPermanent:
		return r.delete(in, all, 0)
	case in.kind == deleteSubject && len(live) == 0:
		return r, output{code: 40404}
	case in.kind == deleteSubject:
		return r.delete(in, live, 0)
	}
	switch i := slices.IndexFunc(all, func(v version) bool { return v.number == in.number }); {
	case i < 0:
		return r, output{code: 40402}
	case in.isPermanent && !all[i].isDeleted:
		return r, output{code: 40407}
	case !in.isPermanent && all[i].isDeleted:
		return r, output{code: 40406}
	default:
		return r.delete(in, all[i:i+1], len(live)-1)
	}
}

func (r registry) register(in input, all, live []version) (registry, output) {
	for _, v := range live {
		if v.schema == in.schema {
			return r, output{id: v.id, version: v.number, schema: v.schema}
		}
	}
	isReferenced := func(v version) bool { return v.subject == library && v.number == in.schema.reference && !v.isDeleted }
	if in.schema.reference > 0 && !slices.ContainsFunc(r.versions, isReferenced) {
		return r, output{code: 42201}
	}
	if len(live) > 0 && r.levels[in.subject] != "NONE" && live[len(live)-1].schema.isText != in.schema.isText {
		return r, output{code: 409}
	}
	added := version{subject: in.subject, number: 1, schema: in.schema}
	if len(all) > 0 {
		added.number = all[len(all)-1].number + 1
	}
	if same := r.selected(func(v version) bool { return v.schema == in.schema }); len(same) > 0 {
		added.id = same[0].id
	} else {
		r.highestID = r.nextID
		added.id = r.highestID
	}
	r.versions = append(slices.Clone(r.versions), added)
	return r, output{id: added.id, version: added.number, schema: added.schema}
}

// delete deletes versions of a subject, which then has the remaining number of live ones.
func (r registry) delete(in input, targets []version, remaining int) (registry, output) {
	for _, v := range r.versions {
		isTarget := func(t version) bool { return t.subject == library && t.number == v.schema.reference }
		if (in.isPermanent || !v.isDeleted) && slices.ContainsFunc(targets, isTarget) {
			return r, output{code: 42206}
		}
	}
	r.versions = r.selected(func(v version) bool { return !in.isPermanent || !slices.Contains(targets, v) })
	for i, v := range r.versions {
		r.versions[i].isDeleted = v.isDeleted || slices.Contains(targets, v)
	}
	if !in.isPermanent && remaining == 0 {
		r.levels[in.subject] = ""
	}
	return r, output{text: numbers(targets)}
}

// newModel returns the model of a history in which the ids have skipped to each of the ascending skips. A new
// schema gets the next id, or the one after the next skip.
func newModel(skips []int) porcupine.Model {
	return (&porcupine.NondeterministicModel{
		Init: func() []any { return []any{registry{}} },
		Step: func(state, in, out any) []any {
			before, request, got := state.(registry), in.(input), out.(output)
			before.nextID = before.highestID + 1
			states := before.successors(request, got)
			if i, _ := slices.BinarySearch(skips, before.nextID); request.kind == register && i < len(skips) {
				before.nextID = skips[i] + 1
				states = append(states, before.successors(request, got)...)
			}
			return states
		},
		Equal: func(a, b any) bool {
			x, y := a.(registry), b.(registry)
			return x.highestID == y.highestID && x.levels == y.levels && slices.Equal(x.versions, y.versions)
		},
	}).ToModel()
}

// successors returns the states that may follow an operation with this response.
func (r registry) successors(request input, got output) []any {
	after, want := r.step(request)
	switch {
	case got.isUnknown():
		return []any{r, after}
	case got == want:
		return []any{after}
	case request.kind == getByID && got.code == 0 && want.code != 0 && request.number <= r.highestID:
		// A registry may serve a permanently deleted id from memory. Another check compares the schema.
		return []any{r}
	}
	return nil
}
