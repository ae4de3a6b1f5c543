package main

import (
	"fmt"
	"slices"
	"sort"
	"strings"
)

// condition returns a Go expression for version being in v, given that it is in all. "" means
// always, and "false" never.
func (v versions) condition(all versions) string {
	v = v.intersect(all)
	switch {
	case v.empty():
		return "false"
	case v == all:
		return ""
	case v.max == all.max:
		return fmt.Sprintf("version >= %d", v.min)
	case v.min == all.min:
		return fmt.Sprintf("version <= %d", v.max)
	case v.min == v.max:
		return fmt.Sprintf("version == %d", v.min)
	}
	return fmt.Sprintf("version >= %d && version <= %d", v.min, v.max)
}

// outside returns the negation of condition.
func (v versions) outside(all versions) string {
	v = v.intersect(all)
	switch {
	case v.max == all.max:
		return fmt.Sprintf("version < %d", v.min)
	case v.min == all.min:
		return fmt.Sprintf("version > %d", v.max)
	}
	return fmt.Sprintf("(version < %d || version > %d)", v.min, v.max)
}

// parenthesize wraps a condition in parentheses if it needs them as an operand.
func parenthesize(condition string) string {
	if strings.Contains(condition, "||") {
		return "(" + condition + ")"
	}
	return condition
}

// expr returns the condition as a boolean argument.
func (v versions) expr(all versions) string {
	if c := v.condition(all); c != "" {
		return c
	}
	return "true"
}

func (f *field) flexible() string {
	if f.inflexible {
		return "false"
	}
	return "flexible"
}

// usesVersion reports whether a struct's code reads version, apart from a message's range check.
func (s *structure) usesVersion() bool {
	if f := s.def.flexible.condition(s.usedIn); f != "" && f != "false" {
		return true
	}
	for _, f := range s.fields {
		if f.versions.condition(s.usedIn) != "" || f.structure != nil {
			return true
		}
		if !f.nullable.empty() && f.nullable.intersect(f.versions) != f.versions {
			return true
		}
	}
	return false
}

func (s *structure) emitSignature(e *emitter, method, with string) {
	d := s.def
	if s.message != nil {
		e.p("// %s implements [Message].", method)
		e.p("func (m *%s) %s(%s, version int16) {", s.name, method, with)
		e.p("if version < %d || version > %d {", d.versions.min, d.versions.max)
		e.p("%c.badVersion(%q, version)\nreturn\n}", with[0], s.name)
	} else {
		version := "version"
		if !s.usesVersion() {
			version = "_"
		}
		e.p("func (m *%s) %s(%s, %s int16) {", s.name, method, with, version)
	}
}

// withFlexible generates body, preceded by the declaration of flexible if body uses it.
func (e *emitter) withFlexible(s *structure, body func()) {
	before := e.Len()
	body()
	text := string(e.Bytes()[before:])
	if !strings.Contains(text, "flexible") {
		return
	}
	e.Truncate(before)
	if c := s.def.flexible.expr(s.usedIn); c == "true" || c == "false" {
		e.p("const flexible = %s", c)
	} else {
		e.p("flexible := %s", c)
	}
	e.WriteString(text)
}

// tagged returns the tagged fields in the order of their tags.
func (s *structure) tagged() []*field {
	var list []*field
	for _, f := range s.fields {
		if f.tag >= 0 {
			list = append(list, f)
		}
	}
	sort.Slice(list, func(i, j int) bool { return list[i].tag < list[j].tag })
	return list
}

// when generates body under a condition on version.
func (e *emitter) when(condition string, body func()) {
	if condition == "" {
		body()
		return
	}
	e.p("if %s {", condition)
	body()
	e.p("}")
}

func (e *emitter) encode(s *structure) {
	method := "encode"
	if s.message != nil {
		method = "Encode"
	}
	s.emitSignature(e, method, "w *Writer")
	e.withFlexible(s, func() { e.encodeFields(s) })
	e.p("}\n")
}

func (e *emitter) encodeFields(s *structure) {
	all := s.usedIn
	for _, f := range s.fields {
		condition := f.versions.condition(all)
		if f.tag < 0 {
			e.when(condition, func() { e.encodeField(s, f, f.nullable.expr(f.versions.intersect(all))) })
		}
		if condition != "" && !f.ignorable {
			if f.tag < 0 {
				e.Truncate(e.Len() - 1)
				e.p(" else if %s {", f.lossCondition())
			} else {
				e.p("if %s && %s {", f.versions.outside(all), parenthesize(f.lossCondition()))
			}
			e.p("w.absent(%q, version)\n}", s.name+"."+f.name)
		}
	}
	e.encodeTags(s)
}

