package security

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// PrincipalMapper says what a client is called that shows a certificate, by the subject of that: the rules of ssl.principal.mapping.rules. They are
// Kafka's, as Java applies them.
//
//	RULE:^CN=(.*?),OU=Sales.*$/$1/L,DEFAULT
//
// The first rule that matches the whole subject counts. $1 is what the first brackets enclose, L and U make letters small or large. DEFAULT is
// the subject itself.
type PrincipalMapper struct{ rules []mappingRule }

// mappingRule is one of them. The zero value is DEFAULT.
type mappingRule struct {
	fullMatch       *regexp.Regexp // matches all of a subject
	emptyMatchAtEnd *regexp.Regexp // matches where the pattern finds nothing at the subject's end
	replacement     string
	caseFlag        byte // L, U or 0
}

// ParsePrincipalMapper reads the rules. Errors: a rule that can't be read, or has a regular expression that only Java knows.
func ParsePrincipalMapper(text string) (*PrincipalMapper, error) {
	m := &PrincipalMapper{}
	for rest := strings.TrimSpace(text); rest != ""; {
		var r *mappingRule
		var err error
		if r, rest, err = cutRule(rest); err != nil {
			return nil, err
		}
		if r != nil {
			m.rules = append(m.rules, *r)
		}
	}
	if len(m.rules) == 0 {
		m.rules = []mappingRule{{}}
	}
	return m, nil
}

// cutRule reads the first rule, and returns what is behind its comma. Nothing between commas is no rule.
func cutRule(text string) (r *mappingRule, rest string, err error) {
	body, isRule := strings.CutPrefix(text, "RULE:")
	if !isRule {
		word, rest, _ := strings.Cut(text, ",")
		switch strings.TrimSpace(word) {
		case "DEFAULT":
			return &mappingRule{}, strings.TrimSpace(rest), nil
		case "":
			return nil, strings.TrimSpace(rest), nil
		}
		return nil, "", fmt.Errorf("%q is no rule; write RULE:PATTERN/REPLACEMENT/ or DEFAULT", word)
	}
	pattern, body, foundPattern := cutSlash(body)
	replacement, body, foundReplacement := cutSlash(body)
	if !foundPattern || !foundReplacement {
		return nil, "", fmt.Errorf("%q is no rule; write RULE:PATTERN/REPLACEMENT/, with \\/ for a slash", text)
	}
	r = &mappingRule{replacement: replacement}
	if body != "" && (body[0] == 'L' || body[0] == 'U') {
		r.caseFlag, body = body[0], body[1:]
	}
	behind, rest, _ := strings.Cut(body, ",")
	if strings.TrimSpace(behind) != "" {
		return nil, "", fmt.Errorf("%q stands behind a rule; only L or U may, and a comma before the next one", behind)
	}
	if r.fullMatch, err = regexp.Compile(`\A(?:` + pattern + `)\z`); err != nil {
		return nil, "", fmt.Errorf("the pattern %q can't be read: %w; lookaheads and the like are Java's alone", pattern, err)
	}
	r.emptyMatchAtEnd, err = regexp.Compile(`\A((?s:.*))(?:` + pattern + `)\z`)
	return r, strings.TrimSpace(rest), err
}

// cutSlash cuts at the first slash that no backslash precedes.
func cutSlash(text string) (before, after string, found bool) {
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '/':
			return text[:i], text[i+1:], true
		}
	}
	return text, "", false
}

// ErrNoRule is why a client with a certificate has no name.
var ErrNoRule = errors.New("none of ssl.principal.mapping.rules is for the certificate's subject")

// Name returns what a client with the subject is called.
func (m *PrincipalMapper) Name(subject string) (string, error) {
	for i := range m.rules {
		if name, ok := m.rules[i].apply(subject); ok {
			return name, nil
		}
	}
	return "", ErrNoRule
}

func (r *mappingRule) apply(subject string) (string, bool) {
	if r.fullMatch == nil {
		return subject, true
	}
	found := r.fullMatch.FindStringSubmatch(subject)
	if found == nil {
		return "", false
	}
	name := r.expand(r.fullMatch, found)
	// Java replaces every match. A pattern such as (.*) matches once more, with nothing, where the subject ends.
	if end := r.emptyMatchAtEnd.FindStringSubmatch(subject); subject != "" && end != nil && len(end[1]) == len(subject) {
		name += r.expand(r.emptyMatchAtEnd, append([]string{""}, end[2:]...))
	}
	switch r.caseFlag {
	case 'L':
		name = strings.ToLower(name)
	case 'U':
		name = strings.ToUpper(name)
	}
	return name, true
}

// expand puts what was found into the replacement. A number behind $ goes as far as there are groups; $4 of three groups is a text.
func (r *mappingRule) expand(by *regexp.Regexp, found []string) string {
	var b strings.Builder
	text := r.replacement
	for i := 0; i < len(text); i++ {
		switch {
		case text[i] == '\\' && i+1 < len(text):
			i++
			b.WriteByte(text[i])
		case text[i] == '$' && i+1 < len(text) && isDigit(text[i+1]) && int(text[i+1]-'0') < len(found):
			i++
			group := int(text[i] - '0')
			for i+1 < len(text) && isDigit(text[i+1]) && 10*group+int(text[i+1]-'0') < len(found) {
				i++
				group = 10*group + int(text[i]-'0')
			}
			b.WriteString(found[group])
		case strings.HasPrefix(text[i:], "${") && strings.Contains(text[i:], "}"):
			name, _, _ := strings.Cut(text[i+2:], "}")
			at := by.SubexpIndex(name)
			if by == r.emptyMatchAtEnd {
				at--
			}
			if at > 0 && at < len(found) {
				b.WriteString(found[at])
			}
			i += len(name) + 2
		default:
			b.WriteByte(text[i])
		}
	}
	return b.String()
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }
