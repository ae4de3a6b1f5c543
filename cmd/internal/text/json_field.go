package text

import (
	"strconv"
	"strings"
)

// maxSearchedDepth is the nesting below which a JSONField does not search.
const maxSearchedDepth = 100

// JSONField searches the scalars at or below a path in JSON documents. The path continues in every
// element of an array, unless it starts with an index there. It may omit the envelope of Kafka
// Connect's JSON converter, {"schema":...,"payload":...}.
type JSONField struct {
	Path string // such as customer.id or items.0.price; "" for the whole document
	// Accepts gets a string's content, or another scalar as it is written. If it is nil, any value at
	// the path matches.
	Accepts func(scalar []byte) bool
}

// Matches reports whether the document has an accepted value before its first syntax error.
func (f JSONField) Matches(document []byte) bool {
	s := newJSONScanner(document)
	defer s.release()
	return f.search(s, f.Path, 0)
}

// search reads one value, unless it finds a match inside it.
func (f JSONField) search(s *jsonScanner, path string, depth int) (isMatch bool) {
	first := s.peek()
	isContainer := first == '{' || first == '['
	switch {
	case depth > maxSearchedDepth, !isContainer && path != "":
		s.skip()
		return false
	case !isContainer:
		scalar := s.text()
		return s.syntaxErr == nil && (f.Accepts == nil || f.Accepts(scalar))
	case path == "" && f.Accepts == nil:
		return true
	}
	hasSchema, index := false, int64(0)
	s.elements(func(step []byte) bool {
		if first == '[' && path != "" {
			step = strconv.AppendInt(make([]byte, 0, 20), index, 10)
		}
		index++
		hasSchema = hasSchema || depth == 0 && string(step) == "schema"
		rest, isOnPath := cutStep(path, step)
		switch {
		case isOnPath:
			isMatch = f.search(s, rest, depth+1)
		case path == "" || first == '[', hasSchema && string(step) == "payload":
			isMatch = f.search(s, path, depth+1)
		default:
			s.skip()
		}
		return !isMatch
	})
	return isMatch
}

// cutStep removes a member's name, which may contain dots, from the start of a path.
func cutStep(path string, step []byte) (rest string, isOnPath bool) {
	if len(path) < len(step) || path[:len(step)] != string(step) {
		return "", false
	}
	if len(path) == len(step) {
		return "", true
	}
	return strings.CutPrefix(path[len(step):], ".")
}
