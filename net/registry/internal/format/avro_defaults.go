package format

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
)

// checkDefaults validates the default values in root and the types below it, except those in skip.
func checkDefaults(root *avroType, skip map[*avroType]bool) error {
	var b budget
	seen := map[*avroType]bool{}
	maps.Copy(seen, skip)
	for queue := []*avroType{root}; len(queue) > 0; queue = queue[1:] {
		t := queue[0]
		if t == nil || seen[t] {
			continue
		}
		seen[t] = true
		queue = append(append(queue, t.element), t.branches...)
		for _, f := range t.fields {
			queue = append(queue, f.typ)
			switch {
			case !f.hasDefault || isValidFieldDefault(f, &b):
			case b.exhausted:
				return tooLargef("the default of field %s.%s is recursive, or expands to too many values", t.name, f.name)
			default:
				return invalidf("the default of field %s.%s is not a valid %s: %s", t.name, f.name, f.typ.label(),
					formatJSON(f.defaultValue, false))
			}
		}
	}
	return nil
}

// isValidFieldDefault also accepts a floating-point number in a string, which is how NaN is written.
func isValidFieldDefault(f *avroField, b *budget) bool {
	if s, ok := f.defaultValue.(string); ok && (f.typ.kind == "float" || f.typ.kind == "double") {
		_, err := strconv.ParseFloat(s, 64)
		return err == nil
	}
	return isValidDefault(f.typ, f.defaultValue, b)
}

// isValidDefault checks only the kind of a JSON value, as Apache Avro does. A record's default may
// omit the fields that have their own, and so can be exponentially larger than its text.
func isValidDefault(t *avroType, value any, b *budget) bool {
	defer b.leave()
	if !b.enter() {
		return false
	}
	if t.kind == "union" {
		return slices.ContainsFunc(t.branches, func(branch *avroType) bool { return isValidDefault(branch, value, b) })
	}
	switch v := value.(type) {
	case bool:
		return t.kind == "boolean"
	case string:
		return b.spend(len(v)/64) && (t.kind == "string" || t.kind == "bytes" || t.kind == "enum" || t.kind == "fixed")
	case json.Number:
		n, err := strconv.ParseInt(string(v), 10, 64)
		return t.kind == "float" || t.kind == "double" ||
			err == nil && (t.kind == "long" || t.kind == "int" && n == int64(int32(n)))
	case []any:
		return t.kind == "array" && all(v, func(item any) bool { return isValidDefault(t.element, item, b) })
	case *object:
		if t.kind == "map" {
			return all(v.keys, func(key string) bool { return isValidDefault(t.element, v.values[key], b) })
		}
		return t.kind == "record" && all(t.fields, func(f *avroField) bool {
			if v.has(f.name) {
				return isValidDefault(f.typ, v.values[f.name], b)
			}
			return f.hasDefault && isValidFieldDefault(f, b)
		})
	}
	return t.kind == "null"
}
