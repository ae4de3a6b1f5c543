package main

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// versions is an inclusive range.
type versions struct{ min, max int }

// openEnded is the end of a range written 3+.
const openEnded = math.MaxInt16

func (v versions) contains(version int) bool { return v.min <= version && version <= v.max }
func (v versions) empty() bool               { return v.min > v.max }

func (v versions) intersect(o versions) versions {
	return versions{max(v.min, o.min), min(v.max, o.max)}
}

// noVersions returns the empty range.
func noVersions() versions { return versions{1, 0} }

// definition is the definition of one API, record, key, value or header.
type definition struct {
	kind       string // api, record, control, key, value, data or header
	topic      string // for keys and values: the internal topic
	key        int
	name       string
	versions   versions
	flexible   versions
	advertised versions
	hot        bool         // generate straight-line code
	messages   []*structure // the request and the response, or the only message
}

// structure becomes a Go struct.
type structure struct {
	name    string
	fields  []*field
	message *definition // set for top-level structs
	def     *definition
	usedIn  versions // the versions in which the struct occurs
	element bool     // the struct is an array element
}

// field becomes a field of a Go struct.
type field struct {
	message      *definition
	name         string
	typ          string     // without []
	array        bool       // the field is an array of typ
	structure    *structure // set if typ is a struct
	versions     versions
	nullable     versions
	defaultValue string // as written; "" is Kafka's zero
	tag          int    // -1 if not tagged
	inflexible   bool
	ignorable    bool
	release      string // that added an extension; "" for Kafka's fields
	purpose      string // the comment on its line
}

// parse parses one file. It yields one definition, or two for the key and value of an internal
// topic.
func parse(text string) ([]*definition, error) {
	p := &parser{structs: map[string]*structure{}}
	for i, line := range strings.Split(text, "\n") {
		line, p.comment, _ = strings.Cut(line, "#")
		line = strings.TrimRight(line, " ")
		if line == "" {
			continue
		}
		if err := p.parseLine(line); err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
	}
	if p.def == nil {
		return nil, fmt.Errorf("empty")
	}
	for _, d := range p.defs {
		if len(d.messages) == 0 {
			return nil, fmt.Errorf("%s is missing", d.name)
		}
		for _, m := range d.messages {
			if err := m.finish(); err != nil {
				return nil, err
			}
		}
	}
	for _, s := range p.structs {
		if len(s.fields) == 0 {
			return nil, fmt.Errorf("struct %s has no fields", s.name)
		}
	}
	return p.defs, nil
}

// finish narrows the versions of a message's fields to those in which their structs occur.
func (s *structure) finish() error {
	s.usedIn = s.def.versions
	s.computeUsedVersions()
	for _, s := range structures(s) {
		for _, f := range s.fields {
			f.versions = f.versions.intersect(s.usedIn)
			f.nullable = f.nullable.intersect(f.versions)
			if err := f.checkMinSize(); err != nil {
				return err
			}
		}
	}
	return nil
}

// computeUsedVersions computes the versions in which each nested struct occurs: those of its field,
// intersected with those of the enclosing struct.
func (s *structure) computeUsedVersions() {
	for _, f := range s.fields {
		if sub := f.structure; sub != nil {
			v := f.versions.intersect(s.usedIn)
			if !sub.usedIn.empty() {
				v = versions{min(sub.usedIn.min, v.min), max(sub.usedIn.max, v.max)}
			}
			sub.usedIn = v
			sub.computeUsedVersions()
		}
	}
}

type parser struct {
	defs    []*definition
	def     *definition  // the definition that receives fields
	stack   []*structure // the enclosing structs, outermost first
	structs map[string]*structure
	comment string // of the current line
}

