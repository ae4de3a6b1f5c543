package violation

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// This file describes, for the detail of a violation, how a value differs from the expected
// one. It names the fields that differ instead of printing structs.

// MismatchPrefix begins a list of differing fields, which extends to the end of a message. Signatures omit
// the list, because one bug can affect different fields in different seeds.
const MismatchPrefix = "mismatch in "

// maxListed bounds the differences in one message.
const maxListed = 6

// Mismatch describes two values of one type: "got 2, want 3" for simple values, and
// "mismatch in leader: got 2, want 3; isr: got [2], want [2 3]" for those that contain structs.
func Mismatch(got, want any) string {
	found := compare(nil, "", reflect.ValueOf(got), reflect.ValueOf(want))
	if len(found) == 0 || found[0].path == "" {
		return fmt.Sprintf("got %+v, want %+v", got, want)
	}
	return list(found)
}

// Mismatches is like Of for values of different types. Its arguments are a name, the actual value and
// the expected one, for each field. Equal fields are omitted.
func Mismatches(nameGotWant ...any) string {
	var found []difference
	for field := range slices.Chunk(nameGotWant, 3) {
		found = compare(found, fmt.Sprint(field[0]), reflect.ValueOf(field[1]), reflect.ValueOf(field[2]))
	}
	return list(found)
}

type difference struct{ path, got, want string }

func list(found []difference) string {
	var parts []string
	for _, d := range found[:min(len(found), maxListed)] {
		parts = append(parts, fmt.Sprintf("%s: got %s, want %s", strings.TrimPrefix(d.path, "."), d.got, d.want))
	}
	if len(found) > maxListed {
		parts = append(parts, fmt.Sprintf("and %d more", len(found)-maxListed))
	}
	return MismatchPrefix + strings.Join(parts, "; ")
}

// compare appends the differences between two values. A value that is missing is invalid.
func compare(found []difference, path string, got, want reflect.Value) []difference {
	if !got.IsValid() || !want.IsValid() || got.Type() != want.Type() || !hasFields(got.Type()) {
		if g, w := format(got), format(want); g != w {
			found = append(found, difference{path, g, w})
		}
		return found
	}
	switch got.Kind() {
	case reflect.Pointer:
		return compare(found, path, got.Elem(), want.Elem())
	case reflect.Struct:
		for i := range got.NumField() {
			found = compare(found, path+"."+got.Type().Field(i).Name, got.Field(i), want.Field(i))
		}
	case reflect.Map:
		keys := make(map[string]reflect.Value)
		for _, key := range append(got.MapKeys(), want.MapKeys()...) {
			keys[format(key)] = key
		}
		for _, name := range slices.Sorted(maps.Keys(keys)) {
			found = compare(found, path+"["+name+"]", got.MapIndex(keys[name]), want.MapIndex(keys[name]))
		}
	default:
		for i := range max(got.Len(), want.Len()) {
			found = compare(found, fmt.Sprintf("%s[%d]", path, i), element(got, i), element(want, i))
		}
	}
	return found
}

// hasFields reports whether a type is a map, or has structs that are not formatted by a method.
func hasFields(t reflect.Type) bool {
	if t.Implements(reflect.TypeFor[fmt.Stringer]()) || t.Implements(reflect.TypeFor[error]()) {
		return false
	}
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array:
		return hasFields(t.Elem())
	default:
		return t.Kind() == reflect.Struct || t.Kind() == reflect.Map
	}
}

func element(list reflect.Value, i int) reflect.Value {
	if i >= list.Len() {
		return reflect.Value{}
	}
	return list.Index(i)
}

func format(v reflect.Value) string {
	switch {
	case !v.IsValid():
		return "none"
	case v.Kind() == reflect.String, v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		return fmt.Sprintf("%q", v)
	case v.Kind() == reflect.Pointer && !v.IsNil() && v.Elem().Kind() != reflect.Struct:
		return format(v.Elem())
	}
	return fmt.Sprintf("%+v", v)
}
