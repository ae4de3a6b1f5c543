package format

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// avroSchema is a schema as Apache Avro's Java library models it. The stored text and the
// compatibility rules are defined by that model, which twmb/avro does not expose: it interprets
// logical types and rejects some schemas that existing registries hold.
type avroSchema struct {
	root     *avroType
	imported map[*avroType]bool // the named types that references define
	fields   []*avroField       // of all records
}

type avroType struct {
	kind       string // a primitive's name, record, enum, fixed, array, map or union
	properties *object

	name       avroName // record, enum and fixed
	aliases    []avroName
	doc        any  // a string or nil
	isComplete bool // the parser has passed the end of the definition

	isError     bool // a record that is declared as "error"
	fields      []*avroField
	fieldByName map[string]*avroField

	symbols     []string
	enumDefault any // a string or nil

	size     int         // fixed
	element  *avroType   // array and map
	branches []*avroType // union
}

type avroField struct {
	name         string
	typ          *avroType
	doc          any // a string or nil
	defaultValue any
	hasDefault   bool
	order        string
	aliases      []string
	properties   *object
}

type avroName struct{ space, short string }

// qualify resolves a name that appears in the given namespace.
func qualify(name, space string) avroName {
	if dot := strings.LastIndexByte(name, '.'); dot >= 0 {
		return avroName{name[:dot], name[dot+1:]}
	}
	return avroName{space, name}
}

func (n avroName) String() string {
	if n.space == "" {
		return n.short
	}
	return n.space + "." + n.short
}

// undefinedKind is the kind of a named type between its first use and its definition.
const undefinedKind = "undefined"

func (t *avroType) isNamed() bool {
	return t.kind == "record" || t.kind == "enum" || t.kind == "fixed" || t.kind == undefinedKind
}

// label returns the name that identifies t among the branches of a union.
func (t *avroType) label() string {
	if t.isNamed() {
		return t.name.String()
	}
	return t.kind
}

var avroPrimitives = []string{"null", "boolean", "int", "long", "float", "double", "bytes", "string"}

// maxForwardReferences bounds the recursion of printing, in which each can add a whole definition.
const maxForwardReferences = 200

func parseAvro(text string, refs []Reference, lim limits) (*avroSchema, error) {
	p := avroParser{lim: lim, named: map[avroName]*avroType{}, inReference: true}
	for _, ref := range refs {
		if _, err := p.parseText(ref.Source.Text); err != nil {
			return nil, fmt.Errorf("reference %q: %w", ref.Name, err)
		}
	}
	s := &avroSchema{imported: map[*avroType]bool{}}
	for _, t := range p.named {
		s.imported[t] = true
	}
	p.inReference = false
	var err error
	if s.root, err = p.parseText(text); err != nil {
		return nil, err
	}
	s.fields = p.fields
	if len(p.forward) > 0 {
		// The text defines each type at its first use, which can nest it more deeply.
		if _, err := parseSchemaJSON(s.text(false), lim); err != nil {
			return nil, err
		}
	}
	if !lim.lenient {
		err = checkDefaults(s.root, s.imported)
	}
	return s, err
}

type avroParser struct {
	lim         limits
	named       map[avroName]*avroType
	forward     []*avroType // the types that were used before their definitions
	fields      []*avroField
	inReference bool
}

// lenient reports whether names go unchecked. A reference is already registered, so its are.
func (p *avroParser) lenient() bool { return p.lim.lenient || p.inReference }

func (p *avroParser) parseText(text string) (*avroType, error) {
	value, err := parseSchemaJSON(stripComments(text), p.lim)
	if err != nil {
		return nil, err
	}
	t, err := p.parseType(value, "", 0)
	if err != nil {
		return nil, err
	}
	for _, used := range p.forward {
		if used.kind == undefinedKind {
			return nil, invalidf("type %q is not defined", used.name)
		}
	}
	return t, nil
}

// parseType parses a type in the given namespace, inside depth records, arrays and maps.
func (p *avroParser) parseType(value any, space string, depth int) (*avroType, error) {
	switch v := value.(type) {
	case string:
		return p.lookUp(v, space)
	case []any:
		return p.parseUnion(v, space, depth)
	case *object:
		return p.parseObject(v, space, depth)
	}
	return nil, invalidf("%s is not a type", formatJSON(value, false))
}

