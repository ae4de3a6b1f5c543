package format

import (
	"crypto/sha256"
	"encoding/json"
	"regexp"
	"strconv"
	"strings"
)

// Equivalence is an Identity that ignores what serializers and registries change when they print a
// schema again: the order of JSON keys, the spelling of numbers, whether the referenced Avro types are
// inlined, and whether nested Protobuf messages precede or follow map fields.
func (s *Schema) Equivalence() Identity {
	var text string
	switch p := s.parsed.(type) {
	case *avroSchema:
		text = avroPrinter{normalize: true, respellNumbers: true}.print(p.root, nil)
	case *jsonSchema:
		text = formatJSON(respell(p.document, true), true)
	case *protoSchema:
		// A client that sends entry types or groups counts them in its message indexes.
		if !mapField.MatchString(p.submitted) || groupField.MatchString(p.stored) {
			return s.Identity(false)
		}
		text = separateMessages(p.stored) + p.droppedOptions
	}
	return sha256.Sum256([]byte(string(s.typ) + "\x00" + text))
}

var (
	mapField   = regexp.MustCompile(`\bmap\s*<`)
	groupField = regexp.MustCompile(`\bgroup [A-Z]`)
)

// separateMessages reorders the lines of printProto so that each message's own lines precede its
// nested messages. The indentation still shows the nesting.
func separateMessages(text string) string {
	type scope struct {
		end   string // the line that closes it
		lines []string
	}
	file := new(scope)
	scopes, open := []*scope{file}, []*scope{file}
	for line := range strings.Lines(text) {
		code := strings.TrimLeft(line, " ")
		if strings.HasPrefix(code, "message ") && strings.HasSuffix(code, "{\n") {
			nested := &scope{end: strings.TrimSuffix(line, code) + "}\n"}
			scopes, open = append(scopes, nested), append(open, nested)
		}
		current := open[len(open)-1]
		current.lines = append(current.lines, line)
		if line == current.end {
			open = open[:len(open)-1]
		}
	}
	var lines []string
	for _, s := range scopes {
		lines = append(lines, s.lines...)
	}
	return strings.Join(lines, "")
}

// Resolved returns the response to format=resolved: an Avro schema with the definitions of the
// types that it references, and Text(false) for the other formats.
func (s *Schema) Resolved() string {
	if p, ok := s.parsed.(*avroSchema); ok {
		return avroPrinter{}.print(p.root, nil)
	}
	return s.Text(false)
}

// respell returns a copy of a JSON value with one spelling for each floating-point number. Integers
// keep all their digits. With mergeIntegers, 1.0 is spelled like 1.
func respell(value any, mergeIntegers bool) any {
	switch v := value.(type) {
	case []any:
		items := make([]any, len(v))
		for i, item := range v {
			items[i] = respell(item, mergeIntegers)
		}
		return items
	case *object:
		o := newObject()
		for _, key := range v.keys {
			o.set(key, respell(v.values[key], mergeIntegers))
		}
		return o
	case json.Number:
		const maxExactInteger = 1 << 53
		f, err := v.Float64()
		switch {
		case err != nil || !strings.ContainsAny(string(v), ".eE"):
			return v
		case mergeIntegers && max(f, -f) < maxExactInteger && f == float64(int64(f)):
			return json.Number(strconv.FormatFloat(f, 'f', 0, 64))
		}
		return json.Number(strconv.FormatFloat(f, 'e', -1, 64))
	}
	return value
}
