package costs

import (
	"reflect"
	"strings"
	"unsafe"
)

// census counts what a broker has in memory: for each field of the types of core, the elements of all slices and maps in it. It follows every
// pointer that reflection can, so a field that is added to core is counted without a change here.
type census struct {
	counts map[string]int // by "package.Type.field"
	seen   map[visit]bool
}

// visit is something that a pointer points to.
type visit struct {
	at unsafe.Pointer
	of reflect.Type
}

// count adds what can be reached from root to the counts.
func count(root any, counts map[string]int) {
	c := &census{counts: counts, seen: make(map[visit]bool)}
	c.walk(reflect.ValueOf(root), "")
}

// walk counts what is in a value that the field holds. The sums do not depend on the order in which maps are walked.
func (c *census) walk(v reflect.Value, field string) {
	switch v.Kind() {
	case reflect.Pointer:
		if at := (visit{v.UnsafePointer(), v.Type()}); !v.IsNil() && !c.seen[at] {
			c.seen[at] = true
			c.walk(v.Elem(), field)
		}
	case reflect.Interface:
		c.walk(v.Elem(), field)
	case reflect.Struct:
		c.walkFields(v, field)
	case reflect.Map:
		c.counts[field] += v.Len()
		for all := v.MapRange(); all.Next(); {
			c.walk(all.Value(), field)
		}
	case reflect.Slice, reflect.Array:
		if v.Kind() == reflect.Slice {
			c.counts[field] += v.Len()
		}
		for i := 0; v.Type().Elem().Kind() > reflect.Complex128 && i < v.Len(); i++ { // numbers hold nothing more
			c.walk(v.Index(i), field)
		}
	}
}

func (c *census) walkFields(v reflect.Value, field string) {
	t := v.Type()
	if path := t.PkgPath(); path != "" && !strings.HasPrefix(path, "barnabas/core") {
		return // the simulated world, or a library
	}
	name, _, _ := strings.Cut(t.String(), "[")
	if name == "storage.ageing" || field == "storage.Directory.firstPiece" {
		return // these lists have deleted logs until the journal has moved on
	}
	if name == "ordered.Queue" { // its slice has room for elements that are gone
		c.walk(v.FieldByName("items").Slice(int(v.FieldByName("head").Int()), v.FieldByName("items").Len()), field)
		return
	}
	for i := range t.NumField() {
		if kind := v.Field(i).Kind(); kind <= reflect.Complex128 || kind == reflect.String || kind == reflect.Func {
			continue
		}
		if strings.HasPrefix(name, "ordered.") {
			c.walk(v.Field(i), field)
		} else {
			c.walk(v.Field(i), name+"."+t.Field(i).Name)
		}
	}
}
