package config

import (
	"fmt"
	"slices"
	"strings"
)

// legacyAddressConfigs set the listen address of old Kafka brokers that had no listeners config.
var legacyAddressConfigs = []string{"advertised.host.name", "advertised.port", "host.name", "port"}

// isLegacyListenAddress reports whether the config is meant to set the listen address. That needs
// an error rather than a warning: the broker would listen elsewhere, and clients would not find it.
func isLegacyListenAddress(name string, given []Pair) bool {
	return slices.Contains(legacyAddressConfigs, name) && findPair(given, "listeners") == nil
}

// openByDefault are the configs whose absence admits more clients or requests.
var openByDefault = []string{
	authorizerConfig, "ssl.client.auth", "principal.builder.class", "create.topic.policy.class.name", "alter.config.policy.class.name",
}

// NearRestriction returns the config that an unknown name misspells, if ignoring that config would
// leave the broker open.
func NearRestriction(name string) (nearest string, found bool) {
	name = strings.ToLower(name)
	if rest, ofListener := strings.CutPrefix(name, listenerNamePrefix); ofListener {
		_, name, _ = strings.Cut(rest, ".")
	}
	name = strings.ReplaceAll(name, "_", ".")
	if editDistance(name, "authorizer") <= 1 { // the nearest name would be authorizer.trial
		return authorizerConfig, true
	}
	nearest, found = Near(name, openByDefault)
	return nearest, found && len(name) > len(nearest)/2 && Nearest(name, knownNames()) == nearest
}

func isMisspelledRestriction(p Pair) bool {
	_, found := NearRestriction(p.Name)
	return found && strings.TrimSpace(p.Value) != ""
}

// maxTypoDistance is the largest edit distance at which any supported config counts as misspelled.
// Names of vendors and plugins differ from those of Kafka by whole words.
const maxTypoDistance = 2

// NearMiss returns the supported config that an unknown name was certainly meant to be. Configs that
// protect records or restrict access match more loosely, and also by the name of their topic config.
func NearMiss(name string) (meant string, found bool) {
	if meant, found = NearRestriction(name); found {
		return meant, true
	}
	name = strings.NewReplacer("_", ".", "-", ".").Replace(strings.ToLower(name))
	if row, ok := FindTopic(name); ok && len(row.Broker) > 0 && IsProtective(row.Broker[0].Name) {
		return row.Broker[0].Name, true
	}
	meant, found = Near(name, knownNames())
	if !found || findRow(meant) < 0 || !strings.Contains(name, ".") {
		return "", false
	}
	return meant, IsProtective(meant) || editDistance(name, meant) <= maxTypoDistance
}

func isMisspelled(p Pair) bool {
	_, found := NearMiss(p.Name)
	return found && strings.TrimSpace(p.Value) != ""
}

// isMisspelledOverride reports whether a listener prefix is followed by a misspelled restriction.
// Other unknown names with that prefix are ignored.
func isMisspelledOverride(p Pair) bool {
	scope, _ := splitScope(p.Name)
	return scope == "" && strings.HasPrefix(p.Name, listenerNamePrefix) && isMisspelledRestriction(p)
}

// unknownConfigError returns the error for an unknown config name.
func unknownConfigError(p Pair) error {
	if slices.Contains(legacyAddressConfigs, p.Name) {
		return fmt.Errorf("%s (%v): this config was removed; use listeners=PLAINTEXT://HOST:PORT", p.Name, p.Origin)
	}
	hint := Hint(p.Name, knownNames())
	if nearest, found := NearMiss(p.Name); found {
		hint = "; the nearest is " + nearest
	}
	return fmt.Errorf("%s (%v): unknown config%s", printable(p.Name), p.Origin, hint)
}

// maxUnknownListed bounds the names in the warning of unknown configs.
const maxUnknownListed = 50

// warnUnknown lists the unknown configs from files in one line. Most belong to vendors or plugins.
// A name close to a known one is probably a typo, and gets a suggestion. Other text appears only as
// a line number, because it may be the rest of a key or password whose line was not continued.
func warnUnknown(pairs []Pair) []Warning {
	var words, seen []string
	for i, p := range pairs {
		if slices.Contains(seen, p.Name) {
			continue
		}
		if len(words) == maxUnknownListed {
			words = append(words, fmt.Sprintf("and %d more", len(pairs)-i))
			break
		}
		seen = append(seen, p.Name)
		switch nearest, found := Near(p.Name, knownNames()); {
		case found:
			words = append(words, fmt.Sprintf("%s (line %d: did you mean %s?)", printable(p.Name), p.Origin.Line, nearest))
		case looksLikeConfigName(p.Name):
			words = append(words, p.Name)
		default:
			words = append(words, fmt.Sprintf("line %d", p.Origin.Line))
		}
	}
	if len(words) == 0 {
		return nil
	}
	return []Warning{Warning("unknown configs in " + pairs[0].Origin.Name + " that have no effect: " + strings.Join(words, ", "))}
}

func isNameRune(r rune) bool {
	return 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || r == '.' || r == '_' || r == '-'
}

func isName(text string) bool { return text != "" && strings.TrimLeftFunc(text, isNameRune) == "" }

// looksLikeConfigName reports whether the text is a dotted name that starts with a lowercase word.
// Base64 has no dots, and the first part of a JWT has both cases.
func looksLikeConfigName(text string) bool {
	first, _, isDotted := strings.Cut(text, ".")
	return isDotted && isName(text) && first == strings.ToLower(first) || slices.Contains(legacyAddressConfigs, text)
}

// printable quotes a name if necessary, since a properties file can put any character in one.
func printable(name string) string {
	if quoted := fmt.Sprintf("%q", name); quoted != `"`+name+`"` {
		return quoted
	}
	return name
}