func (p *avroParser) lookUp(name, space string) (*avroType, error) {
	if slices.Contains(avroPrimitives, name) {
		return &avroType{kind: name}, nil
	}
	full := qualify(name, space)
	if t := p.named[full]; t != nil {
		return t, nil
	}
	// Apache Avro also looks in the null namespace: its older versions for any type there, and version
	// 1.12 only for one whose definition has ended.
	if t := p.named[qualify(name, "")]; t != nil && (t.isComplete || p.lenient() && t.kind != undefinedKind) {
		return t, nil
	}
	if len(p.forward) == maxForwardReferences {
		return nil, tooLargef("more than %d types are used before their definitions", maxForwardReferences)
	}
	t := &avroType{kind: undefinedKind, name: full}
	p.named[full], p.forward = t, append(p.forward, t)
	return t, nil
}

func (p *avroParser) parseUnion(items []any, space string, depth int) (*avroType, error) {
	t := &avroType{kind: "union"}
	seen := map[string]bool{}
	for _, item := range items {
		if _, nested := item.([]any); nested {
			return nil, invalidf("a union contains a union")
		}
		branch, err := p.parseType(item, space, depth)
		if err != nil {
			return nil, err
		}
		if seen[branch.label()] {
			return nil, invalidf("a union contains %q twice", branch.label())
		}
		seen[branch.label()] = true
		t.branches = append(t.branches, branch)
	}
	return t, nil
}

func (p *avroParser) parseObject(o *object, space string, depth int) (*avroType, error) {
	kind, ok := o.string("type")
	if !ok {
		return nil, invalidf(`"type" is missing or not a string in %s`, formatJSON(o, false))
	}
	t := &avroType{kind: kind}
	t.properties = otherMembers(o, "doc", "fields", "items", "name", "namespace", "size", "symbols", "values", "type",
		"aliases")
	if slices.Contains(avroPrimitives, kind) {
		return t, nil
	}
	switch kind {
	case "record", "error", "array", "map":
		if depth++; depth > p.lim.depth {
			return nil, p.lim.tooDeep()
		}
	}
	switch kind {
	case "record", "error", "enum", "fixed":
		return p.parseNamed(t, o, space, depth)
	case "array", "map":
		if !o.has(t.elementKey()) {
			return nil, invalidf("%s type without %q", kind, t.elementKey())
		}
		var err error
		t.element, err = p.parseType(o.values[t.elementKey()], space, depth)
		return t, err
	}
	return p.lookUp(kind, space)
}

// elementKey returns the attribute that holds the element type of an array or map.
func (t *avroType) elementKey() string {
	if t.kind == "map" {
		return "values"
	}
	return "items"
}

// otherMembers returns the members of o that are not reserved, or nil if there are none.
func otherMembers(o *object, reserved ...string) (others *object) {
	for _, key := range o.keys {
		if !slices.Contains(reserved, key) {
			if others == nil {
				others = newObject()
			}
			others.set(key, o.values[key])
		}
	}
	return others
}

func (p *avroParser) parseNamed(t *avroType, o *object, space string, depth int) (*avroType, error) {
	if t.kind == "error" {
		t.kind, t.isError = "record", true
	}
	name, ok := o.string("name")
	if !ok {
		return nil, invalidf("%s type without a name", t.kind)
	}
	if explicit, ok := o.string("namespace"); ok {
		space = explicit
	}
	t.name, t.doc = qualify(name, space), stringOrNil(o, "doc")
	if err := p.checkTypeName(t.name); err != nil {
		return nil, err
	}
	aliases, err := parseAliases(o)
	if err != nil {
		return nil, err
	}
	for _, alias := range aliases {
		t.aliases = append(t.aliases, qualify(alias, t.name.space))
	}

	previous := p.named[t.name]
	if previous == nil {
		p.named[t.name] = t
	} else if previous.kind == undefinedKind {
		*previous = *t
		t, previous = previous, nil
	}
	switch t.kind {
	case "record":
		err = p.parseFields(t, o, depth)
	case "enum":
		err = p.parseSymbols(t, o)
	case "fixed":
		number, _ := o.values["size"].(json.Number)
		size, sizeErr := strconv.ParseInt(string(number), 10, 32)
		if t.size = int(size); sizeErr != nil || size < 0 {
			err = invalidf("fixed %q has no valid size", t.name)
		}
	}
	if t.isComplete = true; err != nil || previous == nil {
		return t, err
	}
	// Several references may each contain the same definition.
	if t.definition() != previous.definition() {
		return nil, invalidf("type %q has two different definitions", t.name)
	}
	return previous, nil
}

