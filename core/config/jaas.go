package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

// loginModule is a parsed JAAS entry, such as
//
//	org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="secret";
//
// Errors in this file never quote option values, which may be passwords.
type loginModule struct {
	class   string
	options []jaasOption
}

type jaasOption struct{ name, value string }

// option returns the value of an option, or "".
func (m *loginModule) option(name string) string {
	for _, o := range m.options {
		if o.name == name {
			return o.value
		}
	}
	return ""
}

// readJAAS parses a JAAS config with exactly one login module, as Kafka does.
func readJAAS(text string) (m loginModule, err error) {
	words, err := tokenizeJAAS(text, "=;")
	if err != nil {
		return m, err
	}
	return parseModule(words)
}

// parseModule parses CLASS FLAG NAME=VALUE ... ; where the last value of a repeated option applies.
func parseModule(words []jaasToken) (m loginModule, err error) {
	if len(words) < 3 || !words[len(words)-1].is(";") {
		return m, errors.New(`does not end with a semicolon; write CLASS required username="NAME" password="PASSWORD";`)
	}
	m.class = words[0].text
	words = words[1 : len(words)-1]
	switch strings.ToLower(words[0].text) {
	case "required", "requisite", "sufficient", "optional":
	default:
		return m, errors.New("lacks the control flag required after the class name")
	}
	for words = words[1:]; len(words) > 0; words = words[3:] {
		switch {
		case words[0].is(";"):
			return m, errors.New("has more than one login module")
		case len(words) < 3 || words[0].isPunctuation || !words[1].is("=") || words[2].isPunctuation:
			return m, errors.New(`has an option that is not written as name="value"`)
		}
		m.options = slices.DeleteFunc(m.options, func(o jaasOption) bool { return o.name == words[0].text })
		m.options = append(m.options, jaasOption{words[0].text, words[2].text})
	}
	return m, nil
}

// jaasToken is a word or a punctuation character.
type jaasToken struct {
	text          string
	isPunctuation bool
}

func (w jaasToken) is(mark string) bool { return w.isPunctuation && w.text == mark }

// tokenizeJAAS splits the text at white space and at the punctuation in marks, and drops comments.
// A word may be quoted, with backslash escapes.
func tokenizeJAAS(text, marks string) (words []jaasToken, err error) {
	const space = " \t\f\r\n"
	for whole := text; text != ""; {
		end, count := 1, len(words)
		switch c := text[:1]; {
		case strings.Contains(space, c):
		case strings.HasPrefix(text, "//"):
			if end = strings.IndexAny(text, "\r\n"); end < 0 {
				end = len(text)
			}
		case strings.HasPrefix(text, "/*"):
			comment, _, isClosed := strings.Cut(text[2:], "*/")
			if !isClosed {
				return nil, errors.New("has an unterminated comment")
			}
			end = len(comment) + 4
		case strings.Contains(marks, c):
			words = append(words, jaasToken{c, true})
		case c == `"` || c == "'":
			var word string
			if word, end = scanQuoted(text, 0); end < 0 {
				return nil, errors.New("has an unterminated quote")
			}
			words = append(words, jaasToken{text: word})
		default:
			if end = strings.IndexAny(text, space+marks+`"'`); end < 0 {
				end = len(text)
			}
			word := text[:end]
			if isValue := len(words) > 0 && words[len(words)-1].is("="); !isValue { // a password may contain slashes
				if c == "#" {
					return nil, errors.New("has a # comment, which JAAS does not allow; use // instead")
				}
				word, _, _ = strings.Cut(word, "/*")
				word, _, _ = strings.Cut(word, "//")
			}
			words, end = append(words, jaasToken{text: word}), len(word)
		}
		if len(words) > count && !utf8.ValidString(text[:end]) {
			line := 1 + strings.Count(whole[:len(whole)-len(text)], "\n")
			return nil, fmt.Errorf("has a word in its line %d that is not UTF-8; save the file as UTF-8", line)
		}
		text = text[end:]
	}
	return words, nil
}

// scanQuoted returns the quoted word at begin and its end index, or -1 if it is unterminated.
func scanQuoted(text string, begin int) (word string, end int) {
	var b strings.Builder
	for i := begin + 1; i < len(text); i++ {
		switch {
		case text[i] == text[begin]:
			return b.String(), i + 1
		case text[i] == '\\' && i+1 < len(text):
			value, size := readQuotedEscape(text[i+1:])
			b.WriteString(value)
			i += size
		default:
			b.WriteByte(text[i])
		}
	}
	return "", -1
}

