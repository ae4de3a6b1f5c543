package restart

import (
	"bytes"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// difference is a field that a restart changes.
type difference struct {
	field           string // as the table of volatile fields would name it
	path            string
	live, recovered string
}

func (d difference) String() string {
	return fmt.Sprintf("%s: %s is %s, but recovers as %s", d.field, d.path, d.live, d.recovered)
}

// comparison walks the state of a live node and that of its recovered copy. It ignores functions, and
// does not tell a nil slice or map from an empty one.
type comparison struct {
	moment
	differences []difference    // the first of each field
	usedRows    map[string]bool // the keys of rowsByName that the walk has reached
	visited     map[[2]any]bool // pairs of pointers
	path        []string
}

// pair is a struct of the live node, and the same struct of the copy.
type pair struct {
	*moment
	live, recovered value
}

// compare compares two roots of the state.
func (c *comparison) compare(name string, live, recovered any) {
	c.visited = make(map[[2]any]bool)
	c.descend(name, name, valueOf(live), valueOf(recovered))
}

// descend compares two values that lie one step further along the path, within the named field.
func (c *comparison) descend(step, field string, live, recovered value) {
	c.path = append(c.path, step)
	isEqual := c.walk(field, live, recovered)
	if !isEqual && !slices.ContainsFunc(c.differences, func(d difference) bool { return d.field == field }) {
		path := strings.Trim(strconv.Quote(strings.Join(c.path, "")), `"`) // keys may have control characters
		c.differences = append(c.differences, difference{field, path, live.String(), recovered.String()})
	}
	c.path = c.path[:len(c.path)-1]
}

// walk returns false if the two values differ as a whole. It records the differences of their parts.
func (c *comparison) walk(field string, live, recovered value) bool {
	switch {
	case !live.IsValid() || !recovered.IsValid():
		return live.IsValid() == recovered.IsValid()
	case live.Type() != recovered.Type():
		return false
	case live.Type() == reflect.TypeFor[value](): // in the result of a row's view
		return c.walk(field, valueOf(live.Interface()), valueOf(recovered.Interface()))
	case live.isBytes():
		return bytes.Equal(live.addressable().Bytes(), recovered.addressable().Bytes())
	}
	switch live.Kind() {
	case reflect.Func:
	case reflect.Pointer:
		pointers := [2]any{live.Interface(), recovered.Interface()}
		if c.visited[pointers] {
			return true
		}
		c.visited[pointers] = true
		fallthrough
	case reflect.Interface:
		return c.walk(field, value{live.Elem()}, value{recovered.Elem()})
	case reflect.Slice, reflect.Array:
		c.walkList(field, live, recovered)
	case reflect.Map:
		c.walkMap(field, live.entries(), recovered.entries())
	case reflect.Struct:
		if nameOf(live.Type()) == "ordered.Map" {
			c.walkMap(field, live.entries(), recovered.entries())
		} else {
			c.walkStruct(pair{&c.moment, live.addressable(), recovered.addressable()})
		}
	default:
		return live.Equal(recovered.Value)
	}
	return true
}

func (c *comparison) walkList(field string, live, recovered value) {
	element := func(list value, i int) value {
		if i >= list.Len() {
			return value{}
		}
		return value{list.Index(i)}
	}
	for i := range max(live.Len(), recovered.Len()) {
		c.descend("["+strconv.Itoa(i)+"]", field, element(live, i), element(recovered, i))
	}
}

func (c *comparison) walkMap(field string, live, recovered map[string]value) {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(live)), maps.Keys(recovered))
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		c.descend("["+key+"]", field, live[key], recovered[key])
	}
}

func (c *comparison) walkStruct(p pair) {
	for i, f := range fieldsOf(p.live.Type()) {
		if f.row != nil {
			c.usedRows[f.rowName] = true
		}
		switch r := f.row; {
		case r != nil && r.isVolatile(p):
		case r != nil && r.view != nil:
			c.descend(f.step, f.name, valueOf(r.view(p, p.live)), valueOf(r.view(p, p.recovered)))
		case p.live.Field(i).Kind() <= reflect.Complex128 && p.live.Field(i).Equal(p.recovered.Field(i)): // a fast path
		default:
			c.descend(f.step, f.name, unlock(p.live.Field(i)), unlock(p.recovered.Field(i)))
		}
	}
}

// structField is a field with its row in the table of volatile fields.
type structField struct {
	name, step string // such as "storage.Log.bytes" and ".bytes"
	rowName    string
	row        *row // nil if the field is always compared
}

var structFields sync.Map // a cache from reflect.Type to []structField

func fieldsOf(t reflect.Type) (fields []structField) {
	if cached, ok := structFields.Load(t); ok {
		return cached.([]structField)
	}
	for field := range t.Fields() {
		f := structField{name: nameOf(t) + "." + field.Name, step: "." + field.Name}
		if f.rowName = f.name; rowsByName[f.name] == nil {
			f.rowName = nameOf(field.Type)
		}
		f.row = rowsByName[f.rowName]
		fields = append(fields, f)
	}
	structFields.Store(t, fields)
	return fields
}

// nameOf returns the name of a type, or of the type that it points to, without type arguments.
func nameOf(t reflect.Type) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(t.String(), "*"), "[")
	return name
}
