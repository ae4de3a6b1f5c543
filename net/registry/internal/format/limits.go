package format

import (
	"cmp"
	"strings"
	"time"
)

// The limits on a new schema. Options.Lenient multiplies them by lenientFactor.
const (
	MaxBytes      = 8 << 20 // of a schema and its transitive references together
	MaxDepth      = 100     // of nested types
	MaxReferences = 1000    // transitive

	lenientFactor = 10
)

// maxElements bounds the declarations of a Protobuf file, and the subschemas of a JSON schema. The
// libraries' time is quadratic in both, so Options.Lenient only doubles it.
const maxElements = 10_000

// maxNameBytes bounds the names of types and scopes, which are repeated in every name inside them.
const maxNameBytes = 1000

var errLongName = tooLargef("a name has more than %d bytes", maxNameBytes)

// The limits on one compatibility check.
const (
	maxSteps      = 1_000_000
	maxCheckDepth = 2000 // a chain of named types can be deeper than any nesting in the text
	// maxCheckTime is a backstop for steps that are unusually slow, such as on huge names or numbers.
	// The other limits end a check within about a second.
	maxCheckTime = 10 * time.Second
)

// The limits on one record.
const (
	maxDataDepth    = 1000
	maxDecodedBytes = 64 << 20
)

type limits struct {
	bytes, depth, references, elements int
	lenient, isRaised                  bool
}

func limitsFor(opts Options) limits {
	if opts.Lenient {
		return limits{MaxBytes * lenientFactor, MaxDepth * lenientFactor, MaxReferences * lenientFactor, 2 * maxElements, true, true}
	}
	return limits{MaxBytes, MaxDepth, MaxReferences, maxElements, opts.SkipValidation, false}
}

func (l limits) tooDeep() error {
	return tooLargef("the schema is nested more than %d levels deep", l.depth)
}

// transitiveReferences returns each distinct reference below root once, dependencies first, and the
// total length of the texts.
func transitiveReferences(root *Source, lim limits) (refs []Reference, size int, err error) {
	finished := map[*Source]bool{} // false while the source's own references are visited
	listed := map[Reference]bool{}
	var visit func(*Source) error
	visit = func(src *Source) error {
		finished[src] = false
		for _, ref := range src.References {
			if ref.Source == nil {
				return invalidf("reference %q is not resolved", ref.Name)
			}
			if typ := cmp.Or(ref.Source.Type, Avro); typ != root.Type {
				return invalidf("reference %q has type %s, want %s", ref.Name, typ, root.Type)
			}
			done, seen := finished[ref.Source]
			if seen && !done {
				return invalidf("reference %q is circular", ref.Name)
			}
			if listed[ref] {
				continue
			}
			listed[ref] = true
			if len(listed) > lim.references {
				return tooLargef("the schema has more than %d transitive references", lim.references)
			}
			if !seen {
				if err := visit(ref.Source); err != nil {
					return err
				}
			}
			refs = append(refs, ref)
			size += len(ref.Source.Text)
		}
		finished[src] = true
		return nil
	}
	if err := visit(root); err != nil {
		return nil, 0, err
	}
	if size += len(root.Text); size > lim.bytes {
		return nil, 0, tooLargef("the schema and its references have %d bytes, limit %d", size, lim.bytes)
	}
	return refs, size, nil
}

// budget bounds the work and the recursion of one traversal. Once exhausted, it stays so.
type budget struct {
	steps, depth int
	exhausted    bool
	deadline     time.Time // optional
}

// spend charges n steps, and reports whether the traversal may continue.
func (b *budget) spend(n int) bool {
	if !b.deadline.IsZero() && b.steps>>10 != (b.steps+n)>>10 && time.Now().After(b.deadline) {
		b.exhausted = true
	}
	b.steps += n
	b.exhausted = b.exhausted || b.steps > maxSteps || b.depth > maxCheckDepth
	return !b.exhausted
}

// enter charges one step and one level. The caller must call leave, whatever the result.
func (b *budget) enter() bool {
	b.depth++
	return b.spend(1)
}

func (b *budget) leave() { b.depth-- }

// abbreviate bounds a message that quotes the input.
func abbreviate(message string) string {
	const limit = 1000
	if len(message) <= limit {
		return message
	}
	return strings.ToValidUTF8(message[:limit], "") + "..."
}
