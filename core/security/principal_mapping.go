package security

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// PrincipalMapper maps the subject of a client certificate to a user name. It implements Kafka's
// ssl.principal.mapping.rules with Java's replacement semantics:
//
//	RULE:^CN=(.*?),OU=Sales.*$/$1/L,DEFAULT
//
// The first rule that matches the whole subject applies. $1 is the first capture group, L and U
// convert to lower or upper case, and DEFAULT keeps the subject.
type PrincipalMapper struct{ rules []mappingRule }

// mappingRule is one rule. The zero value is DEFAULT.
type mappingRule struct {
	fullMatch       *regexp.Regexp // matches a whole subject
	emptyMatchAtEnd *regexp.Regexp // detects an empty match at the end of the subject
	replacement     string
	caseFlag        byte // L, U or 0
}

// ParsePrincipalMapper parses the rules. Errors: a malformed rule, or a regular expression that
// only Java supports.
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

// cutRule parses the first rule and returns the text after its comma. An empty entry yields a nil
// rule.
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
		return nil, "", fmt.Errorf("invalid rule %q; want RULE:PATTERN/REPLACEMENT/ or DEFAULT", word)
	}
	pattern, body, foundPattern := cutSlash(body)
	replacement, body, foundReplacement := cutSlash(body)
	if !foundPattern || !foundReplacement {
		return nil, "", fmt.Errorf("invalid rule %q; want RULE:PATTERN/REPLACEMENT/, with \\/ for a slash", text)
	}
	r = &mappingRule{replacement: replacement}
	if body != "" && (body[0] == 'L' || body[0] == 'U') {
		r.caseFlag, body = body[0], body[1:]
	}
	behind, rest, _ := strings.Cut(body, ",")
	if strings.TrimSpace(behind) != "" {
		return nil, "", fmt.Errorf("unexpected %q after a rule; want L, U or a comma before the next rule", behind)
	}
	if r.fullMatch, err = regexp.Compile(`\A(?:` + pattern + `)\z`); err != nil {
		return nil, "", fmt.Errorf("invalid pattern %q: %w; Java-only syntax such as lookahead is not supported", pattern, err)
	}
	r.emptyMatchAtEnd, err = regexp.Compile(`\A((?s:.*))(?:` + pattern + `)\z`)
	return r, strings.TrimSpace(rest), err
}

// cutSlash cuts at the first unescaped slash.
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

// ErrNoRule is returned if no rule matches a certificate's subject.
var ErrNoRule = errors.New("no rule in ssl.principal.mapping.rules matches the certificate's subject")

// Name returns the user name for a subject.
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
	// Java replaces every match, and a pattern such as (.*) also matches the empty string at the
	// end.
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

// expand substitutes capture groups into the replacement. Digits after $ are consumed while they
// name an existing group; with three groups, $4 is literal text.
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