func (p *avroParser) checkTypeName(n avroName) error {
	if len(n.space)+len(n.short) > maxNameBytes {
		return errLongName
	}
	if n.space == "" && slices.Contains(avroPrimitives, n.short) {
		return invalidf("type name %q is reserved", n.short)
	}
	if n.space != "" {
		for part := range strings.SplitSeq(n.space, ".") {
			if p.checkName(part) != nil {
				return invalidf("namespace %q is invalid", n.space)
			}
		}
	}
	return p.checkName(n.short)
}

func (p *avroParser) checkName(name string) error {
	if len(name) > maxNameBytes {
		return errLongName
	}
	const digits, letters = "0123456789", "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_"
	if !p.lenient() && (name == "" || strings.ContainsAny(name[:1], digits) || strings.Trim(name, letters+digits) != "") {
		return invalidf("name %q is invalid: want a letter or '_', followed by letters, digits and '_'", name)
	}
	return nil
}

func (p *avroParser) parseFields(t *avroType, o *object, depth int) error {
	items, ok := o.values["fields"].([]any)
	if !ok {
		return invalidf("record %q has no list of fields", t.name)
	}
	t.fieldByName = make(map[string]*avroField, len(items))
	for _, item := range items {
		f, err := p.parseField(item, t, depth)
		if err != nil {
			return err
		}
		if t.fieldByName[f.name] != nil {
			return invalidf("record %q has two fields named %q", t.name, f.name)
		}
		t.fields, t.fieldByName[f.name], p.fields = append(t.fields, f), f, append(p.fields, f)
	}
	return nil
}

func (p *avroParser) parseField(item any, record *avroType, depth int) (f *avroField, err error) {
	o, ok := item.(*object)
	if !ok {
		return nil, invalidf("record %q has a field that is not an object", record.name)
	}
	f = &avroField{doc: stringOrNil(o, "doc"), order: "ascending"}
	if f.name, ok = o.string("name"); !ok || !o.has("type") {
		return nil, invalidf("record %q has a field without a name or a type", record.name)
	}
	if err := p.checkName(f.name); err != nil {
		return nil, err
	}
	if f.typ, err = p.parseType(o.values["type"], record.name.space, depth); err != nil {
		return nil, err
	}
	if o.has("order") {
		order, _ := o.string("order")
		if f.order = strings.ToLower(order); f.order != "ascending" && f.order != "descending" && f.order != "ignore" {
			return nil, invalidf("field %q has an invalid order", f.name)
		}
	}
	f.defaultValue, f.hasDefault = o.values["default"]
	f.properties = otherMembers(o, "default", "doc", "name", "order", "type", "aliases")
	f.aliases, err = parseAliases(o)
	return f, err
}

func (p *avroParser) parseSymbols(t *avroType, o *object) error {
	var ok bool
	if t.symbols, ok = stringList(o.values["symbols"]); !ok {
		return invalidf("enum %q has no list of symbols", t.name)
	}
	if len(distinct(t.symbols)) != len(t.symbols) {
		return invalidf("enum %q has a duplicate symbol", t.name)
	}
	for _, symbol := range t.symbols {
		if err := p.checkName(symbol); err != nil {
			return err
		}
	}
	t.enumDefault = stringOrNil(o, "default")
	if symbol, ok := t.enumDefault.(string); ok && !slices.Contains(t.symbols, symbol) {
		return invalidf("the default %q of enum %q is not one of its symbols", symbol, t.name)
	}
	if t.properties != nil {
		t.properties = otherMembers(t.properties, "default")
	}
	return nil
}

func parseAliases(o *object) ([]string, error) {
	aliases, ok := stringList(o.values["aliases"])
	if !ok && o.has("aliases") {
		return nil, invalidf("the aliases of %q are not a list of strings", o.values["name"])
	}
	return distinct(aliases), nil
}

func stringOrNil(o *object, key string) any {
	if s, ok := o.string(key); ok {
		return s
	}
	return nil
}
