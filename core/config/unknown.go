package config

import (
	"fmt"
	"slices"
	"strings"
)

// legacyAddressConfigs told an old Kafka broker where to listen, unless listeners did. Nothing reads them any more.
var legacyAddressConfigs = []string{"advertised.host.name", "advertised.port", "host.name", "port"}

// isLegacyListenAddress says whether the name is meant to decide where this broker listens. A warning is not enough then: the broker
// would listen somewhere else, and its clients would not find it.
func isLegacyListenAddress(name string, given []Pair) bool {
	return slices.Contains(legacyAddressConfigs, name) && findPair(given, "listeners") == nil
}

// unknownConfigError is the error for a name that no setting has.
func unknownConfigError(p Pair) error {
	if slices.Contains(legacyAddressConfigs, p.Name) {
		return fmt.Errorf("%s (%v): there is no such setting any more; write listeners=PLAINTEXT://HOST:PORT", p.Name, p.Origin)
	}
	return fmt.Errorf("%s (%v): there is no such setting%s", p.Name, p.Origin, Hint(p.Name, knownNames()))
}

// warnUnknown names settings in files that nobody here knows, all in one line. Most belong to a vendor or to a plug-in. A name that
// is nearly one of ours is more likely a slip, so the name that was probably meant stands beside it.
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
			word += fmt.Sprintf(" (line %d: is it %s?)", p.Origin.Line, nearest)
		}
		words = append(words, word)
	}
	if len(words) == 0 {
		return nil
	}
	return []Warning{Warning("unknown settings in " + pairs[0].Origin.Name + " that have no effect: " + strings.Join(words, ", "))}
}

// printable is the name as it can stand in one line: a properties file may have any character in a name.
func printable(name string) string {
	if quoted := fmt.Sprintf("%q", name); quoted != `"`+name+`"` {
		return quoted
	}
	return name
}
