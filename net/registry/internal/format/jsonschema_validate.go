package format

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
)

// decode does not validate: the consumer wants to see what the record holds.
func (s *jsonSchema) decode(payload []byte, _ DecodeOptions) ([]byte, error) {
	return appendCompact(nil, payload)
}

func appendCompact(dst, document []byte) ([]byte, error) {
	if !utf8.Valid(document) {
		return nil, errors.New("invalid JSON: not UTF-8")
	}
	out := bytes.NewBuffer(dst)
	if err := json.Compact(out, document); err != nil {
		return nil, fmt.Errorf("invalid JSON: %w", err)
	}
	return out.Bytes(), nil
}

func (s *jsonSchema) encoder(string, LogicalTypes, func(string)) (EncodeFunc, error) {
	if s.root == nil {
		return nil, fmt.Errorf("cannot validate with the schema: %w", s.unsupported)
	}
	return func(dst, document []byte) ([]byte, error) {
		root, err := parseDocument(document)
		if err != nil && strings.HasSuffix(err.Error(), "exceeded max depth") { // encoding/json's own limit
			return nil, errJSONDepth
		} else if err != nil {
			return nil, err
		}
		value, err := root.plain(maxDataDepth)
		if err != nil {
			return nil, err
		}
		b, depth := budget{steps: -8 * len(document)}, root.depth() // a larger document may take more steps
		if first := b; s.root.isPlain && depth <= maxDirectDepth && s.root.accepts(value, depth, &first) {
			return append(dst, root.raw...), nil
		}
		if err := s.root.validate(value, depth, &b); b.exhausted {
			return nil, errTooExpensive
		} else if err != nil {
			return nil, errors.New(describeViolation(err))
		}
		return append(dst, root.raw...), nil
	}, nil
}

var errTooExpensive = errors.New("validating the document takes too many steps")

// maxValidationDepth bounds the validator's recursion.
const maxValidationDepth = 20_000

// validate runs the library's validator on a value of the given depth. Nested combinators can make
// that exponential, so every subschema has a hook that charges b, and that ends the validation with
// a panic when b is exhausted.
func (n *jsonNode) validate(value any, depth int, b *budget) (err error) {
	s := n.owner
	if b.exhausted = !b.spend(1) || (depth+1)*s.chain > maxValidationDepth; b.exhausted {
		return errTooExpensive
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.budget, s.weight = b, 1+depth/32 // each violation copies its path
	defer func() {
		if p := recover(); p == errTooExpensive {
			err = errTooExpensive
		} else if p != nil {
			panic(p)
		}
	}()
	return n.Validate(value)
}

func (s *jsonSchema) charge(steps int) {
	if !s.budget.spend(steps * s.weight) {
		panic(errTooExpensive)
	}
}

// installHook uses the format keyword as the hook, because the validator calls it before it visits
// any subschema. The hook also takes over enum and const, which the library searches linearly.
func (n *jsonNode) installHook() {
	format := n.Format
	n.Enum, n.Const = nil, nil
	cost := 1 + len(n.inPlace()) + len(n.Required)/8 + len(n.dependentRequired)
	n.Format = &jsonschema.Format{Validate: func(value any) error {
		switch v := value.(type) {
		case []any:
			n.owner.charge(cost + len(v))
		case map[string]any:
			n.owner.charge(cost + len(v))
		case string:
			n.owner.charge(cost + len(v)/256)
		default:
			n.owner.charge(cost)
		}
		if n.values == nil && !n.UniqueItems && format == nil {
			return nil
		}
		key := valueKey(value)
		n.owner.charge(len(key) / 8)
		if _, listed := n.values[key]; n.values != nil && !listed {
			return fmt.Errorf("%.100s is not among the allowed values", key)
		}
		if format == nil || format.Name == "regex" { // that one would use the compiler's engine
			return nil
		}
		if err := format.Validate(value); err != nil {
			return fmt.Errorf("%.100s is not a valid %s: %w", key, format.Name, err)
		}
		return nil
	}}
}

// valueKey returns the same text for JSON values that JSON Schema considers equal.
func valueKey(value any) string { return string(appendValueKey(nil, value)) }

func appendValueKey(dst []byte, value any) []byte {
	switch v := value.(type) {
	case json.Number:
		return append(dst, exactNumber(v).RatString()...)
	case []any:
		dst = append(dst, '[')
		for _, item := range v {
			dst = append(appendValueKey(dst, item), ',')
		}
		return append(bytes.TrimSuffix(dst, []byte(",")), ']')
	case map[string]any:
		dst = append(dst, '{')
		for _, key := range sortedKeys(v) {
			dst = append(appendValueKey(append(appendJSONString(dst, key), ':'), v[key]), ',')
		}
		return append(bytes.TrimSuffix(dst, []byte(",")), '}')
	}
	return appendJSON(dst, value, false)
}

// exactNumber converts a number that plainJSON has accepted.
func exactNumber(n json.Number) *big.Rat {
	r, _ := new(big.Rat).SetString(string(n))
	return r
}

// describeViolation returns one line for the deepest violation in the library's tree of them.
func describeViolation(err error) string {
	root, ok := errors.AsType[*jsonschema.ValidationError](err)
	if !ok {
		return err.Error()
	}
	var best *jsonschema.ValidationError
	for queue := []*jsonschema.ValidationError{root}; len(queue) > 0; queue = queue[1:] {
		e := queue[0]
		queue = append(queue, e.Causes...)
		if len(e.Causes) == 0 && (best == nil || isBetterViolation(e, best)) {
			best = e
		}
	}
	var reason string
	if hook, ok := best.ErrorKind.(*kind.Format); ok && hook.Want == "" {
		reason = hook.Err.Error()
	} else {
		_, reason, _ = strings.Cut((&jsonschema.ValidationError{ErrorKind: best.ErrorKind}).Error(), ": ")
	}
	if len(best.InstanceLocation) > 0 {
		reason = "at /" + strings.Join(best.InstanceLocation, "/") + ": " + reason
	}
	return abbreviate(reason)
}

// isBetterViolation prefers the deeper location. It breaks ties by name, because the library visits
// properties in random order.
func isBetterViolation(a, b *jsonschema.ValidationError) bool {
	if len(a.InstanceLocation) != len(b.InstanceLocation) {
		return len(a.InstanceLocation) > len(b.InstanceLocation)
	}
	if slices.Equal(a.InstanceLocation, b.InstanceLocation) { // an alternative of another type says least
		_, aIsType := a.ErrorKind.(*kind.Type)
		_, bIsType := b.ErrorKind.(*kind.Type)
		return bIsType && !aIsType
	}
	return slices.Compare(a.InstanceLocation, b.InstanceLocation) < 0
}
