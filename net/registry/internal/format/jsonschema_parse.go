package format

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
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
	s.unsupported = s.compile(l)
	if errors.Is(s.unsupported, ErrInvalid) && !lim.lenient || errors.Is(s.unsupported, ErrTooLarge) && !lim.isRaised {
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
	patterns := patternCompiler{owner: s, compiled: map[string]*pattern{}, costLeft: int64(l.lim.elements) * patternCostPerElement}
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
