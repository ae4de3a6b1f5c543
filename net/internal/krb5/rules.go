package krb5

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// RulesConfig is the config that maps principals to user names.
const RulesConfig = "sasl.kerberos.principal.to.local.rules"

// rules is a parsed RulesConfig. testdata/rules.txt has Kafka's results for a set of examples.
type rules struct {
	defaultRealm string
	all          []*rule // nil stands for DEFAULT
}

// rule is RULE:[COMPONENTS:FORMAT](FILTER)s/PATTERN/REPLACEMENT/g/L. What follows the brackets is
// optional.
type rule struct {
	components      int
	format          string // $0 is the realm, and $1 the first component
	filter, pattern *regexp.Regexp
	replacement     string // in the syntax of Regexp.Expand
	isGlobal        bool
	letterCase      string // L, U or ""
}

var (
	ruleSyntax      = regexp.MustCompile(`^RULE:\[(\d{1,9}):(.*?)\](\([^)]*\))?(s/[^/]*/[^/]*/g?)?/?([LU]?)$`)
	formatReference = regexp.MustCompile(`\$\d*`)
	// replacementSyntax matches what is special in a replacement of Java's.
	replacementSyntax = regexp.MustCompile(`\\.?|\$(\d|\{\w+\})?`)
)

func parseRules(list, defaultRealm string) (*rules, error) {
	parsed := &rules{defaultRealm: defaultRealm}
	for text := range strings.SplitSeq(list, ",") {
		switch text = strings.TrimSpace(text); text {
		case "":
		case "DEFAULT":
			parsed.all = append(parsed.all, nil)
		default:
			r, err := parseRule(text)
			if err != nil {
				return nil, fmt.Errorf("%s: invalid rule %q: %w", RulesConfig, text, err)
			}
			parsed.all = append(parsed.all, r)
		}
	}
	return parsed, nil
}

func parseRule(text string) (r *rule, err error) {
	parts := ruleSyntax.FindStringSubmatch(text)
	if parts == nil || strings.Contains(parts[2], "]") {
		return nil, errors.New("want DEFAULT or RULE:[N:FORMAT](FILTER)s/PATTERN/REPLACEMENT/, with commas only between rules")
	}
	r = &rule{format: parts[2], letterCase: parts[5]}
	r.components, _ = strconv.Atoi(parts[1])
	for _, reference := range formatReference.FindAllString(r.format, -1) {
		if i, err := strconv.Atoi(reference[1:]); err != nil || i > r.components {
			return nil, fmt.Errorf("%s is not one of $0 to $%d", reference, r.components)
		}
	}
	if filter := parts[3]; filter != "" {
		r.filter, err = compile(`\A` + filter + `\z`)
	}
	if err != nil || parts[4] == "" {
		return r, err
	}
	substitution := strings.Split(parts[4], "/")
	r.isGlobal = substitution[3] == "g"
	r.pattern, err = compile(substitution[1])
	if err == nil {
		r.replacement, err = convertReplacement(substitution[2], r.pattern)
	}
	return r, err
}

// nestedClass matches a union or intersection of character classes, which Go would read as literals.
var nestedClass = regexp.MustCompile(`\[[^\]]*(\[|&&)`)

func compile(pattern string) (*regexp.Regexp, error) {
	compiled, err := regexp.Compile(pattern)
	if err == nil && nestedClass.MatchString(pattern) {
		err = errors.New("nested character class")
	}
	if err != nil {
		return nil, fmt.Errorf("%w; Java-only syntax such as lookahead is not supported", err)
	}
	return compiled, nil
}

// convertReplacement converts from Java's syntax, in which $1x is group 1 and a letter.
func convertReplacement(java string, pattern *regexp.Regexp) (converted string, err error) {
	if pattern.NumSubexp() > 9 {
		return "", errors.New("the pattern has more than 9 groups")
	}
	converted = replacementSyntax.ReplaceAllStringFunc(java, func(special string) string {
		if special[0] == '\\' && len(special) > 1 {
			return strings.ReplaceAll(special[1:], "$", "$$")
		}
		group, notNumber := strconv.Atoi(special[1:])
		if notNumber != nil {
			group = pattern.SubexpIndex(strings.Trim(special, "${}"))
		}
		if group < 0 || group > pattern.NumSubexp() {
			err = fmt.Errorf("%s in the replacement is not a group of the pattern", special)
		}
		return fmt.Sprintf("${%d}", group)
	})
	return converted, err
}

// userOf applies the first rule that matches the principal.
func (rs *rules) userOf(p Principal) (string, error) {
	// A separator within a part would let one principal pass for another.
	isInvalid := func(part string) bool { return part == "" || strings.ContainsAny(part, "/@") }
	parts := append([]string{p.Realm}, p.Components...)
	if len(p.Components) < 1 || len(p.Components) > 2 || slices.ContainsFunc(parts, isInvalid) {
		return "", fmt.Errorf("the principal %q is not NAME@REALM or NAME/HOST@REALM", p)
	}
	for _, r := range rs.all {
		user, matches := p.Components[0], p.Realm == rs.defaultRealm
		if r != nil {
			user, matches = r.apply(parts)
		}
		switch {
		case matches && isInvalid(user):
			return "", fmt.Errorf("%s maps %q to %q, which is empty or contains / or @", RulesConfig, p, user)
		case matches:
			return user, nil
		}
	}
	return "", fmt.Errorf("no rule in %s maps %q", RulesConfig, p)
}

// apply maps a realm and the components that follow it.
func (r *rule) apply(parts []string) (user string, matches bool) {
	if len(parts)-1 != r.components {
		return "", false
	}
	user = formatReference.ReplaceAllStringFunc(r.format, func(reference string) string {
		i, _ := strconv.Atoi(reference[1:])
		return parts[i]
	})
	if r.filter != nil && !r.filter.MatchString(user) {
		return "", false
	}
	if r.pattern != nil {
		user = r.substitute(user)
	}
	switch r.letterCase {
	case "L":
		user = strings.ToLower(user)
	case "U":
		user = strings.ToUpper(user)
	}
	return user, true
}

func (r *rule) substitute(text string) string {
	var result []byte
	end := 0
	for _, match := range r.pattern.FindAllStringSubmatchIndex(text, -1) {
		result = r.pattern.ExpandString(append(result, text[end:match[0]]...), r.replacement, text, match)
		end = match[1]
		if !r.isGlobal {
			break
		}
		if match[0] < end {
			result = r.expandEmptyMatch(result, text, end)
		}
	}
	return string(result) + text[end:]
}

// expandEmptyMatch replaces an empty match directly after another one, which Java does and Go skips.
func (r *rule) expandEmptyMatch(result []byte, text string, at int) []byte {
	anchored, err := regexp.Compile(`\A` + regexp.QuoteMeta(text[:at]) + `(?:` + r.pattern.String() + `)`)
	if err != nil {
		return result
	}
	match := anchored.FindStringSubmatchIndex(text)
	if match == nil || match[1] != at {
		return result
	}
	match[0] = at
	return anchored.ExpandString(result, r.replacement, text, match)
}
