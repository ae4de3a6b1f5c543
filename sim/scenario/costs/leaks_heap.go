package costs

import (
	"reflect"
	"strings"
	"unsafe"
)

// heapCounter counts what a broker has in memory: for each field of the types of core, the elements of all slices and maps in it. It follows every
// pointer that reflection can, so a field that is added to core is counted without a change here.
type heapCounter struct {
	counts  map[string]int // by "package.Type.field"
	visited map[pointerKey]bool
}

// pointerKey is something that a pointer points to.
type pointerKey struct {
	address unsafe.Pointer
	typ     reflect.Type
}

// countElements adds what can be reached from root to the counts.
func countElements(root any, counts map[string]int) {
	c := &heapCounter{counts: counts, visited: make(map[pointerKey]bool)}
	c.walk(reflect.ValueOf(root), "")
}

// walk counts what is in a value that the field holds. The sums do not depend on the order in which maps are walked.
func (c *heapCounter) walk(v reflect.Value, field string) {
	switch v.Kind() {
	case reflect.Pointer:
		if at := (pointerKey{v.UnsafePointer(), v.Type()}); !v.IsNil() && !c.visited[at] {
			c.visited[at] = true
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

func (c *heapCounter) walkFields(v reflect.Value, field string) {
	t := v.Type()
	if path := t.PkgPath(); path != "" && !strings.HasPrefix(path, "barnabas/core") {
		return // the simulated world, or a library
	}
	name, _, _ := strings.Cut(t.String(), "[")
	if name == "storage.ageEntry" || field == "storage.checkpointerState.buffer" {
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
