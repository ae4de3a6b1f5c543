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
	// ReadsTombstones makes a value that equals Tombstone null.
	ReadsTombstones bool
	// MaxBytes limits the length of a line, and so its memory.
	MaxBytes int
	// Text treats the input as a text file: \r\n ends a line, a byte-order mark is skipped, and a
	// UTF-16 mark selects that encoding. Otherwise lines are raw bytes that end with \n.
	Text bool

	reader *bufio.Reader
	number int
	// isInLongLine is set while the rest of a line that was reported as too long is unread.
	isInLongLine bool
}

// ErrTooLong means that a line exceeds MaxBytes. It is returned without waiting for the end of
// the line, which is skipped.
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
	for l.isInLongLine {
		piece, err := l.readPiece()
		if err != nil {
			return nil, l.number, err
		}
		l.isInLongLine = piece[len(piece)-1] != '\n'
	}
	var line []byte
	for isComplete := false; !isComplete && !l.isInLongLine; {
		piece, err := l.readPiece()
		if errors.Is(err, io.EOF) && len(line) > 0 {
			break
		} else if err != nil {
			return nil, l.number, err
		}
		line = append(line, piece...)
		isComplete = line[len(line)-1] == '\n'
		l.isInLongLine = !isComplete && len(line) > l.MaxBytes+len("\r")
	}
	line = bytes.TrimSuffix(line, []byte("\n"))
	if l.Text {
		line = bytes.TrimSuffix(line, []byte("\r"))
	}
	if len(line) > l.MaxBytes {
		return nil, l.number, fmt.Errorf("%w: more than %d bytes", ErrTooLong, l.MaxBytes)
	}
	return l.parseRecord(line), l.number, nil
}

// readPiece reads at least one byte, and then what has already arrived of the same line.
func (l *LineReader) readPiece() ([]byte, error) {
	if _, err := l.reader.Peek(1); err != nil {
		return nil, err
	}
	piece, _ := l.reader.Peek(l.reader.Buffered()) // neither call can fail for buffered bytes
	if end := bytes.IndexByte(piece, '\n'); end >= 0 {
		piece = piece[:end+1]
	}
	_, _ = l.reader.Discard(len(piece))
	return piece, nil
}

func (l *LineReader) parseRecord(line []byte) *kgo.Record {
	r := &kgo.Record{Value: l.nullable(line)}
	if l.Separator != "" {
		if key, value, found := bytes.Cut(line, []byte(l.Separator)); found {
			r.Key, r.Value = l.nullable(key), l.nullable(value)
		}
	}
	if l.ReadsTombstones && string(r.Value) == Tombstone {
		r.Value = nil
	}
	return r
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
