package format

import (
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// jsonTidier visits the subschemas of one document before it is compiled. It limits their nesting,
// and removes what the metaschemas reject although it has no effect on validation. Other registries
// accept such schemas. The stored text is not affected.
type jsonTidier struct {
	lim       limits
	idKeyword string
	ids       map[string]map[string]any // the first subschema with each absolute id
	repeated  []repeatedID
	targets   map[string]bool // of all $refs: absolute, and without a JSON pointer
}

// repeatedID is a subschema that has the id of an earlier one.
type repeatedID struct {
	id     string
	schema map[string]any
}

// tidyJSONSchema changes a document that plainJSON has returned.
func tidyJSONSchema(document any, address string, lim limits) error {
	t := jsonTidier{lim: lim, idKeyword: "$id", ids: map[string]map[string]any{}, targets: map[string]bool{}}
	root, _ := document.(map[string]any)
	if draft, _ := root["$schema"].(string); strings.Contains(draft, "draft-04") {
		t.idKeyword = "id"
	}
	base, err := url.Parse(address)
	if err != nil {
		return invalidf("%v", err)
	}
	if err := t.visit(document, base, 0); err != nil {
		return err
	}
	// A repeated id remains an error if a $ref could mean either of two different subschemas.
	keys := map[string]string{}
	for i, r := range t.repeated {
		if !t.targets[r.id] {
			continue
		}
		if keys[r.id] == "" {
			keys[r.id] = valueKey(t.ids[r.id])
		}
		if keys[r.id] != valueKey(r.schema) {
			t.repeated[i].schema = nil
		}
	}
	// A query makes an id unique, and keeps it as the base of the relative references inside.
	for i, r := range t.repeated {
		if id, _ := r.schema[t.idKeyword].(string); id == "" || strings.HasPrefix(id, "#") {
			delete(r.schema, t.idKeyword)
		} else {
			address, _, _ := strings.Cut(r.id, "#")
			r.schema[t.idKeyword] = address + "?" + strconv.Itoa(i)
		}
	}
	return nil
}

// visit takes a subschema, or a list of them.
func (t *jsonTidier) visit(value any, base *url.URL, depth int) error {
	if depth > t.lim.depth {
		return t.lim.tooDeep()
	}
	items, _ := value.([]any)
	for _, item := range items {
		if err := t.visit(item, base, depth); err != nil {
			return err
		}
	}
	schema, isObject := value.(map[string]any)
	if !isObject {
		return nil
	}
	tidyKeywords(schema)
	base = t.noteAddresses(schema, base)
	for _, child := range subschemas(schema) {
		if err := t.visit(child, base, depth+1); err != nil {
			return err
		}
	}
	return nil
}

// noteAddresses records a subschema's id and $ref, and returns the base URL inside it.
func (t *jsonTidier) noteAddresses(schema map[string]any, base *url.URL) *url.URL {
	id, _ := schema[t.idKeyword].(string)
	if address, err := base.Parse(id); id != "" && err == nil {
		if key := address.String(); t.ids[key] == nil {
			t.ids[key] = schema
		} else {
			t.repeated = append(t.repeated, repeatedID{key, schema})
		}
		base = address
		base.Fragment = ""
	}
	ref, hasRef := schema["$ref"].(string)
	ref, _, _ = strings.Cut(ref, "#/")
	if target, err := base.Parse(ref); hasRef && err == nil {
		t.targets[target.String()] = true
	}
	return base
}

// subschemas returns the direct subschemas and lists of subschemas, in a stable order.
func subschemas(schema map[string]any) (children []any) {
	for _, keyword := range sortedKeys(schema) {
		switch keyword {
		case "allOf", "anyOf", "oneOf", "not", "if", "then", "else", "items", "prefixItems", "additionalItems",
			"unevaluatedItems", "contains", "additionalProperties", "unevaluatedProperties", "propertyNames", "contentSchema":
			children = append(children, schema[keyword])
		case "properties", "patternProperties", "dependencies", "dependentSchemas", "definitions", "$defs":
			members, _ := schema[keyword].(map[string]any)
			for _, name := range sortedKeys(members) {
				children = append(children, members[name])
			}
		}
	}
	return children
}

// tidyKeywords removes annotations of the wrong type, repeated list items, and an empty "required".
func tidyKeywords(schema map[string]any) {
	deleteUnless[[]any](schema, "examples")
	deleteUnless[string](schema, "title", "description", "$comment")
	deleteUnless[bool](schema, "deprecated", "readOnly", "writeOnly")
	for _, keyword := range []string{"enum", "required", "type"} {
		items, isList := schema[keyword].([]any)
		if !isList {
			continue
		}
		seen := map[string]bool{}
		schema[keyword] = slices.DeleteFunc(items, func(item any) bool {
			key := valueKey(item)
			isRepeated := seen[key]
			seen[key] = true
			return isRepeated
		})
		if keyword == "required" && len(items) == 0 {
			delete(schema, keyword)
		}
	}
}

// deleteUnless deletes the keywords whose values are not of type T.
func deleteUnless[T any](schema map[string]any, keywords ...string) {
	for _, keyword := range keywords {
		if _, ok := schema[keyword].(T); !ok {
			delete(schema, keyword)
		}
	}
}