// readQuotedEscape reads what follows a backslash in a quoted word, as Java's StreamTokenizer does:
// an octal character code up to 377, one of C's control characters, or the character itself.
func readQuotedEscape(text string) (value string, size int) {
	code := 0
	for ; size < min(len(text), 3) && '0' <= text[size] && text[size] <= '7' && code < 0o40; size++ {
		code = code*8 + int(text[size]-'0')
	}
	if size > 0 {
		return string(rune(code)), size
	}
	if i := strings.IndexByte("abfnrtv", text[0]); i >= 0 {
		return "\a\b\f\n\r\t\v"[i : i+1], 1
	}
	return text[:1], 1
}

// loginModules maps each supported SASL mechanism to Kafka's login module class.
var loginModules = map[string]string{
	"PLAIN":         "org.apache.kafka.common.security.plain.PlainLoginModule",
	oauthMechanism:  "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule",
	"SCRAM-SHA-256": "org.apache.kafka.common.security.scram.ScramLoginModule",
	"SCRAM-SHA-512": "org.apache.kafka.common.security.scram.ScramLoginModule",

	kerberosMechanism: kerberosModule,
}

// restrictTo checks the module against the mechanism, and removes and returns the options that
// Kafka's own module would ignore. An option that changes Kafka's behavior and is not implemented
// is an error.
func (m *loginModule) restrictTo(mechanism string) (ignored []string, err error) {
	if m.class != loginModules[mechanism] {
		return nil, fmt.Errorf("names the class %s; %s supports only %s", printable(m.class), mechanism, loginModules[mechanism])
	}
	isToken, isKerberos := mechanism == oauthMechanism, mechanism == kerberosMechanism
	hasCredentials := !isToken && !isKerberos && m.option("username") != "" && m.option("password") != ""
	var kept []jaasOption
	for _, o := range m.options {
		switch {
		case hasCredentials && (o.name == "username" || o.name == "password"),
			mechanism == "PLAIN" && hasAnyPrefix(o.name, []string{"user_"}),
			isKerberos && slices.Contains(kerberosOptions, o.name),
			isToken && strings.HasPrefix(o.name, "ssl."): // for the connection to the JWKS endpoint
			kept = append(kept, o)
		case isToken && strings.HasPrefix(o.name, "unsecured"):
			return nil, fmt.Errorf("has the option %s, but unsigned tokens are not supported; remove it", printable(o.name))
		case o.name == "tokenauth" && strings.EqualFold(o.value, "true"):
			return nil, errors.New("has the option tokenauth, but commands and nodes cannot authenticate with a delegation token; use a SCRAM user")
		default:
			ignored = append(ignored, printable(o.name))
		}
	}
	m.options = kept
	return ignored, nil
}

// ClientLogin returns the SASL credentials in a client's properties.
func ClientLogin(settings map[string]string) (*Login, error) {
	mechanism := settings["sasl.mechanism"]
	if mechanism == kerberosMechanism || mechanism == "" && hasKerberosModule(settings) { // Java's default
		return kerberosLogin(settings)
	}
	if mechanism == oauthMechanism {
		return oauthLogin(settings["sasl.oauthbearer.token.endpoint.url"])
	}
	if loginModules[mechanism] == "" {
		return nil, fmt.Errorf("sasl.mechanism=%s is not one of SCRAM-SHA-256, SCRAM-SHA-512, PLAIN, OAUTHBEARER, GSSAPI", mechanism)
	}
	m, source, err := clientModule(settings, mechanism)
	if err == nil {
		_, err = m.restrictTo(mechanism)
	}
	if err == nil && m.option("username") == "" {
		err = errors.New("has no username and password")
	}
	if err != nil {
		return nil, fmt.Errorf("%s %w", source, err)
	}
	return &Login{Mechanism: mechanism, User: m.option("username"), Password: m.option("password")}, nil
}

// JAAS returns the sasl.jaas.config value for these credentials.
func (l *Login) JAAS() string {
	quote := strings.NewReplacer(`\`, `\\`, `"`, `\"`)
	return fmt.Sprintf(`%s required username="%s" password="%s";`, loginModules[l.Mechanism], quote.Replace(l.User), quote.Replace(l.Password))
}