func (p *parser) parseLine(line string) error {
	words := strings.Fields(line)
	indent := len(line) - len(strings.TrimLeft(line, " "))
	switch {
	case p.def == nil:
		return p.parseHeader(words)
	case indent == 0 && p.def.kind == "api" && (line == "request" || line == "response"):
		p.beginMessage(p.def.name + strings.ToUpper(line[:1]) + line[1:])
		return nil
	case indent == 0 && p.def.topic != "" && (line == "key" || line == "value"):
		p.def = p.defs[map[string]int{"key": 0, "value": 1}[line]]
		p.beginMessage(p.def.name)
		return nil
	case indent == 0 || indent%2 != 0 || indent/2 > len(p.stack):
		return fmt.Errorf("%q is indented incorrectly", words[0])
	}
	p.stack = p.stack[:indent/2]
	f, err := p.parseField(words)
	if err != nil {
		return err
	}
	owner := p.stack[len(p.stack)-1]
	for _, other := range owner.fields {
		if other.name == f.name {
			return fmt.Errorf("%s has a duplicate field %s", owner.name, f.name)
		}
		if other.tag >= 0 && other.tag == f.tag {
			return fmt.Errorf("%s has a duplicate tag %d", owner.name, f.tag)
		}
	}
	f.purpose = strings.TrimSpace(p.comment)
	if err := p.checkExtension(f); err != nil {
		return err
	}
	owner.fields = append(owner.fields, f)
	if f.structure != nil && len(f.structure.fields) == 0 {
		p.stack = append(p.stack, f.structure)
	}
	return nil
}

// parseHeader reads the first line.
func (p *parser) parseHeader(words []string) error {
	d := &definition{kind: words[0], key: -1, flexible: noVersions()}
	words = words[1:]
	switch d.kind {
	case "api", "record", "control":
		key, err := strconv.Atoi(words[0])
		if err != nil {
			return err
		}
		d.key, words = key, words[1:]
	case "internal":
		key, err := strconv.Atoi(words[1])
		if err != nil {
			return err
		}
		d.topic, d.key, words = words[0], key, words[2:]
	case "header", "data":
	default:
		return fmt.Errorf("unknown kind %q", d.kind)
	}
	d.name = words[0]
	var err error
	if d.versions, err = parseVersions(words[1]); err != nil {
		return err
	}
	d.advertised = d.versions
	words, d.hot = withoutHot(words)
	for words = words[2:]; len(words) > 1; words = words[2:] {
		v, err := parseVersions(words[1])
		if err != nil {
			return err
		}
		switch words[0] {
		case "flexible":
			d.flexible = v
		case "advertised":
			d.advertised = versions{v.min, d.versions.max}
		default:
			return fmt.Errorf("unknown word %q", words[0])
		}
	}
	p.def, p.defs = d, []*definition{d}
	switch d.kind {
	case "api":
	case "internal":
		// A key has a single version, 0, which is not flexible.
		key := &definition{kind: "key", topic: d.topic, key: d.key, name: d.name + "Key", flexible: noVersions()}
		d.kind, d.name = "value", d.name+"Value"
		p.defs = []*definition{key, d}
	default:
		p.beginMessage(d.name)
	}
	return nil
}

// withoutHot removes a trailing "hot" and reports whether there was one.
func withoutHot(words []string) ([]string, bool) {
	if last := len(words) - 1; words[last] == "hot" {
		return words[:last], true
	}
	return words, false
}

func (p *parser) beginMessage(name string) {
	s := &structure{name: name, message: p.def, def: p.def}
	p.def.messages = append(p.def.messages, s)
	p.stack = []*structure{s}
}

// parseField reads a field's line.
func (p *parser) parseField(words []string) (*field, error) {
	if len(p.stack) == 0 || len(words) < 2 {
		return nil, fmt.Errorf("%q is not a field", strings.Join(words, " "))
	}
	f := &field{message: p.def, name: words[0], versions: p.def.versions, nullable: noVersions(), tag: -1}
	f.typ, f.array = strings.TrimPrefix(words[1], "[]"), strings.HasPrefix(words[1], "[]")
	words = words[2:]
	if len(words) > 0 && isVersions(words[0]) {
		v, err := parseVersions(words[0])
		if err != nil {
			return nil, err
		}
		f.versions, words = v.intersect(p.def.versions), words[1:]
	}
	if err := f.parseOptions(words); err != nil {
		return nil, err
	}
	if f.typ[0] >= 'A' && f.typ[0] <= 'Z' {
		if p.structs[f.typ] == nil {
			p.structs[f.typ] = &structure{name: f.typ, def: p.def, usedIn: noVersions()}
		}
		f.structure = p.structs[f.typ]
		f.structure.element = f.structure.element || f.array
	}
	return f, p.check(f)
}

