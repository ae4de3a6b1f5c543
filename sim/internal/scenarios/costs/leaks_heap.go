package costs

import (
	"reflect"
	"strings"
	"unsafe"
)

// heapCounter measures a broker's memory. For each struct field in core, it counts the elements of
// the slices and maps that the field holds. It follows pointers by reflection, so new fields are
// counted automatically.
type heapCounter struct {
	counts  map[string]int // by "package.Type.field"
	visited map[pointerKey]bool
}

// pointerKey identifies the target of a pointer.
type pointerKey struct {
	address unsafe.Pointer
	typ     reflect.Type
}

// countElements adds the elements reachable from root to counts.
func countElements(root any, counts map[string]int) {
	c := &heapCounter{counts: counts, visited: make(map[pointerKey]bool)}
	c.walk(reflect.ValueOf(root), "")
}

// walk counts the elements of a value held by the named field. The totals do not depend on map
// iteration order.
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
		for i := 0; v.Type().Elem().Kind() > reflect.Complex128 && i < v.Len(); i++ { // skip numeric elements
			c.walk(v.Index(i), field)
		}
	}
}

func (c *heapCounter) walkFields(v reflect.Value, field string) {
	t := v.Type()
	if path := t.PkgPath(); path != "" && !strings.HasPrefix(path, "barnabas/core") {
		return // simulator or library state
	}
	name, _, _ := strings.Cut(t.String(), "[")
	if name == "storage.ageEntry" || field == "storage.checkpointerState.buffer" {
		return // these retain deleted logs until the journal advances
	}
	if name == "ordered.Queue" { // a queue's slice still has the slots of removed elements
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
