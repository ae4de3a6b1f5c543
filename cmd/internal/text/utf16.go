package text

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"unicode/utf16"
	"unicode/utf8"
)

// utf16Reader converts UTF-16 to UTF-8.
type utf16Reader struct {
	source  *bufio.Reader
	order   binary.ByteOrder
	decoded []byte // decoded but not returned yet
}

// maxReadAhead bounds how much buffered input is decoded at once.
const maxReadAhead = 4096

func (w *utf16Reader) Read(p []byte) (int, error) {
	if len(w.decoded) == 0 {
		w.decoded = make([]byte, 0, maxReadAhead+utf8.UTFMax)
		for len(w.decoded) == 0 || len(w.decoded) < maxReadAhead && w.source.Buffered() >= 4 {
			character, err := w.next()
			if err != nil {
				return 0, err
			}
			w.decoded = utf8.AppendRune(w.decoded, character)
		}
	}
	n := copy(p, w.decoded)
	w.decoded = w.decoded[n:]
	return n, nil
}

// next decodes one code unit or surrogate pair.
func (w *utf16Reader) next() (rune, error) {
	var unit [2]byte
	if _, err := io.ReadFull(w.source, unit[:]); err != nil {
		if errors.Is(err, io.ErrUnexpectedEOF) {
			err = errors.New("the UTF-16 input ends in the middle of a character")
		}
		return 0, err
	}
	first := rune(w.order.Uint16(unit[:]))
	if !utf16.IsSurrogate(first) {
		return first, nil
	}
	if second, err := w.source.Peek(2); err == nil {
		if character := utf16.DecodeRune(first, rune(w.order.Uint16(second))); character != utf8.RuneError {
			_, _ = w.source.Discard(2)
			return character, nil
		}
	}
	return utf8.RuneError, nil
}
