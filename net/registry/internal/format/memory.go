package format

import "strings"

// ParseBytes estimates the memory that parsing a text takes, apart from its references. Most of it
// is proportional to the number of values or declarations, for which the punctuation stands in.
func ParseBytes(typ Type, text string) int64 {
	perByte, perMark, marks := int64(6), int64(200), "{[,:"
	switch typ {
	case JSON:
		perMark = 600
	case Protobuf:
		perByte, perMark, marks = 32, 1000, "{,;="
	}
	bytes := perByte * int64(len(text))
	for _, mark := range marks {
		bytes += perMark * int64(strings.Count(text, string(mark)))
	}
	return bytes
}
