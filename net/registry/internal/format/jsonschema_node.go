package format

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// jsonNode is a compiled subschema, with the keywords of all drafts in one form. A nil *jsonNode in
// one of its fields stands for an absent keyword.
type jsonNode struct {
	*jsonschema.Schema // for the keywords without subschemas, and to validate
	owner              *jsonSchema

	types  typeSet        // empty for the schema false
	values map[string]any // enum and const, by valueKey; nil without them

	allOf, anyOf, oneOf         []*jsonNode // allOf includes the target of $ref
	not, ifNode, then, elseNode *jsonNode

	properties                             map[string]*jsonNode
	patterns                               []patternProperty
	additional, unevaluated, propertyNames *jsonNode
	dependentRequired                      map[string][]string
	dependentSchemas                       map[string]*jsonNode
	prefix                                 []*jsonNode
	rest, unevaluatedItems, contains       *jsonNode

	// Two nodes are equal if their shapes are, and their children pairwise.
	shape    [sha256.Size]byte
	children []*jsonNode

	isPlain bool // see hasOnlyPlainKeywords

	chain int // the longest chain of in-place subschemas from here; -1 while it is computed
}

type patternProperty struct {
	*pattern
	schema *jsonNode
}

// typeSet is a set of JSON types, in which numbers are split into integers and fractions.
type typeSet uint8

const (
	nullType typeSet = 1 << iota
	booleanType
	integerType
	fractionType
	stringType
	arrayType
	objectType

	allTypes = objectType<<1 - 1
)

var typeNames = map[typeSet]string{
	nullType: "null", booleanType: "boolean", integerType: "integer", fractionType: "number",
	stringType: "string", arrayType: "array", objectType: "object",
}

func typeOf(value any) typeSet {
	switch v := value.(type) {
	case bool:
		return booleanType
	case json.Number:
		if exactNumber(v).IsInt() {
			return integerType
		}
		return fractionType
	case string:
		return stringType
	case []any:
		return arrayType
	case map[string]any:
		return objectType
	}
	return nullType
}

// where returns the node's location for messages.
func (n *jsonNode) where() string { return strings.TrimPrefix(n.Location, baseURL) }

// inPlace returns the subschemas that apply to the same value as n.
func (n *jsonNode) inPlace() []*jsonNode {
	list := slices.Concat(n.allOf, n.anyOf, n.oneOf, []*jsonNode{n.not, n.ifNode, n.then, n.elseNode})
	list = slices.AppendSeq(list, maps.Values(n.dependentSchemas))
	return slices.DeleteFunc(list, func(child *jsonNode) bool { return child == nil })
}

// errDynamicScope is the reason why a valid schema is not analyzed.
var errDynamicScope = errors.New("it has several dynamic anchors")

// nodeBuilder converts the library's graph of schemas.
type nodeBuilder struct {
	owner      *jsonSchema
	nodes      map[*jsonschema.Schema]*jsonNode
	order      []*jsonNode
	hasDynamic bool // a $dynamicRef or $recursiveRef
	anchors    int  // their possible targets
}

func (s *jsonSchema) buildNodes(compiled *jsonschema.Schema, l *jsonLoader) error {
	b := nodeBuilder{owner: s, nodes: map[*jsonschema.Schema]*jsonNode{}}
	root := b.node(compiled)
	for i := 0; i < len(b.order); i++ {
		b.fill(b.order[i])
	}
	// With one anchor, a dynamic reference has one possible target, and is an ordinary reference.
	if b.hasDynamic && max(b.anchors, l.dynamicAnchors) > 1 {
		return errDynamicScope
	}
	for _, n := range b.order {
		if err := n.measureChain(0, l.lim); err != nil {
			return err
		}
		s.chain = max(s.chain, n.chain)
		n.computeShape()
		n.isPlain = hasOnlyPlainKeywords(n.Schema) && len(n.prefix) == 0
		n.installHook()
	}
	s.root = root
	return nil
}

// node returns the node of a schema, which fill completes later.
func (b *nodeBuilder) node(value any) *jsonNode {
	s, _ := value.(*jsonschema.Schema)
	if allowed, ok := value.(bool); ok { // additionalProperties and additionalItems
		s = &jsonschema.Schema{Bool: &allowed}
	}
	if s != nil && b.nodes[s] == nil {
		b.nodes[s] = &jsonNode{Schema: s, owner: b.owner}
		b.order = append(b.order, b.nodes[s])
	}
	return b.nodes[s]
}

func (b *nodeBuilder) list(schemas ...*jsonschema.Schema) (nodes []*jsonNode) {
	for _, s := range schemas {
		if s != nil {
			nodes = append(nodes, b.node(s))
		}
	}
	return nodes
}

func (b *nodeBuilder) fill(n *jsonNode) {
	s := n.Schema
	if s.Ref != nil && s.DraftVersion < 2019 { // these drafts ignore the siblings of $ref
		s.Const, s.Contains, s.PropertyNames, s.If, s.Then, s.Else = nil, nil, nil, nil, nil, nil
	}
	n.fillValues()
	n.allOf = append(b.list(s.Ref, s.RecursiveRef), b.list(s.AllOf...)...)
	if s.DynamicRef != nil {
		n.allOf = append(n.allOf, b.node(s.DynamicRef.Ref))
	}
	b.hasDynamic = b.hasDynamic || s.DynamicRef != nil || s.RecursiveRef != nil
	if s.DynamicAnchor != "" || s.RecursiveAnchor {
		b.anchors++
	}
	n.anyOf, n.oneOf = b.list(s.AnyOf...), b.list(s.OneOf...)
	n.not, n.ifNode, n.then, n.elseNode = b.node(s.Not), b.node(s.If), b.node(s.Then), b.node(s.Else)

	n.prefix, n.rest = b.list(s.PrefixItems...), b.node(s.Items2020)
	if tuple, ok := s.Items.([]*jsonschema.Schema); ok {
		n.prefix, n.rest = b.list(tuple...), b.node(s.AdditionalItems)
	} else if s.Items != nil {
		n.rest = b.node(s.Items)
	}
	n.unevaluatedItems, n.contains = b.node(s.UnevaluatedItems), b.node(s.Contains)
	b.fillObject(n)
}

