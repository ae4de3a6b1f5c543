package format

import (
	"regexp"
	"regexp/syntax"
	"sync"
	"time"

	"github.com/dlclark/regexp2/v2"
	"github.com/santhosh-tekuri/jsonschema/v6"
)

const (
	maxPatternBytes = 64 << 10 // of all distinct patterns of a schema
	// backtrackingTimeout bounds one match of a pattern that needs backtracking.
	backtrackingTimeout = time.Second
)

// pattern is a regular expression of JSON Schema. Go's linear-time engine matches it if it can.
// Lookarounds, backreferences and ECMAScript's escapes need the backtracking one.
type pattern struct {
	owner  *jsonSchema
	source string

	linear       func() (*regexp.Regexp, error) // compiles on first use
	instructions int                            // the estimated size of linear
	backtracking *regexp2.Regexp                // nil if linear is set
}

// patternCompiler is the library's regexp engine while it compiles one schema.
type patternCompiler struct {
	owner    *jsonSchema
	compiled map[string]*pattern
	bytes    int
	costLeft int64
	err      error // set when the limit is exceeded
}

func (c *patternCompiler) compile(source string) (jsonschema.Regexp, error) {
	if p := c.compiled[source]; p != nil {
		return p, nil
	}
	if c.bytes += len(source); c.bytes > maxPatternBytes {
		c.err = tooLargef("the patterns have more than %d bytes", maxPatternBytes)
		return nil, c.err
	}
	if err := c.charge(patternCost(source, c.costLeft)); err != nil {
		return nil, err
	}
	p, err := newPattern(source)
	if err != nil {
		return nil, err
	}
	p.owner, c.compiled[source] = c.owner, p
	return p, c.charge(instructionCost * int64(p.instructions))
}

func newPattern(source string) (p *pattern, err error) {
	p = &pattern{source: source}
	if tree, err := syntax.Parse(source, syntax.Perl); err == nil {
		p.instructions = countInstructions(tree)
		p.linear = sync.OnceValues(func() (*regexp.Regexp, error) { return regexp.Compile(source) })
		return p, nil
	}
	if len(source) > 10*maxNameBytes { // the engine recurses on groups
		return nil, tooLargef("a pattern that needs backtracking has more than %d bytes", 10*maxNameBytes)
	}
	p.backtracking, err = compileBacktracking(source)
	if err != nil {
		return nil, err
	}
	p.backtracking.MatchTimeout = backtrackingTimeout
	return p, nil
}

var unicodeClass = regexp.MustCompile(`\\[pP]\{`)

// compileBacktracking uses the first dialect that accepts the pattern. ECMAScript applies \p only in
// its Unicode mode, which rejects needless escapes such as \_ that Java allows.
func compileBacktracking(source string) (*regexp2.Regexp, error) {
	if unicodeClass.MatchString(source) {
		for _, dialect := range []regexp2.RegexOptions{regexp2.ECMAScript | regexp2.Unicode, regexp2.RE2} {
			if re, err := regexp2.Compile(source, dialect); err == nil {
				return re, nil
			}
		}
	}
	return regexp2.Compile(source, regexp2.ECMAScript)
}

func countInstructions(tree *syntax.Regexp) int {
	n := 1
	if tree.Op == syntax.OpLiteral {
		n = len(tree.Rune)
	}
	for _, sub := range tree.Sub {
		n += countInstructions(sub)
	}
	if tree.Op == syntax.OpRepeat {
		n *= max(1, tree.Min, tree.Max)
	}
	return n
}

// matches reports whether the pattern occurs in s. The result is void if b is exhausted afterward.
func (p *pattern) matches(s string, b *budget) bool {
	if p.backtracking == nil {
		if !b.spend(1 + p.instructions/4 + p.instructions*len(s)/1024) {
			return false
		}
		re, err := p.linear()
		b.exhausted = err != nil
		return err == nil && re.MatchString(s)
	}
	if !b.spend(1) {
		return false
	}
	start := time.Now()
	found, err := p.backtracking.MatchString(s)
	b.exhausted = !b.spend(int(time.Since(start)/(2*time.Microsecond))) || err != nil
	return found
}

func (p *pattern) String() string { return p.source }

// MatchString is called by the library, during validate.
func (p *pattern) MatchString(s string) bool {
	found := p.matches(s, p.owner.budget)
	p.owner.charge(0)
	return found
}
