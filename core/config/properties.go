package config

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Properties parses a Java properties file. Each line is `key=value`, `key: value` or `key value`;
// lines that start with # or ! are comments; and a trailing backslash continues the line. The
// escapes are \t, \n, \r, \f and \uXXXX, and a backslash before any other character yields that
// character. The text has no byte-order mark, and must be UTF-8 outside of comments. file is the name
// used in errors and origins.
func Properties(file, text string) ([]Pair, error) {
	var pairs []Pair
	lines := strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), "\n")
	for i := 0; i < len(lines); i++ {
		line := trimLeft(lines[i])
		if line == "" || line[0] == '#' || line[0] == '!' {
			continue
		}
		at := Origin{Source: FromFile, Name: file, Line: i + 1}
		var joined strings.Builder
		for hasContinuation(line) {
			joined.WriteString(line[:len(line)-1])
			if line, i = "", i+1; i < len(lines) {
				line = trimLeft(lines[i])
			}
		}
		if line = joined.String() + line; line == "" {
			continue // only continuations of blank lines
		}
		if len(pairs) == maxProperties {
			return nil, fmt.Errorf("%v: more than %d properties", at, maxProperties)
		}
		pair, err := readProperty(line, at)
		if err != nil {
			return nil, fmt.Errorf("%v: %w", at, err)
		}
		pairs = append(pairs, pair)
	}
	return pairs, nil
}

// maxProperties bounds the entries of a file. Kafka has fewer than 400 broker configs.
const maxProperties = 10_000

const blanks = " \t\f"

func trimLeft(line string) string { return strings.TrimLeft(line, blanks) }

// hasContinuation reports whether a line ends with an unescaped backslash.
func hasContinuation(line string) bool {
	slashes := len(line) - len(strings.TrimRight(line, `\`))
	return slashes%2 == 1
}

func readProperty(line string, at Origin) (Pair, error) {
	if !utf8.ValidString(line) {
		return Pair{}, errors.New("the property is not UTF-8; save the file as UTF-8")
	}
	end := keyEnd(line)
	key, err := unescape(line[:end])
	if err != nil {
		return Pair{}, err
	}
	if key == "" {
		return Pair{}, fmt.Errorf("missing name before %q; want name=value", line[:1]) // the rest may be a password
	}
	rest := trimLeft(line[end:])
	if rest != "" && (rest[0] == '=' || rest[0] == ':') {
		rest = trimLeft(rest[1:])
	}
	value, err := unescape(rest)
	return Pair{Name: key, Value: value, Origin: at}, err
}

// keyEnd returns the index of the first unescaped separator.
func keyEnd(line string) int {
	for i := 0; i < len(line); i++ {
		switch {
		case line[i] == '\\':
			i++
		case strings.IndexByte("=:"+blanks, line[i]) >= 0:
			return i
		}
	}
	return len(line)
}

func unescape(s string) (string, error) {
	if !strings.Contains(s, `\`) {
		return s, nil
	}
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		if s[i] != '\\' || i+1 == len(s) {
			b.WriteByte(s[i])
			continue
		}
		i++
		if s[i] != 'u' {
			b.WriteByte(unescapeByte(s[i]))
			continue
		}
		r, size, err := readUnicodeEscape(s[i-1:])
		if err != nil {
			return "", err
		}
		b.WriteRune(r)
		i += size - len(`\u`)
	}
	return b.String(), nil
}

// readUnicodeEscape reads the \uXXXX at the start of s, or the two that form a surrogate pair.
func readUnicodeEscape(s string) (r rune, size int, err error) {
	const unitBytes = len(`\uXXXX`)
	unitAt := func(at int) (unit rune, ok bool) {
		if len(s) < at+unitBytes || !strings.HasPrefix(s[at:], `\u`) {
			return 0, false
		}
		code, err := strconv.ParseUint(s[at+len(`\u`):at+unitBytes], 16, 16)
		return rune(code), err == nil
	}
	first, ok := unitAt(0)
	switch {
	case !ok:
		return 0, 0, errors.New(`\u takes four hexadecimal digits`)
	case !utf16.IsSurrogate(first):
		return first, unitBytes, nil
	}
	second, _ := unitAt(unitBytes)
	if r = utf16.DecodeRune(first, second); r == utf8.RuneError {
		return 0, 0, errors.New(`a \u escape is half of a surrogate pair; add the other half`)
	}
	return r, 2 * unitBytes, nil
}

func unescapeByte(c byte) byte {
	switch c {
	case 't':
		return '\t'
	case 'n':
		return '\n'
	case 'r':
		return '\r'
	case 'f':
		return '\f'
	default:
		return c
	}
}