func (f *field) parseOptions(words []string) error {
	for len(words) > 0 {
		word := words[0]
		words = words[1:]
		switch word {
		case "ignorable":
			f.ignorable = true
		case "inflexible":
			f.inflexible = true
		case "null":
			f.nullable = f.versions
			if len(words) > 0 && isVersions(words[0]) {
				v, err := parseVersions(words[0])
				if err != nil {
					return err
				}
				f.nullable, words = v.intersect(f.versions), words[1:]
			}
		case "=", "tag", "extension":
			if len(words) == 0 {
				return fmt.Errorf("missing value after %q", word)
			}
			if word == "=" {
				f.defaultValue = words[0]
			} else if word == "extension" {
				f.release = words[0]
			} else if tag, err := strconv.Atoi(words[0]); err != nil {
				return err
			} else {
				f.tag = tag
			}
			words = words[1:]
		default:
			return fmt.Errorf("unknown word %q", word)
		}
	}
	return nil
}

// check rejects fields that the notation allows but that are unsupported or meaningless.
func (p *parser) check(f *field) error {
	basic := f.structure == nil
	switch {
	case basic && !isBasicType(f.typ):
		return fmt.Errorf("%s: unknown type %q", f.name, f.typ)
	case f.array && (f.typ == "records" || f.typ == "bytes"):
		return fmt.Errorf("%s: arrays of %s are not supported", f.name, f.typ)
	case f.tag >= 0 && f.typ == "records":
		return fmt.Errorf("%s: tagged records are not supported", f.name)
	case f.tag >= 0 && f.versions.intersect(p.def.flexible) != f.versions:
		return fmt.Errorf("%s: tagged in a version that is not flexible", f.name)
	case f.versions.empty():
		return fmt.Errorf("%s: not in any version of the message", f.name)
	case !f.nullable.empty() && !f.canBeNull():
		return fmt.Errorf("%s: a %s cannot be null", f.name, f.typ)
	case f.defaultValue == "null" && f.nullable.empty():
		return fmt.Errorf("%s: null by default, but not nullable", f.name)
	case f.nullStruct() && f.nullable != f.versions:
		return fmt.Errorf("%s: a nullable struct must be nullable in all its versions", f.name)
	case f.inflexible && f.typ != "string":
		return fmt.Errorf("%s: only strings can be inflexible", f.name)
	}
	return nil
}

// checkMinSize rejects arrays whose elements can be zero bytes long, because their count could not
// be checked against the input size.
func (f *field) checkMinSize() error {
	for v := f.versions.min; f.array && v <= f.versions.max; v++ {
		if f.minElemSize(v) == 0 {
			return fmt.Errorf("%s: an element takes no bytes in version %d", f.name, v)
		}
	}
	return nil
}

func (f *field) canBeNull() bool {
	return f.array || f.structure != nil || f.typ == "string" || f.typ == "bytes" || f.typ == "records"
}

func isBasicType(typ string) bool {
	_, ok := basicTypes()[typ]
	return ok
}

func isVersions(word string) bool { return word[0] >= '0' && word[0] <= '9' }

func parseVersions(word string) (versions, error) {
	first, last, isRange := strings.Cut(word, "-")
	if rest, ok := strings.CutSuffix(word, "+"); ok {
		n, err := strconv.Atoi(rest)
		return versions{n, openEnded}, err
	}
	v := versions{}
	var err error
	if v.min, err = strconv.Atoi(first); err != nil {
		return v, err
	}
	v.max = v.min
	if isRange {
		v.max, err = strconv.Atoi(last)
	}
	return v, err
}
