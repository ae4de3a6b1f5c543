package text

import (
	"bytes"
	"errors"
	"fmt"
)

// maxJSONDepth bounds the recursion of a JSONScanner, at the limit of encoding/json.
const maxJSONDepth = 10_000

// JSONScanner reads JSON in one pass and checks its syntax. It allocates only for strings with
// escapes. After an error, Peek returns 0 and no container has more elements.
type JSONScanner struct {
	data      []byte
	at, depth int
	Err       error // the first syntax error
	// HasLoneSurrogate is set if a string that Text has returned has half of a surrogate pair.
	HasLoneSurrogate bool
}

// NewJSONScanner returns a scanner at the start of data.
func NewJSONScanner(data []byte) *JSONScanner { return &JSONScanner{data: data} }

// Peek skips whitespace, and returns the next byte, or 0 at the end.
func (s *JSONScanner) Peek() byte {
	for ; s.Err == nil && s.at < len(s.data); s.at++ {
		if c := s.data[s.at]; c != ' ' && c != '\t' && c != '\n' && c != '\r' {
			return c
		}
	}
	return 0
}

// IsAtEnd reports whether only whitespace is left.
func (s *JSONScanner) IsAtEnd() bool { return s.Peek() == 0 && s.at == len(s.data) }

func (s *JSONScanner) fail() {
	switch {
	case s.Err != nil:
	case s.at == len(s.data):
		s.Err = errors.New("unexpected end of input")
	default:
		s.Err = fmt.Errorf("unexpected %q at byte %d", s.data[s.at:s.at+1], s.at+1)
	}
}

func (s *JSONScanner) expect(c byte) {
	if s.Peek() != c {
		s.fail()
		return
	}
	s.at++
}

// Elements reads the object or array that starts at the next byte. visit must read one value, and
// returns whether to continue. The name is nil in an array. After a stop, the scanner is unusable.
func (s *JSONScanner) Elements(visit func(name []byte) bool) {
	closing := byte(']')
	if s.Peek() == '{' {
		closing = '}'
	}
	s.at++
	s.depth++
	if s.depth > maxJSONDepth {
		s.Err = fmt.Errorf("nested more than %d levels deep", maxJSONDepth)
	}
	for isFirst := true; s.Peek() != closing; isFirst = false {
		if !isFirst {
			s.expect(',')
		}
		var name []byte
		if closing == '}' {
			if s.Peek() != '"' {
				s.fail()
			}
			name = s.Text()
			s.expect(':')
		}
		if s.Err != nil || !visit(name) {
			return
		}
	}
	s.at++
	s.depth--
}

// Text reads a value. It returns a string's content, and any other value as it is written. The
// result may share memory with the input.
func (s *JSONScanner) Text() []byte {
	if s.Peek() != '"' {
		return s.Skip()
	}
	start := s.at
	hasEscapes := s.skipString()
	if s.Err != nil {
		return nil
	}
	content := s.data[start+1 : s.at-1 : s.at-1]
	if !hasEscapes {
		return content
	}
	content, isValid := AppendUnescapedJSON(make([]byte, 0, len(content)), content)
	s.HasLoneSurrogate = s.HasLoneSurrogate || !isValid
	return content
}

// Skip reads a value, and returns it as it is written.
func (s *JSONScanner) Skip() []byte {
	first := s.Peek()
	start := s.at
	switch first {
	case '{', '[':
		s.Elements(func([]byte) bool { return s.Skip() != nil })
	case '"':
		s.skipString()
	case 't':
		s.skipWord("true")
	case 'f':
		s.skipWord("false")
	case 'n':
		s.skipWord("null")
	default:
		s.skipNumber()
	}
	if s.Err != nil {
		return nil
	}
	return s.data[start:s.at:s.at]
}

func (s *JSONScanner) skipString() (hasEscapes bool) {
	data, at := s.data, s.at+1
	for at < len(data) && data[at] >= ' ' {
		switch data[at] {
		case '"':
			s.at = at + 1
			return hasEscapes
		case '\\':
			_, size := readEscape(data[at:])
			if size == 0 {
				s.at = at + 1
				s.fail()
				return false
			}
			at, hasEscapes = at+size, true
		default:
			at++
		}
	}
	s.at = at
	s.fail()
	return false
}

func (s *JSONScanner) skipWord(word string) {
	if !bytes.HasPrefix(s.data[s.at:], []byte(word)) {
		s.fail()
		return
	}
	s.at += len(word)
}

func (s *JSONScanner) skipNumber() {
	s.accept('-')
	if !s.accept('0') {
		s.skipDigits()
	}
	if s.accept('.') {
		s.skipDigits()
	}
	if s.accept('e') || s.accept('E') {
		_ = s.accept('+') || s.accept('-')
		s.skipDigits()
	}
}

// accept reads the next byte if it is c.
func (s *JSONScanner) accept(c byte) bool {
	if s.at == len(s.data) || s.data[s.at] != c {
		return false
	}
	s.at++
	return true
}

// skipDigits reads at least one digit.
func (s *JSONScanner) skipDigits() {
	start := s.at
	for s.at < len(s.data) && '0' <= s.data[s.at] && s.data[s.at] <= '9' {
		s.at++
	}
	if s.at == start {
		s.fail()
	}
}
