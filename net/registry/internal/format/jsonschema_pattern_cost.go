package format

import (
	"regexp"
	"regexp/syntax"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// A short pattern can be expensive to compile: both engines fold a case-insensitive range one code
// point at a time, and copy a table for each Unicode class. The unit of cost is one code point.
const (
	patternCostPerElement = 2000 // the limit for all patterns of a schema, relative to limits.elements
	unicodeClassCost      = 10_000
	instructionCost       = 40 // x{1000} compiles to a thousand instructions
)

var (
	ignoreCaseFlag = regexp.MustCompile(`\(\?[a-zA-Z+-]*[iI]`)
	hexEscape      = regexp.MustCompile(`^\\(?:[xu]\{([[:xdigit:]]+)|u([[:xdigit:]]{4}))`)
)

func (c *patternCompiler) charge(cost int64) error {
	c.costLeft -= cost
	if c.costLeft < 0 {
		c.err = tooLargef("the patterns have too many Unicode classes, repetitions or wide case-insensitive ranges")
	}
	return c.err
}

// patternCost returns an upper bound, or any number above the limit. It takes every hyphen for a
// range that starts at zero.
func patternCost(source string, limit int64) int64 {
	cost := unicodeClassCost * int64(strings.Count(source, `\p`)+strings.Count(source, `\P`))
	if !ignoreCaseFlag.MatchString(source) {
		return cost
	}
	for _, afterHyphen := range strings.Split(source, "-")[1:] {
		cost += int64(rangeEnd(afterHyphen))
	}
	wide := wideClasses(source)
	if wide == 0 || cost > limit {
		return cost
	}
	if _, err := syntax.Parse(source, syntax.Perl); err == nil {
		return 2 * cost // this parse counts too
	}
	return 2*cost + wide*unicode.MaxRune
}

// wideClasses counts how often the backtracking engine would fold all of Unicode.
func wideClasses(source string) (count int64) {
	for i := 0; i < len(source); i++ {
		switch {
		case source[i] == '.':
			count++
		case source[i] == '\\' && i+1 < len(source):
			i++
			if strings.IndexByte("SWD", source[i]) >= 0 {
				count += 2
			}
		}
	}
	return count
}

// rangeEnd returns an upper bound for the code point with which a part of a pattern begins.
func rangeEnd(text string) rune {
	if text == "" {
		return '-'
	}
	if digits := hexEscape.FindStringSubmatch(text); digits != nil {
		end, _ := strconv.ParseInt(digits[1]+digits[2], 16, 32) // saturates
		return min(rune(end), unicode.MaxRune)
	}
	text, isEscape := strings.CutPrefix(text, `\`)
	end, _ := utf8.DecodeRuneInString(text)
	if isEscape {
		return max(end, 0o777) // the highest octal escape
	}
	return end
}
