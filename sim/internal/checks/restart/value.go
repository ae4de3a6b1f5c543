package restart

import (
	"fmt"
	"reflect"
	"strings"
)

// value is a part of a broker's state. Unlike a plain reflect.Value, it gives access to unexported
// fields, so that core needs no accessors for this package.
type value struct{ reflect.Value }

func valueOf(x any) value {
	if v, ok := x.(value); ok {
		return v
	}
	return value{reflect.ValueOf(x)}
}

// target follows pointers and interfaces. The result is invalid if one of them is nil.
func (v value) target() value {
	for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
		v.Value = v.Elem()
	}
	return v
}

// addressable returns the value or, if it is an element of a map or an interface, a copy.
func (v value) addressable() value {
	if v.CanAddr() {
		return v
	}
	copied := reflect.New(v.Type()).Elem()
	copied.Set(v.Value)
	return value{copied}
}

func unlock(field reflect.Value) value {
	if field.CanInterface() {
		return value{field}
	}
	return value{reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem()}
}

// at returns the field at a path such as "memory.bytes". It panics if core has no such field.
func (v value) at(path string) value {
	for name := range strings.SplitSeq(path, ".") {
		parent := v.target().addressable()
		field := parent.FieldByName(name)
		if !field.IsValid() {
			panic(fmt.Sprintf("%v has no field %s: update sim/internal/checks/restart", parent.Type(), name))
		}
		v = unlock(field)
	}
	return v
}

// fieldAs returns the field at the path, which must have the type T.
func fieldAs[T any](of any, path string) T { return valueOf(of).at(path).Interface().(T) }

// entries returns the elements of a slice, a map or an ordered.Map by their printed keys.
func (v value) entries() map[string]value {
	if v.Kind() == reflect.Struct {
		v = v.at("values")
	}
	all := make(map[string]value, v.Len())
	for key, element := range v.Seq2() {
		all[fmt.Sprint(key)] = value{element}
	}
	return all
}

// maxPrintedBytes bounds a value in a report.
const maxPrintedBytes = 200

// String prints the value without addresses, which would differ between two runs of a seed.
func (v value) String() string {
	text := v.print(3)
	if len(text) > maxPrintedBytes {
		return strings.ToValidUTF8(text[:maxPrintedBytes], "") + "…"
	}
	return text
}

func (v value) print(depth int) string {
	var parts []string
	switch v = v.target(); {
	case !v.IsValid():
		return "none"
	case v.Type() == reflect.TypeFor[value]():
		return valueOf(v.Interface()).print(depth)
	case v.Kind() == reflect.String:
		return fmt.Sprintf("%q", v.Value)
	case v.Kind() <= reflect.Complex128:
		return fmt.Sprint(v.Value)
	case v.isBytes():
		return fmt.Sprintf("0x%x", v.addressable().Bytes())
	case v.Kind() == reflect.Map:
		return fmt.Sprintf("%d entries", v.Len())
	case depth == 0:
	case v.Kind() == reflect.Struct:
		for field, own := range v.addressable().Fields() {
			if !own.IsZero() {
				parts = append(parts, field.Name+":"+unlock(own).print(depth-1))
			}
		}
		return "{" + strings.Join(parts, " ") + "}"
	case v.Kind() == reflect.Slice || v.Kind() == reflect.Array:
		for i := range min(v.Len(), maxPrintedBytes) {
			parts = append(parts, value{v.Index(i)}.print(depth-1))
		}
		return "[" + strings.Join(parts, " ") + "]"
	}
	return "…"
}

func (v value) isBytes() bool {
	return (v.Kind() == reflect.Slice || v.Kind() == reflect.Array) && v.Type().Elem().Kind() == reflect.Uint8
}

// disconnect clears the callbacks and pointers in a copy of the live node's options, through which the
// recovered node could change the live one.
func disconnect(options any) {
	for _, field := range reflect.ValueOf(options).Elem().Fields() {
		if kind := field.Kind(); kind == reflect.Func || kind == reflect.Pointer || kind == reflect.Interface {
			field.SetZero()
		}
	}
}