func (n *jsonNode) fillValues() {
	if n.Types != nil {
		for t, name := range typeNames {
			if slices.Contains(n.Types.ToStrings(), name) {
				n.types |= t
			}
		}
		if n.types&fractionType != 0 {
			n.types |= integerType
		}
	} else if n.Bool == nil || *n.Bool {
		n.types = allTypes
	}
	if n.Enum != nil {
		n.values = map[string]any{}
		for _, v := range n.Enum.Values {
			n.values[valueKey(v)] = v
		}
	}
	if n.Const != nil {
		key := valueKey(*n.Const)
		_, listed := n.values[key]
		if n.values = map[string]any{}; listed || n.Enum == nil {
			n.values[key] = *n.Const
		}
	}
}

func (b *nodeBuilder) fillObject(n *jsonNode) {
	n.additional, n.unevaluated = b.node(n.AdditionalProperties), b.node(n.UnevaluatedProperties)
	n.propertyNames = b.node(n.PropertyNames)
	for _, name := range sortedKeys(n.Properties) {
		put(&n.properties, name, b.node(n.Properties[name]))
	}
	for p, s := range n.PatternProperties {
		n.patterns = append(n.patterns, patternProperty{p.(*pattern), b.node(s)})
	}
	sortBy(n.patterns, patternProperty.String)

	n.dependentRequired = maps.Clone(n.DependentRequired)
	for name, s := range n.DependentSchemas {
		put(&n.dependentSchemas, name, b.node(s))
	}
	for name, dependency := range n.Dependencies { // the older drafts' form of both
		if names, ok := dependency.([]string); ok {
			put(&n.dependentRequired, name, slices.Concat(n.dependentRequired[name], names))
		} else if other := n.dependentSchemas[name]; other == nil {
			put(&n.dependentSchemas, name, b.node(dependency))
		} else {
			both := &jsonschema.Schema{AllOf: []*jsonschema.Schema{other.Schema, dependency.(*jsonschema.Schema)}}
			n.dependentSchemas[name] = b.node(both)
		}
	}
}

// put adds an entry to a map that may be nil.
func put[V any](m *map[string]V, key string, value V) {
	if *m == nil {
		*m = map[string]V{}
	}
	(*m)[key] = value
}

// measureChain rejects a schema that applies itself to a value without descending into the value,
// which would never end, and bounds the chains that do end.
func (n *jsonNode) measureChain(above int, lim limits) error {
	if n.chain < 0 {
		return invalidf("%s refers to itself in an endless loop", n.where())
	}
	if above+n.chain > 2*lim.depth {
		return lim.tooDeep()
	}
	if n.chain == 0 {
		n.chain = -1
		longest := 0
		for _, child := range n.inPlace() {
			if err := child.measureChain(above+1, lim); err != nil {
				return err
			}
			longest = max(longest, child.chain)
		}
		n.chain = longest + 1
	}
	return nil
}

// computeShape hashes all keywords that affect validation, except for the content of subschemas.
func (n *jsonNode) computeShape() {
	text := fmt.Appendf(nil, "%d %t %q %q %q %t %v %v %v %v %v", n.types, n.values == nil, sortedKeys(n.values),
		slices.Sorted(slices.Values(n.Required)), n.dependentRequired, n.UniqueItems,
		n.Minimum, n.Maximum, n.ExclusiveMinimum, n.ExclusiveMaximum, n.MultipleOf)
	for _, count := range []*int{
		n.MinLength, n.MaxLength, n.MinItems, n.MaxItems, n.MinContains, n.MaxContains, n.MinProperties, n.MaxProperties,
	} {
		text = fmt.Appendf(text, " %d", *cmp.Or(count, new(-1)))
	}
	if n.Pattern != nil {
		text = fmt.Appendf(text, " %q", n.Pattern)
	}
	add := func(keyword, name string, children ...*jsonNode) {
		for _, child := range children {
			if child != nil {
				text, n.children = fmt.Appendf(text, " %s%q", keyword, name), append(n.children, child)
			}
		}
	}
	for i, children := range [][]*jsonNode{
		n.allOf, n.anyOf, n.oneOf, n.prefix,
		{n.not},
		{n.ifNode},
		{n.then},
		{n.elseNode},
		{n.additional},
		{n.unevaluated},
		{n.propertyNames},
		{n.rest},
		{n.unevaluatedItems},
		{n.contains},
	} {
		add(string(rune('a'+i)), "", children...)
	}
	for _, name := range sortedKeys(n.properties) {
		add("property", name, n.properties[name])
	}
	for _, p := range n.patterns {
		add("pattern", p.source, p.schema)
	}
	for _, name := range sortedKeys(n.dependentSchemas) {
		add("dependency", name, n.dependentSchemas[name])
	}
	n.shape = sha256.Sum256(text)
}
