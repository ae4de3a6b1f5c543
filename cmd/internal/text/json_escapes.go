package text

import (
	"bytes"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// AppendUnescapedJSON appends JSON, or a part of it, with its escapes resolved. It keeps an escape
// that stands for no character, such as half of a surrogate pair, and then reports false.
func AppendUnescapedJSON(dst, data []byte) (_ []byte, isValid bool) {
	for isValid = true; ; {
		at := bytes.IndexByte(data, '\\')
		if at < 0 {
			return append(dst, data...), isValid
		}
		r, size := readEscape(data[at:])
		if utf16.IsSurrogate(r) {
			low, more := readEscape(data[at+size:])
			r, size = utf16.DecodeRune(r, low), size+more
			if r == utf8.RuneError {
				size = 0
			}
		}
		if size == 0 {
			r, size, isValid = '\\', 1, false
		}
		dst, data = utf8.AppendRune(append(dst, data[:at]...), r), data[at+size:]
	}
}

// readEscape returns the size 0 unless data starts with an escape.
func readEscape(data []byte) (r rune, size int) {
	if len(data) < 2 || data[0] != '\\' {
		return 0, 0
	}
	if i := strings.IndexByte(`"\/bfnrt`, data[1]); i >= 0 {
		return rune("\"\\/\b\f\n\r\t"[i]), 2
	}
	if size = len(`\u0000`); len(data) >= size && data[1] == 'u' {
		if n, err := strconv.ParseUint(string(data[2:size]), 16, 16); err == nil {
			return rune(n), size
		}
	}
	return 0, 0
}