// lossCondition returns the condition that dropping the field loses data. Null and empty strings
// and arrays are equivalent here.
func (f *field) lossCondition() string {
	if f.nullString() && f.defaultValue == "" {
		return fmt.Sprintf("!m.%s.empty()", f.name)
	}
	if f.array && f.defaultValue == "" {
		return fmt.Sprintf("len(m.%s) > 0", f.name)
	}
	return f.notDefault()
}

func (e *emitter) encodeTags(s *structure) {
	condition := s.def.flexible.condition(s.usedIn)
	if condition == "false" {
		return
	}
	if condition != "" {
		condition = "flexible"
	}
	e.when(condition, func() {
		list := s.tagged()
		if len(list) == 0 {
			e.p("w.Uvarint(0)")
			return
		}
		e.p("tags := uint32(0)")
		for _, f := range list {
			e.when(f.sendCondition(s), func() { e.p("tags++") })
		}
		e.p("w.Uvarint(tags)")
		for _, f := range list {
			e.when(f.sendCondition(s), func() {
				e.p("start := w.beginTag(%d)", f.tag)
				e.encodeField(s, f, f.nullable.expr(f.versions))
				e.p("w.endTag(start)")
			})
		}
	})
}

// sendCondition returns the condition under which a tagged field is sent in a flexible version.
func (f *field) sendCondition(s *structure) string {
	all := s.usedIn.intersect(f.message.flexible)
	if c := f.versions.intersect(all).condition(all); c != "" {
		return c + " && " + parenthesize(f.notDefault())
	}
	return f.notDefault()
}

// presence returns the name of the function that codes a nullable struct's marker, which differs
// within a tagged field.
func (f *field) presence(plain string) string {
	if f.tag >= 0 {
		return plain + "Tagged"
	}
	return plain
}

func (e *emitter) encodeField(s *structure, f *field, nullable string) {
	x, where := "m."+f.name, s.name+"."+f.name
	flexible := f.flexible()
	if !f.array {
		switch {
		case f.nullStruct():
			e.p("if w.%s(%s != nil) {\n%s.encode(w, version)\n}", f.presence("Present"), x, x)
		case f.structure != nil:
			e.p("%s.encode(w, version)", x)
		case f.nullString():
			e.p("w.NullString(%s, %s, %s, %q)", flexible, nullable, x, where)
		case f.typ == "string":
			e.p("w.String(%s, %s, %q)", flexible, x, where)
		case f.typ == "bytes":
			e.p("w.BytesField(%s, %s, %s)", flexible, nullable, x)
		case f.typ == "records":
			e.p("w.Records(%s, %s, %s)", flexible, nullable, x)
		default:
			e.p("w.%s(%s)", basicTypes()[f.typ].method, x)
		}
		return
	}
	if f.nullable.empty() {
		e.p("w.Length(%s, len(%s))", flexible, x)
	} else {
		e.p("w.ArrayLen(%s, %s, %s == nil, len(%s), %q)", flexible, nullable, x, x, where)
	}
	switch {
	case f.structure != nil:
		e.p("for i := range %s {\n%s[i].encode(w, version)\n}", x, x)
	case f.typ == "string":
		e.p("for _, v := range %s {\nw.String(%s, v, %q)\n}", x, flexible, where)
	default:
		e.p("for _, v := range %s {\nw.%s(v)\n}", x, basicTypes()[f.typ].method)
	}
}

func (e *emitter) decode(s *structure) {
	method := "decode"
	if s.message != nil {
		method = "Decode"
	}
	s.emitSignature(e, method, "r *Reader")
	if s.hasReusedArrays() {
		e.p("m.resetForReuse()")
	} else if s.message != nil || s.hasDefault() {
		e.p("m.Default()")
	}
	e.withFlexible(s, func() { e.decodeFields(s) })
	e.p("}\n")
}

// isReused reports whether decoding reuses the field's array.
func (f *field) isReused() bool { return f.array && f.tag < 0 && f.nullable.empty() }

// hasReusedArrays reports whether decoding reuses any array of the struct.
func (s *structure) hasReusedArrays() bool {
	return slices.ContainsFunc(s.fields, (*field).isReused)
}

