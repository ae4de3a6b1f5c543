package segment

import "encoding/base64"

// idEncoding is the text encoding of IDs: URL-safe base64 without padding.
var idEncoding = base64.RawURLEncoding.Strict()

const encodedIDBytes = 22

func encodeID(id [16]byte) string { return idEncoding.EncodeToString(id[:]) }

func decodeID(text string) (id [16]byte, ok bool) {
	if len(text) != encodedIDBytes { // the decoder would skip embedded line breaks
		return id, false
	}
	n, err := idEncoding.Decode(id[:], []byte(text))
	return id, err == nil && n == len(id)
}
