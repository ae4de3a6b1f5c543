package text

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/textfile"
)

// LineReader reads one record per line.
type LineReader struct {
	// Separator splits a line into key and value. If it is "", the whole line is the value.
	Separator string
	// Null, if not nil, is the text that denotes a null key or value.
	Null *string
	// MaxBytes limits the length of a line, and so its memory.
	MaxBytes int
	// Text treats the input as a text file: \r\n ends a line, a byte-order mark is skipped, and a
	// UTF-16 mark selects that encoding. Otherwise lines are raw bytes that end with \n.
	Text bool

	reader *bufio.Reader
	number int
}

// ErrTooLong means that a line exceeds MaxBytes. The line has been skipped.
var ErrTooLong = errors.New("the line is too long")

// NewLineReader returns a LineReader that reads from r.
func NewLineReader(r io.Reader) *LineReader {
	return &LineReader{MaxBytes: 1 << 30, reader: bufio.NewReaderSize(r, 1<<16)}
}

// Next returns the next record and its line number, starting at 1. It returns io.EOF after the last
// line. Reading can continue after ErrTooLong.
func (l *LineReader) Next() (r *kgo.Record, number int, err error) {
	l.number++
	if l.number == 1 && l.Text {
		l.reader = bufio.NewReaderSize(textfile.NewReader(l.reader), l.reader.Size())
	}
	const endMax = len("\r\n")
	var line []byte
	long := false
	for {
		piece, err := l.reader.ReadSlice('\n')
		if long = long || len(line)+len(piece) > l.MaxBytes+endMax; !long {
			line = append(line, piece...)
		}
		switch {
		case err == nil:
		case errors.Is(err, bufio.ErrBufferFull):
			continue
		case errors.Is(err, io.EOF) && (len(line) > 0 || long):
		default:
			return nil, l.number, err
		}
		break
	}
	line = bytes.TrimSuffix(line, []byte("\n"))
	if l.Text {
		line = bytes.TrimSuffix(line, []byte("\r"))
	}
	if long || len(line) > l.MaxBytes {
		return nil, l.number, fmt.Errorf("%w: more than %d bytes", ErrTooLong, l.MaxBytes)
	}
	return l.parseRecord(line), l.number, nil
}

func (l *LineReader) parseRecord(line []byte) *kgo.Record {
	if l.Separator == "" {
		return &kgo.Record{Value: l.nullable(line)}
	}
	key, value, found := bytes.Cut(line, []byte(l.Separator))
	if !found {
		return &kgo.Record{Value: l.nullable(line)}
	}
	return &kgo.Record{Key: l.nullable(key), Value: l.nullable(value)}
}

// nullable returns nil if b is the Null text. An empty field stays empty and non-nil.
func (l *LineReader) nullable(b []byte) []byte {
	if l.Null != nil && string(b) == *l.Null {
		return nil
	}
	if b == nil {
		return []byte{}
	}
	return b
}

// ParseHeaders parses name=value arguments.
func ParseHeaders(words []string) ([]kgo.RecordHeader, error) {
	var headers []kgo.RecordHeader
	for _, word := range words {
		name, value, found := strings.Cut(word, "=")
		if !found || name == "" {
			return nil, fmt.Errorf("invalid header %q; want name=value", word)
		}
		headers = append(headers, kgo.RecordHeader{Key: name, Value: []byte(value)})
	}
	return headers, nil
}
