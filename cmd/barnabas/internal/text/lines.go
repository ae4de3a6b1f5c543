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

// Lines cuts a stream into records.
type Lines struct {
	// Separator stands between key and value; "": lines are values alone.
	Separator string
	// Null, if not nil, is the text that stands for a null key or value.
	Null *string
	// BytesMax bounds a line, and so the memory of one.
	BytesMax int
	// Text says that lines were typed or saved by an editor: a \r before the \n belongs to the line's end, and a byte-order mark is no
	// part of the first line; behind that of UTF-16, they are in UTF-16. Otherwise lines are bytes that end with \n alone.
	Text bool

	reader *bufio.Reader
	number int
}

// ErrTooLong says that a line is longer than any record may be. The rest of it was passed over.
var ErrTooLong = errors.New("the line is too long")

// NewLines reads from r.
func NewLines(r io.Reader) *Lines {
	return &Lines{BytesMax: 1 << 30, reader: bufio.NewReaderSize(r, 1<<16)}
}

// Next returns the next line as a record, and its number, from 1. The error is io.EOF after the last one; after ErrTooLong
// one can go on.
func (l *Lines) Next() (r *kgo.Record, number int, err error) {
	l.number++
	if l.number == 1 && l.Text {
		l.begin()
	}
	const endMax = len("\r\n")
	var line []byte
	long := false
	for {
		piece, err := l.reader.ReadSlice('\n')
		if long = long || len(line)+len(piece) > l.BytesMax+endMax; !long {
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
	if long || len(line) > l.BytesMax {
		return nil, l.number, fmt.Errorf("%w: more than %d bytes", ErrTooLong, l.BytesMax)
	}
	return l.record(line), l.number, nil
}

// begin passes over a byte-order mark, and has text in UTF-16 read as such.
func (l *Lines) begin() {
	if first, _ := l.reader.Peek(1); len(first) == 0 || first[0] < 0xEF {
		return // a short first line of a terminal would have to wait for the next one
	}
	first, _ := l.reader.Peek(4)
	switch {
	case bytes.HasPrefix(first, []byte(byteOrderMark)):
		_, _ = l.reader.Discard(len(byteOrderMark))
	case len(first) < 4: // too short to tell bytes from text
	case first[0] == 0xFF && first[1] == 0xFE && first[3] == 0:
		l.decode(binary.LittleEndian)
	case first[0] == 0xFE && first[1] == 0xFF && first[2] == 0:
		l.decode(binary.BigEndian)
	}
}

func (l *Lines) decode(order binary.ByteOrder) {
	_, _ = l.reader.Discard(2) // the mark
	l.reader = bufio.NewReaderSize(&wide{from: l.reader, order: order}, 1<<16)
}

func (l *Lines) record(line []byte) *kgo.Record {
	if l.Separator == "" {
		return &kgo.Record{Value: l.field(line)}
	}
	key, value, found := bytes.Cut(line, []byte(l.Separator))
	if !found {
		return &kgo.Record{Value: l.field(line)}
	}
	return &kgo.Record{Key: l.field(key), Value: l.field(value)}
}

// field is the bytes, or nil for null. An empty field is empty, not null.
func (l *Lines) field(b []byte) []byte {
	if l.Null != nil && string(b) == *l.Null {
		return nil
	}
	if b == nil {
		return []byte{}
	}
	return b
}

// Headers reads "name=value" words.
func Headers(words []string) ([]kgo.RecordHeader, error) {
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
