package state

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

const maxSubjectBytes = 255

func hasContext(subject string) bool {
	return strings.HasPrefix(subject, ":.") || strings.HasPrefix(subject, string(AnyContext))
}

// SplitSubject separates a subject's context from its name.
func SplitSubject(subject string) (c Context, name string) {
	if !hasContext(subject) {
		return DefaultContext, subject
	}
	context, name, _ := strings.Cut(subject[1:], ":")
	if context == "." && hasContext(name) {
		return ":.:", name // invalid; without the prefix, it would name another context
	}
	if context == "." {
		return DefaultContext, name
	}
	return Context(":" + context + ":"), name
}

// ContextOf returns the context of a subject.
func ContextOf(subject string) Context {
	c, _ := SplitSubject(subject)
	return c
}

// IsContext reports whether a subject stands for a whole context, as Global does.
func IsContext(subject string) bool {
	_, name := SplitSubject(subject)
	return name == ""
}

// covers reports whether a scope is the subject itself, its context, or the global context.
func covers(scope, subject string) bool {
	return scope == subject || Context(scope) == ContextOf(subject) || Context(scope) == globalContext
}

// checkScope validates the subject or context of a config or mode that is about to be written.
func checkScope(scope string) error {
	c, name := SplitSubject(scope)
	isReserved := name == "__GLOBAL" || name == "__EMPTY" || c == AnyContext || c == globalContext && name != ""
	hasTwoContexts := hasContext(name)
	isText := utf8.ValidString(scope) && !strings.ContainsFunc(scope, unicode.IsControl)
	if isReserved || hasTwoContexts || !isText || len(scope) > maxSubjectBytes {
		return invalidSubject(scope)
	}
	return nil
}

// checkSubject validates the subject of a new version.
func checkSubject(subject string) error {
	if IsContext(subject) {
		return invalidSubject(subject)
	}
	return checkScope(subject)
}

func invalidSubject(subject string) error {
	return Errorf(InvalidSubject, "The specified subject %.300q is not a valid subject: "+
		"want an unreserved name of 1 to %d bytes of UTF-8 without control characters.", subject, maxSubjectBytes)
}
