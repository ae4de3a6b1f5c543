package format

import (
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"barnabas/fuzz/sample"
	_ "barnabas/fuzz/seeded"
)

// failer is a *testing.T or a *rapid.T.
type failer interface {
	Helper()
	Fatalf(format string, args ...any)
}

// source returns a schema whose references are given as alternating names and texts.
func source(typ Type, text string, references ...string) Source {
	src := Source{Type: typ, Text: text}
	for i := 0; i < len(references); i += 2 {
		src.References = append(src.References, Reference{references[i], &Source{Type: typ, Text: references[i+1]}})
	}
	return src
}

func mustParse(t failer, src Source) *Schema {
	t.Helper()
	s, err := Parse(src, Options{})
	if err != nil {
		t.Fatalf("%v\n%.2000s", err, src.Text)
	}
	return s
}

func mustEncode(t failer, s *Schema, message, document string) []byte {
	t.Helper()
	encode, err := s.Encoder(message, "")
	if err != nil {
		t.Fatalf("%v\n%s", err, s.Text(false))
	}
	payload, err := encode(nil, []byte(document))
	if err != nil {
		t.Fatalf("encoding %s: %v\n%s", document, err, s.Text(false))
	}
	return payload
}

func wantError(t *testing.T, what string, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%.200s: got error %v, want %q", what, err, want)
	}
}

// change is a case of a compatibility table. backward is a part of the message for the new schema as
// the reader, and forward for the old one. Empty means compatible.
type change struct{ old, new, backward, forward string }

func testChanges(t *testing.T, parse func(text string) Source, changes map[string]change) {
	for name, c := range changes {
		t.Run(name, func(t *testing.T) {
			old, changed := mustParse(t, parse(c.old)), mustParse(t, parse(c.new))
			wantVerdict(t, "backward", changed, old, c.backward)
			wantVerdict(t, "forward", old, changed, c.forward)
		})
	}
}

func wantVerdict(t *testing.T, what string, reader, writer *Schema, want string) {
	t.Helper()
	got := strings.Join(Incompatibilities(reader, writer), "\n")
	if (got == "") != (want == "") || !strings.Contains(got, want) {
		t.Errorf("%s: got %q, want %q", what, got, want)
	}
}

// genome generates related schemas. Each choice depends only on its path in the schema, so two
// variants of one seed differ in a few places and agree elsewhere.
type genome struct{ seed, variant uint64 }

// choose returns a number below n.
func (g genome) choose(path string, n int) int {
	place := uint64(crc32.ChecksumIEEE([]byte(path)))
	if mutation := rand.New(rand.NewPCG(g.seed*31+g.variant+1, ^place)); mutation.IntN(25) == 0 {
		return mutation.IntN(n)
	}
	return rand.New(rand.NewPCG(g.seed, place)).IntN(n)
}

func (g genome) pick(path string, options ...string) string {
	return options[g.choose(path, len(options))]
}

// each returns what item generates for up to n positions, each of which may be absent.
func (g genome) each(path string, n int, item func(path string, i int) string) (items []string) {
	for i := range n {
		if p := fmt.Sprint(path, "/", i); g.choose(p+"?", 3) > 0 {
			items = append(items, item(p, i))
		}
	}
	return items
}

// forPairs runs a property on related genomes. The property reports whether its case was of interest,
// as one in twenty must be.
func forPairs(t *testing.T, perCheck int, property func(t *rapid.T, a, b genome) bool) {
	sample.Checks(t, 20)
	var cases, interesting int
	rapid.Check(t, func(t *rapid.T) {
		seed := rapid.Uint64().Draw(t, "seed")*1_000_003 + rapid.Uint64().Draw(t, "salt")
		for i := range uint64(perCheck) {
			if cases++; property(t, genome{seed + i<<32, 1}, genome{seed + i<<32, 2}) {
				interesting++
			}
		}
	})
	if t.Logf("%d of %d cases were of interest", interesting, cases); interesting < cases/20 && !sample.IsOn() {
		t.Error("the generator is too weak")
	}
}

// repeat concatenates n copies of a template, in which <i> counts from 0 and <j> from 1.
func repeat(n int, template string) string {
	var b strings.Builder
	for i := range n {
		b.WriteString(strings.ReplaceAll(strings.ReplaceAll(template, "<i>", fmt.Sprint(i)), "<j>", fmt.Sprint(i+1)))
	}
	return b.String()
}

func nest(n int, open, inner, close string) string {
	return strings.Repeat(open, n) + inner + strings.Repeat(close, n)
}
