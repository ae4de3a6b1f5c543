package format

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// union encodes {"BRANCH":VALUE}, or a bare value.
func (e *avroEncoder) union(t *avroType, d datum, depth int) error {
	if !d.isObject() || len(d.children) != 1 || e.isInDefault {
		return e.bareUnion(t, d, depth)
	}
	member, start := d.children[0], len(e.out)
	if i := t.branchNamed(member.name); i >= 0 {
		err := e.branch(t, i, member, depth)
		hasField := func(branch *avroType) bool { return branch.fieldByName[member.name] != nil }
		if err == nil || errors.Is(err, errAmbiguous) || !slices.ContainsFunc(t.branches, hasField) {
			return err
		}
		e.out = e.out[:start]
	}
	return e.bareUnion(t, d, depth)
}

// branchNamed returns the index of a branch, or -1. Besides the label, it accepts the names that
// other libraries write: one without the namespace, or one such as long.timestamp-millis.
func (t *avroType) branchNamed(name string) int {
	if i := slices.IndexFunc(t.branches, func(b *avroType) bool { return b.label() == name }); i >= 0 {
		return i
	}
	hasName := func(b *avroType) bool {
		return b.isNamed() && b.name.short == name || b.logicalType() != "" && b.kind+"."+b.logicalType() == name
	}
	i := slices.IndexFunc(t.branches, hasName)
	if slices.ContainsFunc(t.branches[i+1:], hasName) {
		return -1
	}
	return i
}

func (e *avroEncoder) branch(t *avroType, i int, d datum, depth int) error {
	e.long(int64(i))
	return e.value(t.branches[i], d, depth+1)
}

// bareUnion finds the branch of a value that names none. It prefers the branches that hold the value
// unconverted, and takes the first of those if the choice does not change the value's meaning.
func (e *avroEncoder) bareUnion(t *avroType, d datum, depth int) error {
	var fitting []*avroType
	var failures []error
	start, isConverted := len(e.out), false // e.out[start:] is the encoding for fitting[0]
	earlierWarning, warning := e.warning, e.warning
	for i, branch := range t.branches {
		if (branch.kind == "null") != d.isNull() {
			continue
		}
		end := len(e.out)
		e.isConverted, e.warning = false, earlierWarning
		err := e.branch(t, i, d, depth)
		converts := e.isConverted && d.children == nil
		switch {
		case e.exceeded != nil, err == nil && e.isInDefault, errors.Is(err, errAmbiguous):
			return err
		case err != nil:
			failures = append(failures, err)
		case fitting == nil, isConverted && !converts:
			e.out = slices.Delete(e.out, start, end)
			fitting, isConverted, end = []*avroType{branch}, converts, len(e.out)
			warning = e.warning
		case converts == isConverted:
			fitting = append(fitting, branch)
		}
		e.out, e.warning = e.out[:end], warning
	}
	switch {
	case fitting == nil && len(failures) == 1:
		return failures[0]
	case fitting == nil:
		return d.mismatch(joinLabels(t.branches, " or "))
	case len(fitting) > 1 && (d.isObject() || haveDistinctMeanings(fitting)):
		return fmt.Errorf("%.60s is %w, because it fits %s; name the type, as in {%q:...}",
			d.raw, errAmbiguous, joinLabels(fitting, " and "), fitting[0].label())
	}
	return nil
}

// haveDistinctMeanings reports whether a scalar means something else in each of the types, as in two
// enums, or a date and a long. It means the same in an int and a long.
func haveDistinctMeanings(types []*avroType) bool {
	named := 0
	for _, t := range types {
		if _, isTemporal := t.temporal(); isTemporal {
			return true
		}
		if t.isNamed() {
			named++
		}
	}
	return named > 1
}

func joinLabels(types []*avroType, separator string) string {
	labels := make([]string, len(types))
	for i, t := range types {
		labels[i] = t.label()
	}
	return strings.Join(labels, separator)
}
