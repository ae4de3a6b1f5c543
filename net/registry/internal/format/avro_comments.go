package format

import "strings"

// stripComments replaces each // and /* */ comment outside JSON strings with a space, because
// Apache Avro accepts them. It keeps an unterminated comment, which the JSON parser then rejects.
func stripComments(text string) string {
	var stripped strings.Builder
	copied := 0
	for i := 0; i < len(text); i++ {
		var length int
		switch rest := text[i:]; {
		case text[i] == '"':
			for i++; i < len(text) && text[i] != '"'; i++ {
				if text[i] == '\\' {
					i++
				}
			}
			continue
		case strings.HasPrefix(rest, "//"):
			if length = strings.IndexAny(rest, "\r\n"); length < 0 {
				length = len(rest)
			}
		case strings.HasPrefix(rest, "/*"):
			comment, _, isTerminated := strings.Cut(rest[2:], "*/")
			if !isTerminated {
				return stripped.String() + text[copied:]
			}
			length = len(comment) + len("/**/")
		default:
			continue
		}
		stripped.WriteString(text[copied:i])
		stripped.WriteByte(' ')
		copied = i + length
		i = copied - 1
	}
	return stripped.String() + text[copied:]
}
