// Package textfile decodes the text files that users save: configs, passwords, tokens, PEM, JWKS and
// plans. A byte-order mark selects UTF-8 or UTF-16, and all other text is UTF-8. Its readers also
// enforce the size limits of input files.
package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// NewReader streams r without its byte-order mark, and converts it to UTF-8 if the mark is that of
// UTF-16. Input without a mark passes unchanged, so it may be binary.
func NewReader(r io.Reader) io.Reader {
	return transform.NewReader(r, &decoder{Transformer: unicode.BOMOverride(transform.Nop)})
}

// decoder changes two reactions of BOMOverride to incomplete input. It does not wait for a third
// byte after a shorter first line, which may come from a terminal, and it reports a truncated last
// character instead of replacing it.
type decoder struct {
	transform.Transformer
	hasBegun bool // the encoding is chosen
}

func (d *decoder) Transform(dst, src []byte, atEOF bool) (nDst, nSrc int, err error) {
	isComplete := atEOF || bytes.HasSuffix(src, []byte("\n"))
	isShortStart := !d.hasBegun && len(src) < len("\uFEFF") && isComplete
	nDst, nSrc, err = d.Transformer.Transform(dst, src, isShortStart)
	d.hasBegun = d.hasBegun || nSrc > 0
	if atEOF && errors.Is(err, transform.ErrShortSrc) {
		err = errors.New("the UTF-16 text ends in the middle of a character")
	}
	return nDst, nSrc, err
}

// Decode returns the text of a file, all of which must be valid. Errors never quote the text, which
// may be a password.
func Decode(file []byte) (string, error) {
	text, err := DecodeWithComments(file)
	if err != nil {
		return "", err
	}
	number := 0
	for line := range strings.Lines(text) {
		number++
		if err := CheckLine(number, line); err != nil {
			return "", err
		}
	}
	return text, nil
}

// DecodeWithComments is Decode for a format whose comments may be in any encoding. It keeps the bytes
// that are not UTF-8, and the parser must reject those outside of comments.
func DecodeWithComments(file []byte) (string, error) {
	var decoded strings.Builder
	decoded.Grow(len(file))
	if _, err := io.Copy(&decoded, NewReader(bytes.NewReader(file))); err != nil {
		return "", err
	}
	text := decoded.String()
	if at := strings.IndexByte(text, 0); at >= 0 {
		return "", fmt.Errorf("line %d has a zero byte, as in UTF-32, or in UTF-16 without a byte-order mark; %s",
			1+strings.Count(text[:at], "\n"), remedy)
	}
	// The decoder replaces half of a surrogate pair. An invalid byte makes the parser reject that, unless
	// it is in a comment.
	if !bytes.Contains(file, []byte("\uFFFD")) {
		text = strings.ReplaceAll(text, "\uFFFD", "\xFF")
	}
	return text, nil
}

const remedy = "save the file as UTF-8"

// CheckLine returns an error if text, which is a line or a part of it, is not UTF-8.
func CheckLine(number int, text string) error {
	if !utf8.ValidString(text) {
		return fmt.Errorf("line %d is not UTF-8; %s", number, remedy)
	}
	return nil
}

// Read reads a file of at most MaxBytes, and applies Decode.
func Read(path string) (string, error) { return read(path, Decode) }

// ReadWithComments reads a file of at most MaxBytes, and applies DecodeWithComments.
func ReadWithComments(path string) (string, error) { return read(path, DecodeWithComments) }

// FirstLine returns the first line of a file, without its line ending. Other lines are comments.
func FirstLine(path string) (string, error) { return read(path, DecodeFirstLine) }

// DecodeFirstLine is FirstLine for the content of a file.
func DecodeFirstLine(file []byte) (string, error) {
	text, err := DecodeWithComments(file)
	if err != nil {
		return "", err
	}
	if end := strings.IndexAny(text, "\r\n"); end >= 0 {
		text = text[:end]
	}
	return text, CheckLine(1, text)
}

func read(path string, decode func([]byte) (string, error)) (string, error) {
	file, err := ReadBytes(path, MaxBytes)
	if err != nil {
		return "", err
	}
	text, err := decode(file)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}
