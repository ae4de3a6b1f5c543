package doctor

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode/utf8"

	"barnabas/cmd/internal/cli"
	"barnabas/core/protocol"
	"barnabas/core/storage"
)

// writeItem writes an item as one line: its kind, its fields, and any corruption last.
func writeItem(to io.Writer, i storage.Item) error {
	var b strings.Builder
	b.Grow(256)
	if i.Nested {
		b.WriteString("  ")
	}
	b.WriteString(i.Kind)
	for b.Len() < 10 {
		b.WriteByte(' ')
	}
	for _, f := range i.Fields {
		for _, text := range [...]string{"  ", f.Name, " ", formatValue(f.Value)} {
			b.WriteString(text)
		}
	}
	if i.Problem != "" {
		fmt.Fprintf(&b, "  DAMAGED: %s", i.Problem)
	}
	_, err := io.WriteString(to, cli.EscapeControls(b.String())+"\n")
	return err
}

// formatValue formats a field's value. Strings are not quoted unless they are empty.
func formatValue(value any) string {
	switch v := value.(type) {
	case string:
		if v == "" {
			return `""`
		}
		return v
	case []byte:
		return formatBytes(v)
	case int64:
		return strconv.FormatInt(v, 10)
	case bool:
		if v {
			return "yes"
		}
		return "no"
	}
	return strings.TrimPrefix(fmt.Sprintf("%+v", value), "&")
}

// formatBytes formats a record's key or value. Printable text is unchanged. Anything else is
// quoted, including the text "null", which would look like a null value.
func formatBytes(p []byte) string {
	text := string(p)
	switch {
	case p == nil:
		return "null"
	case text != "null" && text != "" && cli.IsPrintable(text):
		return text
	}
	return strconv.QuoteToASCII(text)
}

// writeItemJSON writes an item as one line of JSON, keeping the order of its fields.
func writeItemJSON(to io.Writer, i storage.Item) error {
	fields := append([]storage.Field{{Name: "item", Value: i.Kind}}, i.Fields...)
	if i.Problem != "" {
		fields = append(fields, storage.Field{Name: "damaged", Value: i.Problem})
	}
	p := []byte{'{'}
	for n, f := range encodeByteFields(fields) {
		if n > 0 {
			p = append(p, ',')
		}
		p = append(appendJSON(p, jsonName(f.Name)), ':')
		p = appendJSON(p, f.Value)
	}
	_, err := to.Write(append(p, "}\n"...))
	return err
}

// encodeByteFields converts byte fields to strings or null. Invalid UTF-8 goes into an extra
// _base64 field, as in the output of consume.
func encodeByteFields(fields []storage.Field) (all []storage.Field) {
	for _, f := range fields {
		p, is := f.Value.([]byte)
		switch {
		case !is:
			all = append(all, f)
		case p == nil:
			all = append(all, storage.Field{Name: f.Name})
		case utf8.Valid(p):
			all = append(all, storage.Field{Name: f.Name, Value: string(p)})
		default:
			// encoding/json encodes []byte as base64
			all = append(all, storage.Field{Name: f.Name}, storage.Field{Name: f.Name + "_base64", Value: p})
		}
	}
	return all
}

// jsonName converts a field name to a JSON key.
func jsonName(name string) string {
	return strings.ReplaceAll(strings.TrimSuffix(name, ":"), " ", "_")
}

// appendJSON appends value as JSON. A protocol message becomes a string, because its UUIDs would
// otherwise be arrays of numbers.
func appendJSON(p []byte, value any) []byte {
	if m, ok := value.(protocol.Message); ok {
		value = formatValue(m)
	}
	var b bytes.Buffer
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		return fmt.Appendf(p, "%q", err)
	}
	return append(p, bytes.TrimSuffix(b.Bytes(), []byte("\n"))...)
}
