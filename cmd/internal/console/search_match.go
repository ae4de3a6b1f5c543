package console

import (
	"bytes"
	"cmp"
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/text"
)

// The scopes of a search.
const (
	inAnything = "anything"
	inKey      = "key"
	inValue    = "value"
	inHeader   = "header"
	inJSON     = "json"
)

// matcher decides which records a search returns.
type matcher struct {
	scope   string
	name    string // of the header, or the path of the JSON field
	text    []byte // in lower case, unless isExact
	isExact bool

	jsonField text.JSONField
	compact   []byte // text without the spaces that the page adds to JSON; nil if it has none
	binary    []byte // the bytes of a text with \xHH, as consume --key reads it; otherwise nil

	hasSeenField bool // see searchView.HasField

	folded, unescaped []byte // scratch space
}

// newMatcher reads these parameters:
//
//	text=TEXT   what to find, in any case; for a named header or field, "" accepts any value
//	exact=true  the whole key, value, header value or field must equal the text
//	in=SCOPE    anything (the default), key, value, header or json
//	field=NAME  the header's name, or a path such as customer.id or items[0].price
func newMatcher(query url.Values) (*matcher, error) {
	m := &matcher{
		scope: cmp.Or(query.Get("in"), inAnything), name: query.Get("field"),
		text: []byte(query.Get("text")), isExact: query.Get("exact") == "true",
	}
	scopes := []string{inAnything, inKey, inValue, inHeader, inJSON}
	switch {
	case !slices.Contains(scopes, m.scope):
		return nil, badRequestf("cannot search in %q; want one of %s", m.scope, strings.Join(scopes, ", "))
	case m.name != "" && m.scope != inHeader && m.scope != inJSON:
		return nil, badRequestf("only a search in headers or JSON takes a field")
	case m.name == "" && len(m.text) == 0:
		return nil, badRequestf("specify what to search for")
	}
	if binary, err := text.Unescape(string(m.text)); err == nil && bytes.Contains(m.text, []byte(`\x`)) {
		m.binary = []byte(binary)
	}
	if !m.isExact {
		m.text = appendFolded(nil, m.text)
	}
	if compact := bytes.ReplaceAll(m.text, []byte(`": `), []byte(`":`)); !m.isExact && len(compact) < len(m.text) {
		m.compact = compact
	}
	if m.scope == inJSON {
		path, err := text.ParseJSONPath(m.name)
		if err != nil {
			return nil, badRequestf("%v", err)
		}
		m.jsonField.Path = path
	}
	if len(m.text) > 0 || m.isExact {
		m.jsonField.Accepts = func(scalar []byte) bool { return m.index(scalar) >= 0 }
	}
	return m, nil
}

// appendFolded appends text in lower case. Unlike bytes.ToLower, it keeps each byte's position.
func appendFolded(dst, text []byte) []byte {
	dst = append(dst, text...)
	for p, i := dst[len(dst)-len(text):], 0; i < len(p); i++ {
		if c := p[i]; 'A' <= c && c <= 'Z' {
			p[i] += 'a' - 'A'
		} else if c >= utf8.RuneSelf {
			r, size := utf8.DecodeRune(p[i:])
			if lower := unicode.ToLower(r); utf8.RuneLen(lower) == size {
				utf8.EncodeRune(p[i:], lower)
			}
			i += size - 1
		}
	}
	return dst
}

// index returns the position of the text in data, or -1.
func (m *matcher) index(data []byte) int {
	switch {
	case !m.isExact:
		m.folded = appendFolded(m.folded[:0], data)
		at := bytes.Index(m.folded, m.text)
		if at < 0 && m.compact != nil {
			at = bytes.Index(m.folded, m.compact)
		}
		if at < 0 && m.binary != nil {
			at = bytes.Index(data, m.binary)
		}
		return at
	case data != nil && bytes.Equal(data, m.text), m.binary != nil && bytes.Equal(data, m.binary):
		return 0
	}
	return -1
}

// find is index for a key, value or header. JSON may escape any character, so find also searches it
// without its escapes. It returns the data that the position refers to.
func (m *matcher) find(data []byte) (searched []byte, at int) {
	if at = m.index(data); at >= 0 || bytes.IndexByte(data, '\\') < 0 {
		return data, at
	}
	if start := bytes.TrimSpace(withoutSchemaID(data)); len(start) == 0 || !bytes.ContainsAny(start[:1], `{["`) {
		return data, -1
	}
	m.unescaped, _ = text.AppendUnescapedJSON(m.unescaped[:0], data)
	return m.unescaped, m.index(m.unescaped)
}

func (m *matcher) occursIn(data []byte) bool {
	_, at := m.find(data)
	return at >= 0
}

// withoutSchemaID makes a JSON Schema payload readable without its registry.
func withoutSchemaID(data []byte) []byte {
	if schemaID(data) > 0 {
		return data[schemaHeaderBytes:]
	}
	return data
}

// content returns the bytes to search: those that a schema has decoded, or else the stored ones.
func (f *field) content() []byte {
	if f.decoded.JSON != nil {
		return f.decoded.JSON
	}
	return f.data
}

func (m *matcher) readsValues() bool { return m.scope != inKey && m.scope != inHeader }

func (m *matcher) matchesKey(key *field) bool {
	return (m.scope == inAnything || m.scope == inKey) && m.occursIn(key.content())
}

func (m *matcher) matchesHeader(key, value []byte) bool {
	switch {
	case m.scope != inAnything && m.scope != inHeader:
		return false
	case m.name != "":
		m.hasSeenField = m.hasSeenField || string(key) == m.name
		return string(key) == m.name && m.occursIn(value)
	}
	return m.index(key) >= 0 || m.occursIn(value)
}

const (
	// previewBytes is about how much of a value its row shows. A later match gets an excerpt.
	previewBytes = 40
	excerptBytes = 200
)

func (m *matcher) matchesValue(value *field) (isMatch bool, excerpt string) {
	data := value.content()
	switch m.scope {
	case inJSON:
		document := withoutSchemaID(data)
		m.hasSeenField = m.hasSeenField || text.JSONField{Path: m.jsonField.Path}.Matches(document)
		return m.jsonField.Matches(document), ""
	case inAnything, inValue:
		data, at := m.find(data)
		if at <= previewBytes {
			return at >= 0, ""
		}
		start := at - previewBytes/2
		for start < at && !utf8.RuneStart(data[start]) {
			start++
		}
		return true, cli.EscapeControls(string(trimPartialRune(data[start:min(len(data), start+excerptBytes)])))
	}
	return false, ""
}
