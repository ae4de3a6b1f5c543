package text

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Format is a compiled format string for records. The verbs are those of kcat.
type Format struct {
	parts     []part
	null      string // for a null key or header value
	tombstone string // for a null value
}

// Tombstone is the default text for a null value, which tells it from an empty one.
const Tombstone = "<tombstone>"

// part is either literal text or a verb.
type part struct {
	text string
	verb byte // 0 for literal text
}

// verbs lists the letters that may follow %.
var verbs = []struct {
	letter  byte
	meaning string
}{
	{'s', "value"},
	{'S', "value size in bytes (-1 for null)"},
	{'R', "value size as 4 big-endian bytes"},
	{'k', "key"},
	{'K', "key size in bytes (-1 for null)"},
	{'h', "headers as comma-separated name=value"},
	{'t', "topic"},
	{'p', "partition"},
	{'o', "offset"},
	{'T', "timestamp in ms"},
	{'%', "a percent sign"},
}

// VerbsHelp returns the help text for the verbs, one per line.
func VerbsHelp() string {
	var b strings.Builder
	for _, v := range verbs {
		fmt.Fprintf(&b, "  %%%c  %s\n", v.letter, v.meaning)
	}
	b.WriteString("  \\n \\r \\t \\\\ \\xHH  escapes\n")
	return b.String()
}

// NewFormat compiles a format string. null is printed for a null key or value.
func NewFormat(text, null string) (*Format, error) {
	f := &Format{null: null, tombstone: null}
	var plain []byte
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '\\':
			c, length, err := parseEscape(text[i:])
			if err != nil {
				return nil, err
			}
			plain = append(plain, c)
			i += length - 1
		case '%':
			i++
			if i == len(text) {
				return nil, fmt.Errorf("trailing %%; use %%%% for a percent sign")
			}
			if text[i] == '%' {
				plain = append(plain, '%')
				continue
			}
			if !isVerb(text[i]) {
				return nil, fmt.Errorf("unknown verb %%%c; the verbs are\n%s", text[i], VerbsHelp())
			}
			f.parts = append(f.parts, part{text: string(plain)}, part{verb: text[i]})
			plain = plain[:0]
		default:
			plain = append(plain, text[i])
		}
	}
	f.parts = append(f.parts, part{text: string(plain)})
	return f, nil
}

// MarkTombstones makes the format print a null value as Tombstone, unless it prints the value's size,
// which shows the difference already.
func (f *Format) MarkTombstones() {
	if !f.hasVerb('S') && !f.hasVerb('R') {
		f.tombstone = Tombstone
	}
}

// PrintsTimestamp reports whether the output depends on the record's timestamp.
func (f *Format) PrintsTimestamp() bool { return f.hasVerb('T') }

func (f *Format) hasVerb(verb byte) bool {
	return slices.ContainsFunc(f.parts, func(p part) bool { return p.verb == verb })
}

func isVerb(c byte) bool {
	for _, v := range verbs {
		if v.letter == c {
			return true
		}
	}
	return false
}

// parseEscape decodes the backslash escape at the start of text.
func parseEscape(text string) (c byte, length int, err error) {
	if len(text) == 1 {
		return 0, 0, fmt.Errorf(`trailing backslash; use \\ for a backslash`)
	}
	switch text[1] {
	case 'n':
		return '\n', 2, nil
	case 'r':
		return '\r', 2, nil
	case 't':
		return '\t', 2, nil
	case '\\':
		return '\\', 2, nil
	case 'x':
		n, err := strconv.ParseUint(text[2:min(4, len(text))], 16, 8)
		if err != nil || len(text) < 4 {
			return 0, 0, fmt.Errorf(`%q: \x needs two hexadecimal digits`, text[:min(4, len(text))])
		}
		return byte(n), 4, nil
	}
	return 0, 0, fmt.Errorf(`unknown escape %q; use \n, \r, \t, \\ or \xHH`, text[:2])
}

// Unescape replaces \n, \r, \t, \\ and \xHH.
func Unescape(text string) (string, error) {
	var b strings.Builder
	for i := 0; i < len(text); i++ {
		if text[i] != '\\' {
			b.WriteByte(text[i])
			continue
		}
		c, length, err := parseEscape(text[i:])
		if err != nil {
			return "", err
		}
		b.WriteByte(c)
		i += length - 1
	}
	return b.String(), nil
}

// Append appends the formatted record to b.
func (f *Format) Append(b []byte, r *kgo.Record) []byte {
	for _, p := range f.parts {
		switch p.verb {
		case 0:
			b = append(b, p.text...)
		case 's':
			if r.Value == nil {
				b = append(b, f.tombstone...)
			}
			b = append(b, r.Value...)
		case 'S':
			b = strconv.AppendInt(b, nullableSize(r.Value), 10)
		case 'R':
			b = binary.BigEndian.AppendUint32(b, uint32(nullableSize(r.Value)))
		case 'k':
			b = f.appendNullable(b, r.Key)
		case 'K':
			b = strconv.AppendInt(b, nullableSize(r.Key), 10)
		case 'h':
			b = f.appendHeaders(b, r.Headers)
		case 't':
			b = append(b, r.Topic...)
		case 'p':
			b = strconv.AppendInt(b, int64(r.Partition), 10)
		case 'o':
			b = strconv.AppendInt(b, r.Offset, 10)
		case 'T':
			b = strconv.AppendInt(b, r.Timestamp.UnixMilli(), 10)
		}
	}
	return b
}

func (f *Format) appendNullable(b, field []byte) []byte {
	if field == nil {
		return append(b, f.null...)
	}
	return append(b, field...)
}

func (f *Format) appendHeaders(b []byte, headers []kgo.RecordHeader) []byte {
	for i, h := range headers {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(append(b, h.Key...), '=')
		b = f.appendNullable(b, h.Value)
	}
	return b
}

// nullableSize returns the field's length, or -1 for null.
func nullableSize(field []byte) int64 {
	if field == nil {
		return -1
	}
	return int64(len(field))
}
