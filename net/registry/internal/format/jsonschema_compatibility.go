package format

import (
	"encoding/binary"
	"slices"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// checkReads tries to prove that every document that is valid for the writer is valid for the
// reader, and reports what it cannot prove. It makes three assumptions, as Confluent does:
//
//   - A missing property is acceptable if the reader has a default for it.
//   - An object matches one branch of a oneOf at most. Event types are listed that way, although open
//     content models overlap in theory.
//   - format is an annotation.
func (s *jsonSchema) checkReads(writer parsed, b *budget) []incompatibility {
	w := writer.(*jsonSchema)
	switch {
	case s.sources == w.sources:
		return nil
	case s.root == nil:
		return incompatible(undecidable, "", "the reader cannot be compared: %v", s.unsupported)
	case w.root == nil:
		return incompatible(undecidable, "", "the writer cannot be compared: %v", w.unsupported)
	}
	c := jsonChecker{budget: b, ids: map[*jsonNode]uint32{}}
	return c.check(s.root, w.root)
}

const undecidable = "UNDECIDABLE_CHANGE"

type jsonChecker struct {
	*budget
	ids        map[*jsonNode]uint32
	inclusions assumptions[string]
	equalities assumptions[[2]*jsonNode]
}

// assumptions memoizes a recursive check. A question that is being checked is assumed to hold, so
// the successes that were found meanwhile are forgotten if it fails.
type assumptions[K comparable] struct {
	results   map[K][]incompatibility
	successes []K
}

func (a *assumptions[K]) solve(key K, check func() []incompatibility) []incompatibility {
	if found, known := a.results[key]; known {
		return found
	}
	if a.results == nil {
		a.results = map[K][]incompatibility{}
	}
	mark := len(a.successes)
	a.results[key], a.successes = nil, append(a.successes, key)
	found := check()
	if found != nil {
		for _, dependent := range a.successes[mark:] {
			delete(a.results, dependent)
		}
		a.results[key], a.successes = found, a.successes[:mark]
	}
	return found
}

// Schemas that the checker itself needs. They have no shape, so none equals a user's schema.
var (
	noValue   = &jsonNode{Schema: &jsonschema.Schema{}}
	anyString = &jsonNode{Schema: &jsonschema.Schema{}, types: stringType}
)

// failed is a result whose reason is not reported.
var failed = []incompatibility{{}}

// equal reports whether two schemas have the same keywords throughout, ignoring annotations.
func (c *jsonChecker) equal(a, b *jsonNode) bool {
	if a == b {
		return true
	}
	if a == nil || b == nil || a.owner == nil || a.shape != b.shape {
		return false
	}
	defer c.leave()
	return c.enter() && nil == c.equalities.solve([2]*jsonNode{a, b}, func() []incompatibility {
		for i := range a.children {
			if !c.equal(a.children[i], b.children[i]) {
				return failed
			}
		}
		return nil
	})
}

// check compares the reader with the values that are valid for all the writers. A nil schema accepts
// every value.
func (c *jsonChecker) check(reader *jsonNode, writers ...*jsonNode) []incompatibility {
	defer c.leave()
	if reader == nil || !c.enter() || !c.spend(len(writers)) {
		return nil
	}
	writers = slices.DeleteFunc(distinct(writers), func(w *jsonNode) bool { return w == nil })
	var key []byte
	for _, n := range append([]*jsonNode{reader}, writers...) {
		if c.ids[n] == 0 {
			c.ids[n] = uint32(len(c.ids) + 1)
		}
		key = binary.BigEndian.AppendUint32(key, c.ids[n])
	}
	return c.inclusions.solve(string(key), func() (found []incompatibility) {
		if c.includes(writers, reader) {
			return nil
		}
		c.expand(alternative{types: allTypes}, writers, func(w alternative) {
			found = merge(found, c.checkAlternative(reader, w))
		})
		return found
	})
}

func (c *jsonChecker) includes(list []*jsonNode, n *jsonNode) bool {
	return c.spend(1+len(list)/8) && slices.ContainsFunc(list, func(other *jsonNode) bool { return c.equal(n, other) })
}

// isEmpty reports whether provably no value is valid for all the schemas.
func (c *jsonChecker) isEmpty(schemas ...*jsonNode) bool { return c.check(noValue, schemas...) == nil }

// alternative is one way to satisfy the writer: a choice of one branch of each anyOf and oneOf.
// Ignoring any of its constraints only makes the check stricter.
type alternative struct {
	schemas []*jsonNode // the value is valid for all of these
	types   typeSet
	choices []choice
}

// choice is a branch of a oneOf, which implies that the value is invalid for the others.
type choice struct {
	branches []*jsonNode
	index    int
}

// expand calls visit for each alternative that extends w with the pending schemas.
func (c *jsonChecker) expand(w alternative, pending []*jsonNode, visit func(alternative)) {
	first := len(w.schemas)
	w.schemas, pending = slices.Clip(w.schemas), slices.Clip(pending)
	for ; len(pending) > 0 && c.spend(1+len(w.schemas)/8); pending = pending[1:] {
		if n := pending[0]; !slices.Contains(w.schemas, n) {
			w.schemas, w.types, pending = append(w.schemas, n), w.types&n.types, append(pending, n.allOf...)
		}
	}
	// Each union wraps the visitor of the unions that come after it.
	for _, n := range w.schemas[first:] {
		visit = c.eachBranch(n.anyOf, false, c.eachBranch(n.oneOf, true, visit))
	}
	if w.types != 0 && !c.exhausted {
		visit(w)
	}
}

func (c *jsonChecker) eachBranch(branches []*jsonNode, isExclusive bool, visit func(alternative)) func(alternative) {
	if len(branches) == 0 {
		return visit
	}
	return func(w alternative) {
		defer c.leave()
		c.enter()
		for i := 0; i < len(branches) && !c.exhausted; i++ {
			chosen := w
			if isExclusive {
				chosen.choices = append(slices.Clip(w.choices), choice{branches, i})
			}
			c.expand(chosen, branches[i:i+1], visit)
		}
	}
}

// checkAlternative validates the values of w if they can be listed, and otherwise compares keywords
// for one type at a time.
func (c *jsonChecker) checkAlternative(reader *jsonNode, w alternative) (found []incompatibility) {
	values := map[string]any{"null": nil, "false": false, "true": true}
	open := w.types &^ (nullType | booleanType)
	for _, n := range w.schemas {
		if n.values != nil {
			values, open = n.values, 0
		}
	}
	if !c.spend(len(values)) {
		return nil
	}
	for _, key := range sortedKeys(values) {
		switch v := values[key]; {
		case !c.admits(w, v) || c.isValid(reader, v):
		case reader.types&typeOf(v) == 0:
			found = merge(found, typeMismatch(reader, typeOf(v)))
		default:
			found = merge(found, incompatible("VALUE_REMOVED", reader.where(), "the reader rejects the writer's value %s", key))
		}
	}
	for t := typeSet(1); t <= open; t <<= 1 {
		if w.types = t; open&t != 0 {
			found = merge(found, c.accepts(reader, w))
		}
	}
	return found
}

func (c *jsonChecker) admits(w alternative, value any) bool {
	return w.types&typeOf(value) != 0 && all(w.schemas, func(n *jsonNode) bool { return c.isValid(n, value) })
}

func (c *jsonChecker) isValid(n *jsonNode, value any) bool {
	if n.types&typeOf(value) == 0 {
		return false
	}
	return n.owner == nil || n.validate(value, jsonDepth(value), c.budget) == nil
}

func jsonDepth(value any) (depth int) {
	switch v := value.(type) {
	case []any:
		for _, item := range v {
			depth = max(depth, 1+jsonDepth(item))
		}
	case map[string]any:
		for _, member := range v {
			depth = max(depth, 1+jsonDepth(member))
		}
	}
	return depth
}

func typeMismatch(reader *jsonNode, t typeSet) []incompatibility {
	code := "TYPE_CHANGED"
	if t == fractionType && reader.types&integerType != 0 {
		code = "TYPE_NARROWED"
	}
	return incompatible(code, reader.where(), "the reader rejects the writer's type %s", typeNames[t])
}

// accepts compares the reader with an alternative that has one type and no list of values.
func (c *jsonChecker) accepts(reader *jsonNode, w alternative) (found []incompatibility) {
	defer c.leave()
	switch {
	case reader == nil || !c.enter():
		return nil
	case reader.types&w.types == 0:
		return typeMismatch(reader, w.types)
	case c.includes(w.schemas, reader):
		return nil
	case reader.values != nil:
		return incompatible("ENUM_ADDED", reader.where(), "the reader lists its values, and the writer does not")
	}
	switch w.types {
	case integerType, fractionType:
		found = checkNumber(reader, w)
	case stringType:
		found = checkString(reader, w)
	case arrayType:
		found = c.checkArray(reader, w)
	case objectType:
		found = c.checkObject(reader, w)
	}
	for _, part := range reader.allOf {
		found = merge(found, c.accepts(part, w))
	}
	found = merge(found, c.checkUnion(reader, reader.anyOf, false, w))
	found = merge(found, c.checkUnion(reader, reader.oneOf, w.types != objectType, w))
	if reader.not != nil && !c.isDisjoint(reader.not, w) {
		found = merge(found, incompatible("NOT_TYPE_EXTENDED", reader.not.where(), "the reader may exclude values of the writer"))
	}
	return merge(found, c.checkConditional(reader, w))
}

// checkUnion looks for a branch that accepts w. If isExclusive, no other branch may overlap with w.
func (c *jsonChecker) checkUnion(reader *jsonNode, branches []*jsonNode, isExclusive bool, w alternative) []incompatibility {
	if len(branches) == 0 {
		return nil
	}
	var reasons []incompatibility
	match := slices.IndexFunc(branches, func(b *jsonNode) bool { return c.includes(w.schemas, b) })
	for i := 0; match < 0 && i < len(branches) && !c.exhausted; i++ {
		if !c.mayHaveType(branches[i], w.types) {
			continue
		}
		if found := c.accepts(branches[i], w); found == nil {
			match = i
		} else if reasons == nil || len(found) < len(reasons) {
			reasons = found
		}
	}
	if match < 0 {
		return merge(incompatible("SUM_TYPE_NARROWED", reader.where(), "no branch of the reader accepts the writer's %s values",
			typeNames[w.types]), reasons)
	}
	for i, other := range branches {
		if isExclusive && i != match && !c.isDisjoint(other, w) {
			return incompatible("ONE_OF_OVERLAP", reader.where(), "a value of the writer may match branches %d and %d", match, i)
		}
	}
	return nil
}

// mayHaveType looks through references, so that a message names only the relevant branches.
func (c *jsonChecker) mayHaveType(n *jsonNode, t typeSet) bool {
	return c.spend(1) && n.types&t != 0 && all(n.allOf, func(part *jsonNode) bool { return c.mayHaveType(part, t) })
}

func (c *jsonChecker) checkConditional(reader *jsonNode, w alternative) (found []incompatibility) {
	if reader.ifNode == nil {
		return nil
	}
	whenTrue, whenFalse := []*jsonNode{reader.ifNode}, []*jsonNode{}
	for _, n := range w.schemas {
		if c.equal(reader.ifNode, n.ifNode) {
			whenTrue, whenFalse = append(whenTrue, n.then), append(whenFalse, n.elseNode)
		}
	}
	if !c.isDisjoint(reader.ifNode, w) {
		found = c.checkNarrowed(reader.then, w, whenTrue)
	}
	if c.accepts(reader.ifNode, w) != nil {
		found = merge(found, c.checkNarrowed(reader.elseNode, w, whenFalse))
	}
	return found
}

// checkNarrowed compares the reader with the values of w that are also valid for more schemas.
func (c *jsonChecker) checkNarrowed(reader *jsonNode, w alternative, more []*jsonNode) (found []incompatibility) {
	if reader != nil {
		more = slices.DeleteFunc(slices.Clone(more), func(n *jsonNode) bool { return n == nil })
		c.expand(w, more, func(w alternative) { found = merge(found, c.checkAlternative(reader, w)) })
	}
	return found
}

// isDisjoint reports whether provably no value of w, which has one type, is valid for n.
func (c *jsonChecker) isDisjoint(n *jsonNode, w alternative) bool {
	defer c.leave()
	if !c.enter() || !c.spend(len(w.schemas)/4) || n.types&w.types == 0 || isOutOfRange(n, w) {
		return true
	}
	disjoint := func(part *jsonNode) bool { return c.isDisjoint(part, w) }
	switch {
	case slices.ContainsFunc(n.allOf, disjoint),
		len(n.anyOf) > 0 && all(n.anyOf, disjoint),
		len(n.oneOf) > 0 && all(n.oneOf, disjoint),
		n.not != nil && c.accepts(n.not, w) == nil,
		n.values != nil && c.spend(len(n.values)) &&
			all(sortedKeys(n.values), func(key string) bool { return !c.admits(w, n.values[key]) }),
		w.types == objectType && slices.ContainsFunc(n.Required, func(name string) bool {
			return c.isEmpty(append(c.writtenProperty(w, name), n.properties[name])...)
		}):
		return true
	}
	// n lies within something that the writer excludes.
	for _, chosen := range w.choices {
		if c.includes(chosen.branches[:chosen.index], n) || c.includes(chosen.branches[chosen.index+1:], n) {
			return true
		}
	}
	return slices.ContainsFunc(w.schemas, func(s *jsonNode) bool { return s.not != nil && c.check(s.not, n) == nil })
}
