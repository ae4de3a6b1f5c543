package plan

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// lineScanner reads one line word by word. It keeps the first error, and its results are
// meaningless after that.
type lineScanner struct {
	words []string
	err   error
	// For syntax errors: the line's keyword, and its form if that depends on later words.
	keyword, form string
}

func (l *lineScanner) failf(format string, arguments ...any) {
	if l.err == nil {
		l.err = fmt.Errorf(format, arguments...)
	}
}

// tokenize splits a line into words. Quoted words use Go syntax, and # starts a comment.
func (l *lineScanner) tokenize(line string) {
	for s := line; ; {
		s = strings.TrimLeft(s, " \t\r\n")
		switch {
		case s == "" || s[0] == '#':
			if !utf8.ValidString(line[:len(line)-len(s)]) {
				l.failf("the line is not UTF-8; save the file as UTF-8")
			}
			return
		case s[0] == '"':
			quoted, err := strconv.QuotedPrefix(s)
			if err != nil {
				l.failf("unterminated quoted string")
				return
			}
			word, err := strconv.Unquote(quoted)
			if err != nil {
				l.failf("%s is not a valid Go string literal", quoted)
				return
			}
			l.words = append(l.words, word)
			s = s[len(quoted):]
		default:
			end := strings.IndexAny(s, " \t\r\n")
			if end < 0 {
				end = len(s)
			}
			l.words = append(l.words, s[:end])
			s = s[end:]
		}
	}
}

// word consumes the next word.
func (l *lineScanner) word() string {
	if len(l.words) == 0 {
		l.failf("unexpected end of line")
		return ""
	}
	word := l.words[0]
	l.words = l.words[1:]
	return word
}

// name consumes the next word, which may contain only letters, digits and "._-".
func (l *lineScanner) name() string { return l.nameWith("._-") }

// variant consumes a name that may have parameters, as in "adaptive:factor=4".
func (l *lineScanner) variant() string { return l.nameWith("._-:=+") }

func (l *lineScanner) nameWith(punctuation string) string {
	word := l.word()
	for _, r := range word {
		if (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') && !strings.ContainsRune(punctuation, r) {
			l.failf("invalid name %q", word)
			return ""
		}
	}
	return word
}

// expect consumes the next word, which must equal want.
func (l *lineScanner) expect(want string) {
	if got := l.word(); got != want {
		l.failf("got %q, want %q", got, want)
	}
}

// accept consumes the next word if it equals name, and reports whether it did.
func (l *lineScanner) accept(name string) bool {
	if len(l.words) > 0 && l.words[0] == name {
		l.words = l.words[1:]
		return true
	}
	return false
}

func (l *lineScanner) unsigned(maxValue uint64) uint64 { return l.parseUnsigned(l.word(), maxValue) }

func (l *lineScanner) parseUnsigned(word string, maxValue uint64) uint64 {
	n, err := strconv.ParseUint(word, 10, 64)
	if err != nil || n > maxValue {
		l.failf("%q is not a number from 0 to %d", word, maxValue)
		return 0
	}
	return n
}

func (l *lineScanner) duration() time.Duration {
	d := l.signedDuration()
	if d < 0 {
		l.failf("negative duration %v", d)
		return 0
	}
	return d
}

func (l *lineScanner) signedDuration() time.Duration {
	word := l.word()
	d, err := time.ParseDuration(word)
	if err != nil || d > maxDuration || d < -maxDuration {
		l.failf("invalid duration %q; use a form such as 1.5s, 20ms or 100us", word)
		return 0
	}
	return d
}

func (l *lineScanner) oneOf(what string, names []string) string {
	word := l.word()
	if !slices.Contains(names, word) {
		l.failf("unknown %s %q; valid values: %s", what, word, strings.Join(names, ", "))
	}
	return word
}

// expectEnd fails if any words remain.
func (l *lineScanner) expectEnd() {
	if len(l.words) > 0 {
		l.failf("unexpected %q at end of line", strings.Join(l.words, " "))
	}
}
