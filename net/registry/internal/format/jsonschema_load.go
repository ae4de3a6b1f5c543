package format

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"strconv"
	"strings"
)

// The limits on a schema's other dimensions, as multiples of the limit on subschemas.
const (
	valuesPerElement    = 10
	pathBytesPerElement = 200 // the compiler stores the path of each subschema
	// The compiler copies its list of subschemas for each target of a $ref that is not where the draft
	// has subschemas, such as in the $defs of draft 7.
	copiesPerElement = 500
)

// jsonLoader resolves URLs to the schema's references, and to nothing else. It also applies the
// limits to each document that the compiler receives.
type jsonLoader struct {
	lim       limits
	documents map[string]any // by reference name and by $id
	err       error          // of Load, whose errors the library does not wrap

	subschemas, pathBytes, values, dynamicAnchors int
	otherTargets                                  map[string]bool // the values of $ref that are not definitions
	hasDefs                                       bool            // the draft of the current document has $defs
}

// add registers a reference. A direct reference replaces an indirect one of the same name.
func (l *jsonLoader) add(name string, document any, isDirect bool) {
	names := []string{name}
	if o, ok := document.(*object); ok {
		if id, ok := o.string("$id"); ok && l.documents[documentKey(id)] == nil {
			names = append(names, id)
		}
	}
	for _, name := range names {
		if key := documentKey(name); isDirect || l.documents[key] == nil {
			l.documents[key] = document
		}
	}
}

// documentKey removes from a URL its fragment, its escapes and its leading "/", "./" and "../".
func documentKey(name string) string {
	name, _, _ = strings.Cut(name, "#")
	if unescaped, err := url.PathUnescape(name); err == nil {
		name = unescaped
	}
	return strings.TrimLeft(name, "./")
}

// Load returns the reference whose name is the longest suffix of the URL, because names are usually
// relative, and the compiler has resolved them against some $id.
func (l *jsonLoader) Load(address string) (any, error) {
	for suffix, more := documentKey(address), true; more && suffix != ""; _, suffix, more = strings.Cut(suffix, "/") {
		if document, ok := l.documents[suffix]; ok {
			document, l.err = l.convert(document, address)
			return document, l.err
		}
	}
	l.err = invalidf("%q is not among the references", strings.TrimPrefix(address, baseURL))
	return nil, l.err
}

// convert returns a document as the library wants it.
func (l *jsonLoader) convert(document any, address string) (any, error) {
	if o, ok := document.(*object); ok {
		draft, _ := o.string("$schema")
		l.hasDefs = isKnownDraft(draft) && strings.Contains(draft, "/draft/")
	}
	if err := l.measure(document, len(address), 0); err != nil {
		return nil, err
	}
	if len(l.otherTargets)*l.subschemas > l.lim.elements*copiesPerElement {
		return nil, tooLargef("the schema has too many references to places outside its definitions")
	}
	plain, _, err := plainJSON(document)
	if err != nil {
		return nil, tooLargef("%v", err)
	}
	// As in Confluent's registry, a $schema that names no particular draft means draft 7.
	if o, ok := plain.(map[string]any); ok {
		if draft, ok := o["$schema"].(string); ok && !isKnownDraft(draft) {
			delete(o, "$schema")
		}
	}
	return plain, tidyJSONSchema(plain, address, l.lim)
}

// isDefinition reports whether a $ref names a document, an anchor or a top-level definition.
func (l *jsonLoader) isDefinition(target string) bool {
	_, pointer, isPointer := strings.Cut(target, "#/")
	keyword, name, _ := strings.Cut(pointer, "/")
	return !isPointer || !strings.Contains(name, "/") && (keyword == "definitions" || keyword == "$defs" && l.hasDefs)
}

func isKnownDraft(address string) bool {
	switch strings.TrimSuffix(strings.Replace(address, "https://", "http://", 1), "#") {
	case "http://json-schema.org/draft-04/schema", "http://json-schema.org/draft-06/schema",
		"http://json-schema.org/draft-07/schema", "http://json-schema.org/draft/2019-09/schema",
		"http://json-schema.org/draft/2020-12/schema":
		return true
	}
	return false
}

// measure applies the limits. Any object or boolean counts as a subschema, since a $ref can point
// at it. A level of subschemas takes at most two levels of JSON, as in "properties".
func (l *jsonLoader) measure(value any, pathBytes, depth int) error {
	if depth > 2*l.lim.depth {
		return l.lim.tooDeep()
	}
	limit := l.lim.elements
	if l.values++; l.values > limit*valuesPerElement {
		return tooLargef("the schema has more than %d values", limit*valuesPerElement)
	}
	switch v := value.(type) {
	case []any:
		for _, item := range v {
			if err := l.measure(item, pathBytes+4, depth+1); err != nil {
				return err
			}
		}
		return nil
	case *object:
		for _, key := range v.keys {
			if text, _ := v.string(key); len(text) > maxNameBytes && (key == "$id" || key == "id" || key == "$ref") {
				return tooLargef("a %s has more than %d bytes", key, maxNameBytes)
			}
			if target, _ := v.string(key); key == "$ref" && !l.isDefinition(target) {
				put(&l.otherTargets, target, true)
			}
			if key == "$dynamicAnchor" || key == "$recursiveAnchor" {
				l.dynamicAnchors++
			}
			if err := l.measure(v.values[key], pathBytes+1+len(key), depth+1); err != nil {
				return err
			}
		}
	case bool:
	default:
		return nil
	}
	l.subschemas++
	if l.pathBytes += pathBytes; l.subschemas > limit || l.pathBytes > limit*pathBytesPerElement {
		return tooLargef("the schema has more than %d subschemas, or their paths more than %d bytes", limit, limit*pathBytesPerElement)
	}
	return nil
}

// maxNumberDigits bounds a number's length and its exponent, because validation computes exactly.
const maxNumberDigits = 400

// plainJSON converts objects to maps, and also returns the depth of the value.
func plainJSON(value any) (plain any, depth int, err error) {
	child := func(v any) any {
		converted, d, childErr := plainJSON(v)
		depth, err = max(depth, d+1), cmp.Or(err, childErr)
		return converted
	}
	switch v := value.(type) {
	case *object:
		members := make(map[string]any, len(v.keys))
		for _, key := range v.keys {
			members[key] = child(v.values[key])
		}
		return members, depth, err
	case []any:
		items := make([]any, len(v))
		for i, item := range v {
			items[i] = child(item)
		}
		return items, depth, err
	case json.Number:
		return value, 0, checkNumberSize(string(v))
	}
	return value, 0, nil
}

// checkNumberSize rejects a number whose exact value would be expensive to compute with.
func checkNumberSize(number string) error {
	exponent := 0
	if at := strings.IndexAny(number, "eE"); at >= 0 {
		exponent, _ = strconv.Atoi(number[at+1:]) // saturates
	}
	if len(number) > maxNumberDigits || exponent > maxNumberDigits || exponent < -maxNumberDigits {
		return fmt.Errorf("the number %.20s has more than %d digits", number, maxNumberDigits)
	}
	return nil
}
