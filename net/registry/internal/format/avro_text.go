package format

import (
	"encoding/json"
	"slices"
	"strconv"
)

// text returns what Java's Schema.toString does, which is the text that Confluent's registry stores.
func (s *avroSchema) text(normalize bool) string {
	return avroPrinter{normalize: normalize}.print(s.root, s.imported)
}

// definition returns the normalized text of a named type, in which all other types are names.
func (t *avroType) definition() string {
	p := avroPrinter{normalize: true, define: func(*avroType) bool { return false }}
	return formatJSON(p.namedJSON(t, ""), false)
}

// avroPrinter converts types back to JSON values.
type avroPrinter struct {
	normalize      bool                 // write full names, and sort properties and aliases
	respellNumbers bool                 // only with normalize
	define         func(*avroType) bool // whether this occurrence of a named type is its definition
}

// print defines each named type where it first occurs, unless it is imported.
func (p avroPrinter) print(root *avroType, imported map[*avroType]bool) string {
	defined := map[*avroType]bool{}
	p.define = func(t *avroType) bool {
		first := !defined[t] && !imported[t]
		defined[t] = true
		return first
	}
	return formatJSON(p.typeJSON(root, ""), false)
}

func (p avroPrinter) typeJSON(t *avroType, space string) any {
	switch {
	case t.isNamed() && p.define(t):
		return p.namedJSON(t, space)
	case t.isNamed():
		return p.nameIn(t.name, space)
	case t.kind == "union":
		branches := make([]any, len(t.branches))
		for i, branch := range t.branches {
			branches[i] = p.typeJSON(branch, space)
		}
		return branches
	case t.element == nil && t.properties == nil:
		return t.kind
	}
	o := newObject()
	o.set("type", t.kind)
	if t.element != nil {
		o.set(t.elementKey(), p.typeJSON(t.element, space))
	}
	p.addProperties(o, t.properties)
	return o
}

// nameIn returns how n is written inside the given namespace.
func (p avroPrinter) nameIn(n avroName, space string) string {
	isKeyword := slices.Contains(avroPrimitives, n.short) ||
		slices.Contains([]string{"record", "enum", "fixed", "array", "map", "union"}, n.short)
	if n.space == space && !p.normalize && !isKeyword {
		return n.short
	}
	return n.String()
}

func (p avroPrinter) namedJSON(t *avroType, space string) *object {
	o := newObject()
	o.set("type", t.kind)
	if t.isError {
		o.set("type", "error")
	}
	o.set("name", t.name.short)
	if t.name.space != space {
		o.set("namespace", t.name.space)
	}
	if t.doc != nil {
		o.set("doc", t.doc)
	}
	switch t.kind {
	case "record":
		fields := make([]any, len(t.fields))
		for i, f := range t.fields {
			fields[i] = p.fieldJSON(f, t.name.space)
		}
		o.set("fields", fields)
	case "enum":
		o.set("symbols", jsonStrings(t.symbols))
		if t.enumDefault != nil {
			o.set("default", t.enumDefault)
		}
	case "fixed":
		o.set("size", json.Number(strconv.Itoa(t.size)))
	}
	p.addProperties(o, t.properties)
	var aliases []string
	for _, alias := range t.aliases {
		if alias.space == "" && t.name.space != "" {
			aliases = append(aliases, "."+alias.short)
		} else {
			aliases = append(aliases, p.nameIn(alias, t.name.space))
		}
	}
	p.addAliases(o, distinct(aliases))
	return o
}

func (p avroPrinter) fieldJSON(f *avroField, space string) *object {
	o := newObject()
	o.set("name", f.name)
	o.set("type", p.typeJSON(f.typ, space))
	if f.doc != nil {
		o.set("doc", f.doc)
	}
	if f.hasDefault {
		o.set("default", p.value(f.defaultValue, f.typ.kind == "float" || f.typ.kind == "double"))
	}
	if f.order != "ascending" {
		o.set("order", f.order)
	}
	p.addAliases(o, f.aliases)
	p.addProperties(o, f.properties)
	return o
}

func (p avroPrinter) addAliases(o *object, aliases []string) {
	if p.normalize {
		aliases = slices.Sorted(slices.Values(aliases))
	}
	if len(aliases) > 0 {
		o.set("aliases", jsonStrings(aliases))
	}
}

func (p avroPrinter) addProperties(o, properties *object) {
	if properties == nil {
		return
	}
	keys := properties.keys
	if p.normalize {
		keys = slices.Sorted(slices.Values(keys))
	}
	for _, key := range keys {
		o.set(key, p.value(properties.values[key], false))
	}
}

// value returns a default or a property, with sorted keys if the printer normalizes.
func (p avroPrinter) value(v any, isFloat bool) any {
	if !p.normalize {
		return v
	}
	if p.respellNumbers {
		v = respell(v, isFloat)
	}
	return json.Number(formatJSON(v, true)) // appendJSON copies a Number verbatim
}
