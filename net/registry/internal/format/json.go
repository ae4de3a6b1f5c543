package format

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
)

// object is a JSON object that keeps the order of its keys, which is part of a schema's text. The
// other JSON values are nil, bool, string, json.Number and []any.
type object struct {
	keys   []string
	values map[string]any
}

func newObject() *object { return &object{values: map[string]any{}} }

// set adds or replaces a member. A repeated key keeps its first position and its last value.
func (o *object) set(key string, value any) {
	if !o.has(key) {
		o.keys = append(o.keys, key)
	}
	o.values[key] = value
}

func (o *object) has(key string) bool {
	_, ok := o.values[key]
	return ok
}

func (o *object) string(key string) (string, bool) {
	s, ok := o.values[key].(string)
	return s, ok
}

var errJSONDepth = errors.New("JSON is nested too deeply")

// parseJSON parses one JSON value with at most maxDepth nested arrays and objects.
func parseJSON(text string, maxDepth int) (any, error) {
	dec := json.NewDecoder(strings.NewReader(text))
	dec.UseNumber()
	value, err := readJSON(dec, maxDepth)
	switch {
	case errors.Is(err, errJSONDepth):
		return nil, err
	case errors.Is(err, io.EOF):
		return nil, errors.New("invalid JSON: unexpected end of input")
	case err != nil:
		return nil, fmt.Errorf("invalid JSON: %w", err)
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return nil, errors.New("invalid JSON: text after the end of the value")
	}
	return value, nil
}

func readJSON(dec *json.Decoder, depthLeft int) (any, error) {
	token, err := dec.Token()
	if _, nested := token.(json.Delim); err != nil || !nested {
		return token, err
	}
	if depthLeft == 0 {
		return nil, errJSONDepth
	}
	if token == json.Delim('[') {
		items := []any{}
		for dec.More() {
			item, err := readJSON(dec, depthLeft-1)
			if err != nil {
				return nil, err
			}
			items = append(items, item)
		}
		_, err = dec.Token()
		return items, err
	}
	o := newObject()
	for dec.More() {
		key, err := dec.Token()
		if err != nil {
			return nil, err
		}
		value, err := readJSON(dec, depthLeft-1)
		if err != nil {
			return nil, err
		}
		o.set(key.(string), value)
	}
	_, err = dec.Token()
	return o, err
}

// parseSchemaJSON parses the text of an Avro or JSON schema. One level of types takes up to four
// levels of JSON: a record, its fields, a field and a union.
func parseSchemaJSON(text string, lim limits) (any, error) {
	text, _ = unicode.UTF8BOM.NewDecoder().String(text) // drops the mark of a schema file, and never fails
	value, err := parseJSON(text, 4*(lim.depth+1))
	if errors.Is(err, errJSONDepth) {
		return nil, lim.tooDeep()
	}
	if err != nil {
		return nil, invalidf("%v", err)
	}
	return value, nil
}

// formatJSON returns value without whitespace, optionally with sorted keys.
func formatJSON(value any, sorted bool) string { return string(appendJSON(nil, value, sorted)) }

func appendJSON(dst []byte, value any, sorted bool) []byte {
	switch v := value.(type) {
	case bool:
		return strconv.AppendBool(dst, v)
	case json.Number:
		return append(dst, v...)
	case string:
		return appendJSONString(dst, v)
	case []any:
		dst = append(dst, '[')
		for i, item := range v {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = appendJSON(dst, item, sorted)
		}
		return append(dst, ']')
	case *object:
		keys := v.keys
		if sorted {
			keys = slices.Sorted(slices.Values(keys))
		}
		dst = append(dst, '{')
		for i, key := range keys {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = append(appendJSONString(dst, key), ':')
			dst = appendJSON(dst, v.values[key], sorted)
		}
		return append(dst, '}')
	}
	return append(dst, "null"...)
}

// appendJSONString escapes only what JSON requires, as Java's libraries do.
func appendJSONString(dst []byte, s string) []byte {
	dst = append(dst, '"')
	for _, r := range s {
		if r >= ' ' && r != '"' && r != '\\' {
			dst = utf8.AppendRune(dst, r)
		} else if i := strings.IndexRune("\"\\\b\f\n\r\t", r); i >= 0 {
			dst = append(dst, '\\', `"\bfnrt`[i])
		} else {
			dst = fmt.Appendf(dst, `\u%04X`, r)
		}
	}
	return append(dst, '"')
}

// jsonStrings converts a list of strings to a JSON array.
func jsonStrings(list []string) []any {
	items := make([]any, len(list))
	for i, s := range list {
		items[i] = s
	}
	return items
}

// stringList converts a JSON array of strings to a list.
func stringList(value any) (list []string, ok bool) {
	items, ok := value.([]any)
	for _, item := range items {
		s, isString := item.(string)
		if !isString {
			return nil, false
		}
		list = append(list, s)
	}
	return list, ok
}
