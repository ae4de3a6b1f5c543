package explore

import (
	"fmt"
	"reflect"
	"sync"
	"unsafe"
)

// layout describes the memory layout of a type, for Copy and FingerprintOf.
type layout struct {
	typ       reflect.Type
	kind      reflect.Kind
	fields    []field // the fields, if the type is a struct
	elem      *layout // the element type of an array, slice or pointer
	length    int     // the length, if the type is an array
	sliceFree bool    // contains no slices
}

type field struct {
	offset uintptr
	layout *layout
}

var layouts sync.Map // *layout by reflect.Type

// layoutOf returns a type's layout, or nil for interfaces and functions, which copies share and
// fingerprints ignore.
func layoutOf(t reflect.Type) *layout {
	if known, ok := layouts.Load(t); ok {
		return known.(*layout)
	}
	l := &layout{typ: t, kind: t.Kind(), sliceFree: true}
	switch t.Kind() {
	case reflect.Interface, reflect.Func:
		return nil
	case reflect.Struct:
		for i := range t.NumField() {
			if of := layoutOf(t.Field(i).Type); of != nil {
				l.fields = append(l.fields, field{t.Field(i).Offset, of})
				l.sliceFree = l.sliceFree && of.sliceFree
			}
		}
	case reflect.Array:
		l.elem, l.length = layoutOf(t.Elem()), t.Len()
		l.sliceFree = l.elem == nil || l.elem.sliceFree
	case reflect.Slice:
		l.elem, l.sliceFree = layoutOf(t.Elem()), false
	case reflect.Pointer:
		l.elem = layoutOf(t.Elem())
	case reflect.Bool, reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64,
		reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
	default:
		panic(fmt.Sprintf("explore: a world's state can't hold a %v", t))
	}
	layouts.Store(t, l)
	return l
}

// Copy returns a copy of plain data that shares no slices with the original. The targets of
// pointers and interfaces are shared.
func Copy[T any](v *T) *T {
	c := new(T)
	*c = *v
	layoutOf(reflect.TypeFor[T]()).cloneSlices(unsafe.Pointer(c))
	return c
}

// cloneSlices replaces every slice in the value at p with a copy.
func (l *layout) cloneSlices(p unsafe.Pointer) {
	switch {
	case l == nil || l.sliceFree:
	case l.kind == reflect.Struct:
		for _, f := range l.fields {
			f.layout.cloneSlices(unsafe.Add(p, f.offset))
		}
	case l.kind == reflect.Array:
		for i := range l.length {
			l.elem.cloneSlices(unsafe.Add(p, uintptr(i)*l.elem.typ.Size()))
		}
	case l.kind == reflect.Slice:
		old := reflect.NewAt(l.typ, p).Elem()
		if old.IsNil() {
			return
		}
		own := reflect.MakeSlice(l.typ, old.Len(), old.Len())
		reflect.Copy(own, old)
		old.Set(own)
		for i := range own.Len() {
			l.elem.cloneSlices(unsafe.Add(own.UnsafePointer(), uintptr(i)*l.typ.Elem().Size()))
		}
	}
}
