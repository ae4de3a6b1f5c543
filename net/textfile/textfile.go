// Package textfile decodes the text files that users save: configs, passwords, tokens, PEM, JWKS,
// plans and histories. It accepts UTF-8 and UTF-16, with or without a byte-order mark, and ISO
// 8859-1. Its readers also enforce the size limits of input files.
package textfile

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

const byteOrderMark = "\uFEFF"

// utf16Order returns the byte order of UTF-16 text, or nil for other text. Without a byte-order
// mark, a first character with exactly one zero byte identifies it.
func utf16Order(file []byte) binary.ByteOrder {
	switch {
	case len(file) < 2:
	case file[0] == 0xFF && file[1] == 0xFE, file[0] != 0 && file[1] == 0:
		return binary.LittleEndian
	case file[0] == 0xFE && file[1] == 0xFF, file[0] == 0 && file[1] != 0:
		return binary.BigEndian
	}
	return nil
}

// Decode returns the text as UTF-8 without a byte-order mark. Bytes that are not valid UTF-8 are
// read as ISO 8859-1, the encoding of Java's properties files.
func Decode(file []byte) (string, error) {
	order := utf16Order(file)
	if order == nil {
		return strings.TrimPrefix(decodeBytes(file), byteOrderMark), nil
	}
	if len(file)%2 != 0 {
		return "", errors.New("it is truncated UTF-16; save it as UTF-8")
	}
	units := make([]uint16, len(file)/2)
	for i := range units {
		units[i] = order.Uint16(file[2*i:])
	}
	text := string(utf16.Decode(units))
	if strings.ContainsRune(text, 0) {
		return "", errors.New("it is neither UTF-8 nor UTF-16; save it as UTF-8")
	}
	return strings.TrimPrefix(text, byteOrderMark), nil
}

func decodeBytes(file []byte) string {
	if utf8.Valid(file) {
		return string(file)
	}
	var b strings.Builder
	for len(file) > 0 {
		r, size := utf8.DecodeRune(file)
		if r == utf8.RuneError && size == 1 {
			r = rune(file[0])
		}
		b.WriteRune(r)
		file = file[size:]
	}
	return b.String()
}

// maxUTF16Bytes limits a UTF-16 stream, which is decoded in memory.
const maxUTF16Bytes = 256 << 20

// Read reads and decodes a file of at most MaxBytes.
func Read(path string) (string, error) {
	file, err := ReadBytes(path, MaxBytes)
	if err != nil {
		return "", err
	}
	text, err := Decode(file)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// FirstLine returns the first line of a file, without its line ending.
func FirstLine(path string) (string, error) {
	text, err := Read(path)
	if end := strings.IndexAny(text, "\r\n"); end >= 0 {
		text = text[:end]
	}
	return text, err
}

// NewReader is Decode for input that may be large or interactive. UTF-16 is read to its end; any
// other text is streamed unchanged after its byte-order mark.
func NewReader(r io.Reader) (*bufio.Reader, error) {
	in := bufio.NewReader(r)
	start, _ := in.Peek(2) // a read error is returned by the caller's next read
	if utf16Order(start) != nil {
		file, err := io.ReadAll(Limit(in, "the UTF-16 text", maxUTF16Bytes))
		if err != nil {
			return nil, err
		}
		text, err := Decode(file)
		return bufio.NewReader(strings.NewReader(text)), err
	}
	if string(start) == byteOrderMark[:2] {
		if start, _ = in.Peek(len(byteOrderMark)); string(start) == byteOrderMark {
			_, _ = in.Discard(len(byteOrderMark))
		}
	}
	return in, nil
}
