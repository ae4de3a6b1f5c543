package state

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

const maxSubjectBytes = 255

// defaultContext is the prefix that names the only supported context explicitly.
const defaultContext = ":.:"

func isInContext(subject string) bool {
	return strings.HasPrefix(subject, ":.") || strings.HasPrefix(subject, ":*:")
}

// Unqualify removes the default context from a subject, and rejects other contexts.
func Unqualify(subject string) (string, error) {
	if subject = strings.TrimPrefix(subject, defaultContext); isInContext(subject) {
		return "", Errorf(InvalidSubject, "The specified subject '%.300s' is not a valid subject: contexts are not supported.", subject)
	}
	return subject, nil
}

// CheckSubject validates the name of a subject that is about to be written.
func CheckSubject(subject string) error {
	if subject == Global || subject == "__GLOBAL" || subject == "__EMPTY" || len(subject) > maxSubjectBytes ||
		!utf8.ValidString(subject) || strings.ContainsFunc(subject, unicode.IsControl) {
		return Errorf(InvalidSubject, "The specified subject %.300q is not a valid subject: "+
			"want 1 to %d bytes of UTF-8 without control characters.", subject, maxSubjectBytes)
	}
	return nil
}
