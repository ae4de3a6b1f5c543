package format

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// datum is a value in a record's JSON document. It keeps its spelling, which tells a decimal's bytes
// from its digits, and it keeps repeated members, so that an encoder can reject them.
type datum struct {
	name     string // of an object's member
	raw      string
	children []datum
}

// parseDocument rejects what encoding/json would replace with U+FFFD.
func parseDocument(document []byte) (datum, error) {
	compact, err := appendCompact(nil, document)
	if err != nil {
		return datum{}, err
	}
	hasSurrogate := bytes.Contains(compact, []byte(`\ud`)) || bytes.Contains(compact, []byte(`\uD`))
	if hasSurrogate && loneSurrogate.Match(validEscape.ReplaceAll(compact, nil)) {
		return datum{}, errors.New("invalid JSON: a string has half of a surrogate pair")
	}
	return readDatum(string(compact), 8), nil
}

var (
	validEscape   = regexp.MustCompile(`\\(?:\\|u(?i:d[89ab]..\\ud[c-f]..))`)
	loneSurrogate = regexp.MustCompile(`\\u(?i:d[89a-f])`)
)

// readDatum reads the first value of text, which is valid JSON without whitespace. It expects the
// value to have about width children.
func readDatum(text string, width int) (d datum) {
	end := 1
	switch text[0] {
	case '"':
		for ; text[end] != '"'; end++ {
			if text[end] == '\\' {
				end++
			}
		}
		end++
	case '{', '[':
		for text[end] != '}' && text[end] != ']' {
			if text[end] == ',' {
				end++
			}
			child := readDatum(text[end:], 0)
			if text[0] == '{' {
				name := child.text()
				end += len(child.raw) + len(":")
				child = readDatum(text[end:], 0)
				child.name = name
			}
			if d.children == nil {
				d.children = make([]datum, 0, width)
			}
			d.children, end = append(d.children, child), end+len(child.raw)
		}
		end++
	default:
		for end < len(text) && text[end] != ',' && text[end] != '}' && text[end] != ']' {
			end++
		}
	}
	d.raw = text[:end]
	return d
}

func (d datum) isNull() bool   { return d.raw == "null" }
func (d datum) isString() bool { return d.raw[0] == '"' }
func (d datum) isObject() bool { return d.raw[0] == '{' }
func (d datum) isArray() bool  { return d.raw[0] == '[' }
func (d datum) isNumber() bool { return d.raw[0] == '-' || '0' <= d.raw[0] && d.raw[0] <= '9' }

// text returns a string's content, or the spelling of another value.
func (d datum) text() string {
	switch {
	case !d.isString():
		return d.raw
	case !strings.Contains(d.raw, `\`):
		return d.raw[1 : len(d.raw)-1]
	}
	var content string
	_ = json.Unmarshal([]byte(d.raw), &content) // the document is valid
	return content
}

// mismatch returns the error for a value that is not what the schema wants.
func (d datum) mismatch(want string) error { return fmt.Errorf("got %.60s, want %s", d.raw, want) }

// depth returns the number of levels below the value.
func (d datum) depth() (levels int) {
	for _, child := range d.children {
		levels = max(levels, 1+child.depth())
	}
	return levels
}

// plain converts the value as plainJSON does. It rejects a repeated member at any depth, because
// parsers differ in which one they keep.
func (d datum) plain(depthLeft int) (any, error) {
	switch {
	case d.isString():
		return d.text(), nil
	case d.isNumber():
		return json.Number(d.raw), checkNumberSize(d.raw)
	case d.isNull():
		return nil, nil
	case !d.isObject() && !d.isArray():
		return d.raw == "true", nil
	case depthLeft == 0:
		return nil, errJSONDepth
	}
	members, items := map[string]any(nil), []any{}
	if d.isObject() {
		members = make(map[string]any, len(d.children))
	}
	for i, child := range d.children {
		value, err := child.plain(depthLeft - 1)
		switch {
		case errors.Is(err, errJSONDepth):
			return nil, err
		case err != nil:
			return nil, &fieldError{cmp.Or(child.name, fmt.Sprint(i)), err}
		case members == nil:
			items = append(items, value)
		default:
			members[child.name] = value
			if len(members) <= i {
				return nil, fmt.Errorf("%q appears twice", child.name)
			}
		}
	}
	if members != nil {
		return members, nil
	}
	return items, nil
}
