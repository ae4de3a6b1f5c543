package segment

import (
	"fmt"
	"strconv"
)

// jsonObject maps the names in a JSON object to their unparsed values.
type jsonObject map[string]string

// maxJSONDepth limits the nesting of values. Known files nest at most 2 deep.
const maxJSONDepth = 8

// parseJSONObject parses a JSON object. Names must be unique and contain no escapes. An error gives
// the position of the first invalid byte.
func parseJSONObject(text string) (jsonObject, error) {
	s := jsonScanner{text: text}
	fields := make(jsonObject)
	ok := s.consume('{')
	for ok && !s.consume('}') {
		if len(fields) > 0 && !s.consume(',') {
			ok = false
			break
		}
		name, isString := s.plainString()
		if !isString || !s.consume(':') {
			ok = false
			break
		}
		if _, twice := fields[name]; twice {
			return nil, fmt.Errorf("%w: duplicate field %q", ErrInvalid, name)
		}
		s.skipSpace()
		begin := s.position
		ok = s.skipValue(0)
		fields[name] = text[begin:s.position]
	}
	s.skipSpace()
	if !ok || s.position != len(text) {
		return nil, fmt.Errorf("%w: malformed JSON object at byte %d", ErrInvalid, s.position)
	}
	return fields, nil
}

// number returns an integer field of the given bit size.
func (o jsonObject) number(name string, bits int) (int64, error) {
	n, err := strconv.ParseInt(o[name], 10, bits)
	if err != nil {
		return 0, fmt.Errorf("%w: field %q is %q, not a %d-bit number", ErrInvalid, name, o[name], bits)
	}
	return n, nil
}

// int32AtLeast returns an int32 field that must not be below a minimum.
func (o jsonObject) int32AtLeast(name string, minimum int32) (int32, error) {
	n, err := o.number(name, 32)
	if err == nil && n < int64(minimum) {
		err = fmt.Errorf("%w: field %q is %d", ErrInvalid, name, n)
	}
	return int32(n), err
}

// id returns a field that holds an ID.
func (o jsonObject) id(name string) ([16]byte, error) {
	s := jsonScanner{text: o[name]}
	text, _ := s.plainString()
	id, ok := decodeID(text)
	if !ok {
		return id, fmt.Errorf("%w: field %q is %q, not an ID", ErrInvalid, name, o[name])
	}
	return id, nil
}

// jsonScanner scans JSON text.
type jsonScanner struct {
	text     string
	position int
}

func (s *jsonScanner) skipSpace() {
	for s.position < len(s.text) && (s.text[s.position] == ' ' || s.text[s.position] == '\t' ||
		s.text[s.position] == '\n' || s.text[s.position] == '\r') {
		s.position++
	}
}

// consume skips the character, if it comes next.
func (s *jsonScanner) consume(c byte) bool {
	s.skipSpace()
	if s.position == len(s.text) || s.text[s.position] != c {
		return false
	}
	s.position++
	return true
}

// plainString consumes a string without escapes and returns its contents.
func (s *jsonScanner) plainString() (string, bool) {
	s.skipSpace()
	begin := s.position
	if !s.skipString() {
		return "", false
	}
	inner := s.text[begin+1 : s.position-1]
	for i := range len(inner) {
		if inner[i] == '\\' {
			return "", false
		}
	}
	return inner, true
}

func (s *jsonScanner) skipString() bool {
	if !s.consume('"') {
		return false
	}
	for s.position < len(s.text) {
		c := s.text[s.position]
		s.position++
		if c == '"' {
			return true
		}
		if c == '\\' && s.position < len(s.text) {
			s.position++
		}
	}
	return false
}

// skipValue consumes any value. It only balances the brackets of arrays and objects, whose contents
// are never used.
func (s *jsonScanner) skipValue(depth int) bool {
	s.skipSpace()
	if s.position == len(s.text) || depth > maxJSONDepth {
		return false
	}
	switch s.text[s.position] {
	case '"':
		return s.skipString()
	case '{', '[':
		return s.skipNested(depth)
	}
	begin := s.position
	for s.position < len(s.text) && isLiteralChar(s.text[s.position]) {
		s.position++
	}
	return s.position > begin
}

func (s *jsonScanner) skipNested(depth int) bool {
	closing := byte('}')
	if s.text[s.position] == '[' {
		closing = ']'
	}
	s.position++
	for first := true; !s.consume(closing); first = false {
		if !first && !s.consume(',') {
			return false
		}
		if closing == '}' && (!s.skipString() || !s.consume(':')) {
			return false
		}
		if !s.skipValue(depth + 1) {
			return false
		}
	}
	return true
}

func isLiteralChar(c byte) bool {
	return '0' <= c && c <= '9' || 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || c == '-' || c == '+' || c == '.'
}