// prepareReuse generates the resetForReuse method.
func (e *emitter) prepareReuse(s *structure) {
	if !s.hasReusedArrays() {
		return
	}
	e.p("// resetForReuse is Default, except that arrays keep their memory for the next Decode.")
	e.p("func (m *%s) resetForReuse() {", s.name)
	var names, kept []string
	for _, f := range s.fields {
		if f.isReused() {
			names = append(names, "m."+f.name)
			kept = append(kept, "m."+f.name+"[:0]")
		}
	}
	at := make([]string, len(names))
	for i := range at {
		at[i] = fmt.Sprintf("kept%d", i)
	}
	e.p("%s := %s", strings.Join(at, ", "), strings.Join(kept, ", "))
	if s.message != nil || s.hasDefault() {
		e.p("m.Default()")
	} else {
		e.p("*m = %s{}", s.name)
	}
	e.p("%s = %s", strings.Join(names, ", "), strings.Join(at, ", "))
	e.p("}\n")
}

func (e *emitter) decodeFields(s *structure) {
	all := s.usedIn
	for _, f := range s.fields {
		if f.tag < 0 {
			e.when(f.versions.condition(all), func() { e.decodeField(s, f, f.nullable.expr(f.versions.intersect(all))) })
		}
	}
	if condition := s.def.flexible.condition(all); condition != "false" {
		if condition != "" {
			condition = "flexible"
		}
		e.when(condition, func() { e.decodeTags(s) })
	}
}

func (e *emitter) decodeTags(s *structure) {
	list := s.tagged()
	if len(list) == 0 {
		e.p("r.skipTags(%q)", s.name)
		return
	}
	all := s.usedIn.intersect(s.def.flexible)
	e.p("for n := r.tags(%q); n > 0 && r.err == nil; n-- {", s.name)
	e.p("tag, outer := r.enterTag(%q)", s.name)
	e.p("switch {")
	for _, f := range list {
		condition := fmt.Sprintf("tag == %d", f.tag)
		if c := f.versions.intersect(all).condition(all); c != "" {
			condition += " && " + c
		}
		e.p("case %s:", condition)
		e.decodeField(s, f, f.nullable.expr(f.versions))
		e.p("r.leaveTag(outer, %q)", s.name+"."+f.name)
	}
	e.p("default:\nr.skipTag(outer)\n}\n}")
}

func (e *emitter) decodeField(s *structure, f *field, nullable string) {
	x, where := "m."+f.name, s.name+"."+f.name
	flexible := f.flexible()
	if !f.array {
		switch {
		case f.nullStruct():
			size, _ := f.structure.size()
			e.p("%s = nil\nif r.%s(%d, %q) {", x, f.presence("Present"), size, where)
			e.p("%s = new(%s)\n%s.decode(r, version)\n}", x, f.structure.name, x)
		case f.structure != nil:
			e.p("%s.decode(r, version)", x)
		case f.nullString():
			e.p("%s = r.NullString(%s, %s, %q)", x, flexible, nullable, where)
		case f.typ == "string":
			e.p("%s = r.String(%s, %q)", x, flexible, where)
		case f.typ == "bytes":
			e.p("%s = r.Bytes(%s, %s, %q)", x, flexible, nullable, where)
		case f.typ == "records":
			e.p("%s = r.Records(%s, %s, %q)", x, flexible, nullable, where)
		default:
			e.p("%s = r.%s(%q)", x, basicTypes()[f.typ].method, where)
		}
		return
	}
	size, _ := f.elemSize()
	canBeNull := !f.nullable.empty()
	if canBeNull {
		e.p("%s = nil", x)
	}
	e.p("if n := r.ArrayLen(%s, %s, %s, %d, %q); n %s 0 {", flexible, nullable, f.minSizeExpr("flexible"), size, where,
		map[bool]string{true: ">=", false: ">"}[canBeNull])
	if f.isReused() {
		e.p("%s = reuseSlice(%s, n)", x, x)
	} else {
		e.p("%s = make([]%s, n)", x, f.elemType())
	}
	e.p("for i := range %s {", x)
	switch {
	case f.structure != nil:
		e.p("%s[i].decode(r, version)", x)
		e.p("if r.err != nil {\nreturn\n}")
	case f.typ == "string":
		e.p("%s[i] = r.String(%s, %q)", x, flexible, where)
		e.p("if r.err != nil {\nreturn\n}")
	default:
		e.p("%s[i] = r.%s(%q)", x, basicTypes()[f.typ].method, where)
	}
	e.p("}\n}")
}

// minSizeExpr returns an element's minimum encoded size as a Go expression.
func (f *field) minSizeExpr(flexible string) string {
	if s := f.structure; s != nil {
		if size := s.minSizeAt; isConstantSize(s.usedIn, size) {
			return fmt.Sprint(size(s.usedIn.min))
		}
		return fmt.Sprintf("least%s(version)", s.name)
	}
	if f.typ == "string" && !f.inflexible {
		return "minStringBytes(" + flexible + ")"
	}
	return fmt.Sprint(basicTypes()[f.typ].minEncodedSize)
}
