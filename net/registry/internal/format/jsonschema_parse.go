package format

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

type jsonSchema struct {
	document any
	sources  [sha256.Size]byte // a hash of the document and its references

	// root is nil for a schema that can be stored, but neither compared nor used for validation.
	// unsupported says why.
	root        *jsonNode
	unsupported error
	chain       int // the longest chain of subschemas that apply to the same value

	// The library's validator has no context, so validate lends it a budget through these fields.
	mu     sync.Mutex
	budget *budget
	weight int // of one step
}

func (s *jsonSchema) text(normalize bool) string { return formatJSON(s.document, normalize) }

// The compiler's time is quadratic in the number of subschemas, and it stores the path of each.
const (
	maxSubschemas = 10_000
	meanPathBytes = 200
)

// baseURL is the base of relative references. Nothing can be fetched from it.
const baseURL = "registry:///"

func parseJSONSchema(src *Source, refs []Reference, lim limits) (*jsonSchema, error) {
	s := &jsonSchema{}
	var err error
	if s.document, err = parseSchemaJSON(src.Text, lim); err != nil {
		return nil, err
	}
	l := &jsonLoader{lim: lim, documents: map[string]any{}}
	hash := sha256.New()
	hash.Write([]byte(s.text(true)))
	for _, ref := range refs {
		document, err := parseSchemaJSON(ref.Source.Text, lim)
		if err != nil {
			return nil, fmt.Errorf("reference %q: %w", ref.Name, err)
		}
		l.add(ref.Name, document, slices.Contains(src.References, ref))
		fmt.Fprintf(hash, "%q%s", ref.Name, formatJSON(document, true))
	}
	hash.Sum(s.sources[:0])
	if s.unsupported = s.compile(l); s.unsupported != nil && !lim.lenient && !errors.Is(s.unsupported, errDynamicScope) {
		return nil, s.unsupported
	}
	return s, nil
}

func (s *jsonSchema) compile(l *jsonLoader) error {
	document, err := l.convert(s.document, baseURL)
	if err != nil {
		return err
	}
	c := jsonschema.NewCompiler()
	c.DefaultDraft(jsonschema.Draft7)
	c.UseLoader(l) // the default one reads files
	patterns := patternCompiler{owner: s, compiled: map[string]*pattern{}}
	c.UseRegexpEngine(patterns.compile)
	if err := c.AddResource(baseURL, document); err != nil {
		return invalidf("%v", err)
	}
	compiled, err := c.Compile(baseURL)
	if err = cmp.Or(l.err, patterns.err, compileError(err)); err != nil {
		return err
	}
	return s.buildNodes(compiled, l)
}

func compileError(err error) error {
	if invalid, ok := errors.AsType[*jsonschema.SchemaValidationError](err); ok {
		return invalidf("%s", describeViolation(invalid.Err))
	}
	if err != nil {
		return invalidf("%s", strings.ReplaceAll(err.Error(), baseURL, ""))
	}
	return nil
}

// jsonLoader resolves URLs to the schema's references, and to nothing else. It also applies the
// limits to each document that the compiler receives.
type jsonLoader struct {
	lim       limits
	documents map[string]any // by reference name and by $id
	err       error          // of Load, whose errors the library does not wrap

	subschemas, pathBytes, values, dynamicAnchors int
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
	if err := l.measure(document, len(address), 0); err != nil {
		return nil, err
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
	return plain, nil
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
	if l.values++; l.values > l.lim.bytes/2 { // only if a reference is loaded under many URLs
		return tooLargef("the references expand to more than %d values", l.lim.bytes/2)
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
	limit := maxSubschemas * l.lim.depth / MaxDepth
	l.subschemas++
	if l.pathBytes += pathBytes; l.subschemas > limit || l.pathBytes > limit*meanPathBytes {
		return tooLargef("the schema has more than %d subschemas, or their paths more than %d bytes", limit, limit*meanPathBytes)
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
		_, digits, _ := strings.Cut(strings.ToLower(string(v)), "e")
		exponent, _ := strconv.Atoi(digits) // saturates
		if len(v) > maxNumberDigits || exponent > maxNumberDigits || exponent < -maxNumberDigits {
			return nil, 0, fmt.Errorf("the number %.20s has more than %d digits", v, maxNumberDigits)
		}
	}
	return value, 0, nil
}
