package explore

import (
	"fmt"
	"reflect"
	"sync"
	"unsafe"
)

// layout says where the parts of a type lie that matter to Copy and to Print.
type layout struct {
	typ       reflect.Type
	kind      reflect.Kind
	fields    []field // of a struct
	elem      *layout // the elements of an array or slice, or what a pointer points to
	length    int     // of an array
	sliceFree bool    // there are no slices in it
}

type field struct {
	offset uintptr
	layout *layout
}

var layouts sync.Map // *layout by reflect.Type

// layoutOf returns a type's layout. Interfaces and functions have none: copies share them, and prints leave them out.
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

// Copy returns a copy of plain data that shares no slice with it. Both share what pointers and interfaces lead to.
func Copy[T any](v *T) *T {
	c := new(T)
	*c = *v
	layoutOf(reflect.TypeFor[T]()).cloneSlices(unsafe.Pointer(c))
	return c
}

// cloneSlices gives every slice at p an array of its own.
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
