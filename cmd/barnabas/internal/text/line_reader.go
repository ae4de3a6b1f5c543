package text

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// LineReader cuts a stream into records.
type LineReader struct {
	// Separator stands between key and value; "": lines are values alone.
	Separator string
	// Null, if not nil, is the text that stands for a null key or value.
	Null *string
	// MaxBytes bounds a line, and so the memory of one.
	MaxBytes int
	// Text says that lines were typed or saved by an editor: a \r before the \n belongs to the line's end, and a byte-order mark is no
	// part of the first line; behind that of UTF-16, they are in UTF-16. Otherwise lines are bytes that end with \n alone.
	Text bool

	reader *bufio.Reader
	number int
}

// ErrTooLong says that a line is longer than any record may be. The rest of it was passed over.
var ErrTooLong = errors.New("the line is too long")

// NewLineReader reads from r.
func NewLineReader(r io.Reader) *LineReader {
	return &LineReader{MaxBytes: 1 << 30, reader: bufio.NewReaderSize(r, 1<<16)}
}

// Next returns the next line as a record, and its number, from 1. The error is io.EOF after the last one; after ErrTooLong
// one can go on.
func (l *LineReader) Next() (r *kgo.Record, number int, err error) {
	l.number++
	if l.number == 1 && l.Text {
		l.detectEncoding()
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

// detectEncoding passes over a byte-order mark, and has text in UTF-16 read as such.
func (l *LineReader) detectEncoding() {
	if first, _ := l.reader.Peek(1); len(first) == 0 || first[0] < 0xEF {
		return // a short first line of a terminal would have to wait for the next one
	}
	first, _ := l.reader.Peek(4)
	switch {
	case bytes.HasPrefix(first, []byte(byteOrderMark)):
		_, _ = l.reader.Discard(len(byteOrderMark))
	case len(first) < 4: // too short to tell bytes from text
	case first[0] == 0xFF && first[1] == 0xFE && first[3] == 0:
		l.useUTF16(binary.LittleEndian)
	case first[0] == 0xFE && first[1] == 0xFF && first[2] == 0:
		l.useUTF16(binary.BigEndian)
	}
}

func (l *LineReader) useUTF16(order binary.ByteOrder) {
	_, _ = l.reader.Discard(2) // the mark
	l.reader = bufio.NewReaderSize(&utf16Reader{source: l.reader, order: order}, 1<<16)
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

// nullable is the bytes, or nil for null. An empty field is empty, not null.
func (l *LineReader) nullable(b []byte) []byte {
	if l.Null != nil && string(b) == *l.Null {
		return nil
	}
	if b == nil {
		return []byte{}
	}
	return b
}

// ParseHeaders reads "name=value" words.
func ParseHeaders(words []string) ([]kgo.RecordHeader, error) {
	var headers []kgo.RecordHeader
	for _, word := range words {
		name, value, found := strings.Cut(word, "=")
		if !found || name == "" {
			return nil, fmt.Errorf("%q is no header; write name=value", word)
		}
		headers = append(headers, kgo.RecordHeader{Key: name, Value: []byte(value)})
	}
	return headers, nil
}

const byteOrderMark = "\uFEFF"
