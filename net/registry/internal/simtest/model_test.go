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

// schema stands for an Avro record. Two are compatible if they agree on IsText.
type schema struct {
	Serial    int  `json:",omitzero"`
	IsText    bool `json:",omitzero"`
	Reference int  `json:",omitzero"` // a version of the library, or 0
}

type kind string

const (
	register      kind = "register"
	getLatest     kind = "getLatest"
	getByID       kind = "getByID"
	listVersions  kind = "listVersions" // including the soft-deleted ones
	getLevel      kind = "getLevel"
	setLevel      kind = "setLevel"
	deleteVersion kind = "deleteVersion"
	deleteSubject kind = "deleteSubject"
)

type input struct {
	Kind        kind
	Subject     int
	Schema      schema `json:",omitzero"`
	Number      int    `json:",omitzero"` // an id or a version
	IsPermanent bool   `json:",omitzero"`
	Level       string `json:",omitzero"`
}

func (in input) isWrite() bool {
	return slices.Contains([]kind{register, setLevel, deleteVersion, deleteSubject}, in.Kind)
}

type output struct {
	Code        int    `json:",omitzero"` // the error code, or 0
	ID, Version int    `json:",omitzero"`
	Schema      schema `json:",omitzero"`
	Text        string `json:",omitzero"` // a list of versions or a level
}

// isUnknown reports whether the operation may or may not have taken effect.
func (out output) isUnknown() bool { return out.Code >= 50000 }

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
	all := r.selected(func(v version) bool { return v.subject == in.Subject })
	live := r.selected(func(v version) bool { return v.subject == in.Subject && !v.isDeleted })
	switch in.Kind {
	case register:
		return r.register(in, all, live)
	case getByID:
		for _, v := range r.versions {
			if v.id == in.Number {
				return r, output{Schema: v.schema}
			}
		}
		return r, output{Code: 40403}
	case getLevel:
		if r.levels[in.Subject] == "" {
			return r, output{Code: 40408}
		}
		return r, output{Text: r.levels[in.Subject]}
	case setLevel:
		r.levels[in.Subject] = in.Level
		return r, output{}
	}
	switch {
	case len(all) == 0, in.Kind == getLatest && len(live) == 0:
		return r, output{Code: 40401}
	case in.Kind == getLatest:
		v := live[len(live)-1]
		return r, output{ID: v.id, Version: v.number, Schema: v.schema}
	case in.Kind == listVersions:
		return r, output{Text: numbers(all)}
	case in.Kind == deleteSubject && in.IsPermanent && len(live) > 0:
		return r, output{Code: 40405}
	case in.Kind == deleteSubject && in.IsPermanent:
		return r.delete(in, all, 0)
	case in.Kind == deleteSubject && len(live) == 0:
		return r, output{Code: 40404}
	case in.Kind == deleteSubject:
		return r.delete(in, live, 0)
	}
	switch i := slices.IndexFunc(all, func(v version) bool { return v.number == in.Number }); {
	case i < 0:
		return r, output{Code: 40402}
	case in.IsPermanent && !all[i].isDeleted:
		return r, output{Code: 40407}
	case !in.IsPermanent && all[i].isDeleted:
		return r, output{Code: 40406}
	default:
		return r.delete(in, all[i:i+1], len(live)-1)
	}
}

func (r registry) register(in input, all, live []version) (registry, output) {
	for _, v := range live {
		if v.schema == in.Schema {
			return r, output{ID: v.id, Version: v.number, Schema: v.schema}
		}
	}
	isReferenced := func(v version) bool { return v.subject == library && v.number == in.Schema.Reference && !v.isDeleted }
	if in.Schema.Reference > 0 && !slices.ContainsFunc(r.versions, isReferenced) {
		return r, output{Code: 42201}
	}
	if len(live) > 0 && r.levels[in.Subject] != "NONE" && live[len(live)-1].schema.IsText != in.Schema.IsText {
		return r, output{Code: 409}
	}
	added := version{subject: in.Subject, number: 1, schema: in.Schema}
	if len(all) > 0 {
		added.number = all[len(all)-1].number + 1
	}
	if same := r.selected(func(v version) bool { return v.schema == in.Schema }); len(same) > 0 {
		added.id = same[0].id
	} else {
		r.highestID = r.nextID
		added.id = r.highestID
	}
	r.versions = append(slices.Clone(r.versions), added)
	return r, output{ID: added.id, Version: added.number, Schema: added.schema}
}

// delete deletes versions of a subject, which then has the remaining number of live ones.
func (r registry) delete(in input, targets []version, remaining int) (registry, output) {
	for _, v := range r.versions {
		isTarget := func(t version) bool { return t.subject == library && t.number == v.schema.Reference }
		if (in.IsPermanent || !v.isDeleted) && slices.ContainsFunc(targets, isTarget) {
			return r, output{Code: 42206}
		}
	}
	r.versions = r.selected(func(v version) bool { return !in.IsPermanent || !slices.Contains(targets, v) })
	for i, v := range r.versions {
		r.versions[i].isDeleted = v.isDeleted || slices.Contains(targets, v)
	}
	if !in.IsPermanent && remaining == 0 {
		r.levels[in.Subject] = ""
	}
	return r, output{Text: numbers(targets)}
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
			if i, _ := slices.BinarySearch(skips, before.nextID); request.Kind == register && i < len(skips) {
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
	case request.Kind == getByID && got.Code == 0 && want.Code != 0 && request.Number <= r.highestID:
		// A registry may serve a permanently deleted id from memory. Another check compares the schema.
		return []any{r}
	}
	return nil
}
