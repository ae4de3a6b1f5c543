package format

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// plainKeywords are the fields of a compiled schema that accepts checks, or that assert nothing.
var plainKeywords = []string{
	"Types", "Properties", "Required", "AdditionalProperties", "Items", "Items2020",
	"DraftVersion", "Location", "ID", "Anchor", "Title", "Description", "Default", "Comment", "ReadOnly", "WriteOnly",
	"Examples", "Deprecated",
}

// hasOnlyPlainKeywords uses reflection, so that a keyword that the library adds is not overlooked.
func hasOnlyPlainKeywords(s *jsonschema.Schema) bool {
	for field, value := range reflect.ValueOf(s).Elem().Fields() {
		if field.IsExported() && !value.IsZero() && !slices.Contains(plainKeywords, field.Name) {
			return false
		}
	}
	return true
}

// accepts reports whether a value is valid. It checks the structure itself, because the library
// allocates several objects for each value, and passes it only the subschemas with other keywords.
// It reports no errors: the library describes the violation of a document that is not accepted.
func (n *jsonNode) accepts(value any, depth int, b *budget) bool {
	switch {
	case n == nil:
		return true
	case !n.isPlain:
		return n.validate(value, depth, b) == nil
	}
	switch v := value.(type) {
	case json.Number:
		if !strings.ContainsAny(string(v), ".eE") {
			return n.types&integerType != 0
		}
		return n.types&fractionType != 0 || n.validate(value, depth, b) == nil // 1.0 may be an integer
	case []any:
		if slices.ContainsFunc(v, func(item any) bool { return !n.rest.accepts(item, depth, b) }) {
			return false
		}
	case map[string]any:
		if slices.ContainsFunc(n.Required, func(name string) bool { _, has := v[name]; return !has }) {
			return false
		}
		for name, member := range v {
			schema, isDeclared := n.properties[name]
			if !isDeclared {
				schema = n.additional
			}
			if !schema.accepts(member, depth, b) {
				return false
			}
		}
	}
	return n.types&typeOf(value) != 0
}
