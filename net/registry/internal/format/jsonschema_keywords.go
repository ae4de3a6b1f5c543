package format

import (
	"cmp"
	"math"
	"math/big"
	"slices"
	"strings"
)

// This file compares the keywords that apply to numbers, strings and arrays.

// bound is one end of an interval of numbers. A nil value is infinite.
type bound struct {
	value       *big.Rat
	isExclusive bool
}

// The directions in which a bound can exclude numbers.
const (
	below = -1
	above = 1
)

// isWithin reports whether b excludes at least what other does.
func (b bound) isWithin(other bound, direction int) bool {
	if b.value == nil || other.value == nil {
		return other.value == nil
	}
	order := b.value.Cmp(other.value) * direction
	return order < 0 || order == 0 && (b.isExclusive || !other.isExclusive)
}

// tightest returns the strictest bound of the schemas in one direction.
func tightest(direction int, schemas ...*jsonNode) (result bound) {
	for _, n := range schemas {
		bounds := []bound{{n.Minimum, false}, {n.ExclusiveMinimum, true}}
		if direction == above {
			bounds = []bound{{n.Maximum, false}, {n.ExclusiveMaximum, true}}
		}
		for _, b := range bounds {
			if b.isWithin(result, direction) {
				result = b
			}
		}
	}
	return result
}

// isOutOfRange reports whether the numbers of n and of w lie in separate intervals.
func isOutOfRange(n *jsonNode, w alternative) bool {
	both := append(slices.Clip(w.schemas), n)
	low, high := tightest(below, both...), tightest(above, both...)
	if w.types&(integerType|fractionType) == 0 || low.value == nil || high.value == nil {
		return false
	}
	order := low.value.Cmp(high.value)
	return order > 0 || order == 0 && (low.isExclusive || high.isExclusive)
}

// tightened reports a reader's limit that the writer may exceed. keyword is as in Confluent's codes.
func tightened(reader *jsonNode, keyword string, writerHasLimit bool) []incompatibility {
	switch {
	case !writerHasLimit:
		return incompatible(keyword+"_ADDED", reader.where(), "the reader has this constraint, and the writer does not")
	case strings.HasPrefix(keyword, "MAX"):
		keyword += "_DECREASED"
	case strings.HasPrefix(keyword, "MIN"):
		keyword += "_INCREASED"
	default:
		keyword += "_CHANGED"
	}
	return incompatible(keyword, reader.where(), "the reader's constraint does not follow from the writer's")
}

func checkNumber(reader *jsonNode, w alternative) (found []incompatibility) {
	if limit := tightest(below, w.schemas...); !limit.isWithin(tightest(below, reader), below) {
		found = tightened(reader, "MINIMUM", limit.value != nil)
	}
	if limit := tightest(above, w.schemas...); !limit.isWithin(tightest(above, reader), above) {
		found = merge(found, tightened(reader, "MAXIMUM", limit.value != nil))
	}
	if reader.MultipleOf == nil {
		return found
	}
	isMultiple := func(step *big.Rat) bool { return step != nil && new(big.Rat).Quo(step, reader.MultipleOf).IsInt() }
	if w.types == integerType && isMultiple(big.NewRat(1, 1)) || w.has(func(n *jsonNode) bool { return isMultiple(n.MultipleOf) }) {
		return found
	}
	return merge(found, tightened(reader, "MULTIPLE_OF", w.has(func(n *jsonNode) bool { return n.MultipleOf != nil })))
}

func (w alternative) has(match func(*jsonNode) bool) bool {
	return slices.ContainsFunc(w.schemas, match)
}

// span is the allowed number of characters, items or properties.
type span struct{ min, max int }

var anySpan = span{0, math.MaxInt}

func (s span) limitedTo(low, high *int) span {
	return span{max(s.min, *cmp.Or(low, &s.min)), min(s.max, *cmp.Or(high, &s.max))}
}

// checkSpan compares the writer's span with the reader's keywords MIN_name and MAX_name.
func checkSpan(reader *jsonNode, name string, low, high *int, written span) (found []incompatibility) {
	allowed := anySpan.limitedTo(low, high)
	if written.min < allowed.min {
		found = tightened(reader, "MIN_"+name, written.min != anySpan.min)
	}
	if written.max > allowed.max {
		found = merge(found, tightened(reader, "MAX_"+name, written.max != anySpan.max))
	}
	return found
}

func checkString(reader *jsonNode, w alternative) []incompatibility {
	length := anySpan
	for _, n := range w.schemas {
		length = length.limitedTo(n.MinLength, n.MaxLength)
	}
	found := checkSpan(reader, "LENGTH", reader.MinLength, reader.MaxLength, length)
	hasSamePattern := func(n *jsonNode) bool { return n.Pattern != nil && n.Pattern.String() == reader.Pattern.String() }
	if reader.Pattern != nil && !w.has(hasSamePattern) {
		found = merge(found, tightened(reader, "PATTERN", w.has(func(n *jsonNode) bool { return n.Pattern != nil })))
	}
	return found
}

// item returns the schema of an array's position. unevaluatedItems applies to fewer items if other
// subschemas evaluate some, so it then counts for a reader, but not for a writer.
func (n *jsonNode) item(i int, isReader bool) *jsonNode {
	switch {
	case i < len(n.prefix):
		return n.prefix[i]
	case n.rest == nil && (isReader || n.chain == 1 && n.contains == nil):
		return n.unevaluatedItems
	}
	return n.rest
}

func (c *jsonChecker) checkArray(reader *jsonNode, w alternative) (found []incompatibility) {
	count, tuple := anySpan, len(reader.prefix)
	for _, n := range w.schemas {
		count, tuple = count.limitedTo(n.MinItems, n.MaxItems), max(tuple, len(n.prefix))
	}
	// The position after the longest tuple stands for all later ones.
	for i := 0; i <= tuple && i < count.max && !c.exhausted; i++ {
		var written []*jsonNode
		for _, n := range w.schemas {
			written = append(written, n.item(i, false))
		}
		item := reader.item(i, true)
		switch {
		case c.isEmpty(written...):
			count.max = i
		case item != nil && item.types == 0:
			found = merge(found, incompatible("ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL", reader.where(),
				"the reader allows no item at index %d", i))
		default:
			found = merge(found, c.check(item, written...))
		}
	}
	found = merge(found, checkSpan(reader, "ITEMS", reader.MinItems, reader.MaxItems, count))
	if reader.UniqueItems && count.max > 1 && !w.has(func(n *jsonNode) bool { return n.UniqueItems }) {
		found = merge(found, tightened(reader, "UNIQUE_ITEMS", false))
	}
	if reader.contains != nil && !w.has(func(n *jsonNode) bool { return c.impliesContains(reader, n) }) {
		found = merge(found, tightened(reader, "CONTAINS", w.has(func(n *jsonNode) bool { return n.contains != nil })))
	}
	return found
}

func (c *jsonChecker) impliesContains(reader, writer *jsonNode) bool {
	allowed := anySpan.limitedTo(cmp.Or(reader.MinContains, new(1)), reader.MaxContains)
	written := anySpan.limitedTo(cmp.Or(writer.MinContains, new(1)), writer.MaxContains)
	if writer.contains == nil || written.min < allowed.min || written.max > allowed.max {
		return false
	}
	if reader.MaxContains != nil { // a wider schema could match too many items
		return c.equal(reader.contains, writer.contains)
	}
	return c.check(reader.contains, writer.contains) == nil
}
