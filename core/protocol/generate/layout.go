package main

// basicType describes a type that is not a struct.
type basicType struct {
	goType         string
	method         string // the Reader and Writer method, for types without a length or null
	minEncodedSize int    // in non-flexible versions
	size           int    // bytes in memory, on 64-bit machines
	align          int
}

func basicTypes() map[string]basicType {
	return map[string]basicType{
		"bool":    {"bool", "Bool", 1, 1, 1},
		"int8":    {"int8", "Int8", 1, 1, 1},
		"int16":   {"int16", "Int16", 2, 2, 2},
		"uint16":  {"uint16", "Uint16", 2, 2, 2},
		"error":   {"Error", "Error", 2, 2, 2},
		"int32":   {"int32", "Int32", 4, 4, 4},
		"uint32":  {"uint32", "Uint32", 4, 4, 4},
		"int64":   {"int64", "Int64", 8, 8, 8},
		"float64": {"float64", "Float64", 8, 8, 8},
		"uuid":    {"UUID", "UUID", 16, 16, 1},
		"string":  {"string", "", 2, 16, 8},
		"bytes":   {"[]byte", "", 4, 24, 8},
		"records": {"Records", "", 4, 48, 8},
	}
}

// goType is the field's type in Go.
func (f *field) goType() string {
	t := f.elemType()
	if f.array {
		t = "[]" + t
	}
	return t
}

// elemType is the type of the field, or of the array's elements.
func (f *field) elemType() string {
	switch {
	case f.nullStruct():
		return "*" + f.structure.name
	case f.structure != nil:
		return f.structure.name
	case f.nullString():
		return "NullString"
	}
	return basicTypes()[f.typ].goType
}

func (f *field) nullString() bool { return f.typ == "string" && !f.array && !f.nullable.empty() }

// nullStruct reports whether the field is a pointer to its struct.
func (f *field) nullStruct() bool { return f.structure != nil && !f.array && !f.nullable.empty() }

// elemSize returns an element's size in memory, which is charged to the budget, and its alignment.
func (f *field) elemSize() (size, align int) {
	if f.nullStruct() {
		return 8, 8
	}
	if f.structure != nil {
		return f.structure.size()
	}
	if f.nullString() {
		return 24, 8
	}
	b := basicTypes()[f.typ]
	return b.size, b.align
}

// size returns a struct's size and alignment in Go.
func (s *structure) size() (size, align int) {
	align = 1
	for _, f := range s.fields {
		n, a := f.elemSize()
		if f.array {
			n, a = 24, 8
		}
		size = (size+a-1)/a*a + n
		align = max(align, a)
	}
	return (size + align - 1) / align * align, align
}

// minElemSize returns the minimum encoded size of the field, or of one of its elements.
func (f *field) minElemSize(version int) int {
	flexible := f.flexibleIn(version)
	if f.nullStruct() {
		return 1 // the null marker
	}
	if f.structure != nil {
		return f.structure.minEncodedSize(version, flexible)
	}
	if flexible && basicTypes()[f.typ].method == "" {
		return 1
	}
	return basicTypes()[f.typ].minEncodedSize
}

func (f *field) flexibleIn(version int) bool {
	return f.message.flexible.contains(version) && !f.inflexible
}

// minEncodedSize returns the minimum encoded size of a struct.
func (s *structure) minEncodedSize(version int, flexible bool) int {
	n := 0
	if flexible {
		n = 1 // the number of tagged fields
	}
	for _, f := range s.fields {
		switch {
		case !f.versions.contains(version) || f.tag >= 0:
		case f.array && flexible:
			n++
		case f.array:
			n += 4
		default:
			n += f.minElemSize(version)
		}
	}
	return n
}
