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

// unknownConfigError returns the error for an unknown config name.
func unknownConfigError(p Pair) error {
	if slices.Contains(legacyAddressConfigs, p.Name) {
		return fmt.Errorf("%s (%v): this config was removed; use listeners=PLAINTEXT://HOST:PORT", p.Name, p.Origin)
	}
	return fmt.Errorf("%s (%v): unknown config%s", p.Name, p.Origin, Hint(p.Name, knownNames()))
}

// warnUnknown lists the unknown configs from files in one line. Most belong to vendors or plugins.
// A name close to a known one is probably a typo, and gets a suggestion.
func warnUnknown(pairs []Pair) []Warning {
	var words []string
	var seen []string
	for _, p := range pairs {
		if slices.Contains(seen, p.Name) {
			continue
		}
		seen = append(seen, p.Name)
		word := printable(p.Name)
		if nearest, found := Near(p.Name, knownNames()); found {
			word += fmt.Sprintf(" (line %d: did you mean %s?)", p.Origin.Line, nearest)
		}
		words = append(words, word)
	}
	if len(words) == 0 {
		return nil
	}
	return []Warning{Warning("unknown configs in " + pairs[0].Origin.Name + " that have no effect: " + strings.Join(words, ", "))}
}

// printable quotes a name if necessary, since a properties file can put any character in one.
func printable(name string) string {
	if quoted := fmt.Sprintf("%q", name); quoted != `"`+name+`"` {
		return quoted
	}
	return name
}
