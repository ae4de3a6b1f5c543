package text

import (
	"bytes"
	"encoding/json/jsontext"
	"sync"
)

// jsonScanner reads JSON in one pass. After an error, peek returns no kind and no container has
// more elements.
type jsonScanner struct {
	data      []byte
	unread    bytes.Buffer
	decoder   jsontext.Decoder
	syntaxErr error // the first one
	// hasLoneSurrogate is set if a string that text has returned has half of a surrogate pair.
	hasLoneSurrogate bool
}

var (
	jsonScanners = sync.Pool{New: func() any { return new(jsonScanner) }}
	lenientJSON  = []jsontext.Options{jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)}
)

// newJSONScanner returns a scanner at the start of data. The caller must release it.
func newJSONScanner(data []byte) *jsonScanner {
	s := jsonScanners.Get().(*jsonScanner)
	s.data, s.unread, s.syntaxErr, s.hasLoneSurrogate = data, *bytes.NewBuffer(data), nil, false
	s.decoder.Reset(&s.unread, lenientJSON...)
	return s
}

func (s *jsonScanner) release() { jsonScanners.Put(s) }

// peek returns the kind of the next token.
func (s *jsonScanner) peek() jsontext.Kind {
	if s.syntaxErr != nil {
		return jsontext.KindInvalid
	}
	return s.decoder.PeekKind()
}

// isAtEnd reports whether only whitespace is left.
func (s *jsonScanner) isAtEnd() bool {
	return len(bytes.TrimLeft(s.data[s.decoder.InputOffset():], " \t\r\n")) == 0
}

// elements reads the object or array that comes next. visit must read one value, and returns
// whether to continue. The name is nil in an array. After a stop, the scanner is unusable.
func (s *jsonScanner) elements(visit func(name []byte) bool) {
	isObject := s.peek() == '{'
	_, s.syntaxErr = s.decoder.ReadToken()
	for next := s.peek(); next != '}' && next != ']'; next = s.peek() {
		var name []byte
		if isObject {
			name = s.text()
		}
		if s.syntaxErr != nil || !visit(name) {
			return
		}
	}
	_, s.syntaxErr = s.decoder.ReadToken()
}

// text reads a value. It returns a string's content, and any other value as it is written. The
// result may share memory with the input.
func (s *jsonScanner) text() []byte {
	value := s.skip()
	if value == nil || value[0] != '"' {
		return value
	}
	content := value[1 : len(value)-1 : len(value)-1]
	if bytes.IndexByte(content, '\\') < 0 {
		return content
	}
	content, isValid := AppendUnescapedJSON(make([]byte, 0, len(content)), content)
	s.hasLoneSurrogate = s.hasLoneSurrogate || !isValid
	return content
}

// skip reads a value, and returns it as it is written.
func (s *jsonScanner) skip() []byte {
	if s.syntaxErr != nil {
		return nil
	}
	value, err := s.decoder.ReadValue()
	if err != nil {
		s.syntaxErr = err
		return nil
	}
	// The decoder's own slice is valid only until its next call.
	end := int(s.decoder.InputOffset())
	return s.data[end-len(value) : end : end]
}
