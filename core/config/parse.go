package config

import (
	"errors"
	"slices"
	"strings"
)

// Parse validates the pairs and returns the settings. The last pair with a given name wins. The
// error lists every problem on its own line, with its remedy. An unknown name in a file is only a
// warning, because files also hold vendor and plugin configs, unless it misspells a config.
func Parse(pairs []Pair) (*Settings, []Warning, error) {
	given := make(map[string]Pair, len(pairs))
	var ignored []string    // in input order
	var unknownPairs []Pair // unknown names from files
	var errs []error
	s := &Settings{values: make([]entry, len(brokerTable))}
	for _, p := range pairs {
		if err := CheckNoPrivateKey(p); err != nil {
			return nil, nil, err
		}
		_, _, isOfListener := splitListenerOverride(p.Name)
		_, _, isJAAS := splitJAASName(p.Name)
		switch {
		case findRow(p.Name) >= 0, p.Name == JAASFileContent:
			given[p.Name] = p
			if IsProtective(p.Name) || p.Name == downgradeConfig || p.Name == ignoreACLsConfig {
				s.protective = append(s.protective, p)
			}
		case isOfListener:
			errs = append(errs, s.parseListenerOverride(p))
		case isJAAS:
			s.addJAASConfig(p)
		case isBuiltInPlugin(p), isProviderConfig(p.Name):
		case isIgnored(p.Name) && !isMisspelledOverride(p), isLegacyConfig(p.Name):
			s.ignored = slices.Insert(s.ignored, 0, p) // findPair must find the last one
			if !slices.Contains(ignored, p.Name) {
				ignored = append(ignored, p.Name)
			}
		case p.Origin.Source == FromFile && !isLegacyListenAddress(p.Name, pairs) && !isMisspelled(p):
			unknownPairs = append(unknownPairs, p)
		default:
			errs = append(errs, unknownConfigError(p))
		}
	}
	for i, row := range brokerTable {
		e, err := readRow(row, given)
		s.values[i] = e
		errs = append(errs, err)
	}
	if err := errors.Join(errs...); err != nil {
		return nil, nil, err
	}
	if err := s.checkResolved(pairs); err != nil {
		return nil, nil, err
	}
	more, err := s.validate(given[JAASFileContent])
	if err = errors.Join(err, s.checkRestrictions(pairs)); err != nil {
		return nil, nil, err
	}
	return s, slices.Concat(warnIgnored(ignored), s.warnUnsupportedPlacement(), s.warnInsecure(pairs, ignored),
		warnUnknown(unknownPairs), s.warnUnusedScopes(), more), nil
}

// Defaults returns the default settings.
func Defaults() *Settings {
	s, _, err := Parse(nil)
	if err != nil {
		panic(err) // the table's defaults are inconsistent
	}
	return s
}

func readRow(row Row, given map[string]Pair) (entry, error) {
	p, ok := given[row.Name]
	if !ok && row.Alias != "" {
		p, ok = given[row.Alias]
	}
	if !ok && row.isOptional() {
		return entry{unset: true}, nil
	}
	if !ok {
		p = Pair{Name: row.Name, Value: row.Default}
	}
	v, err := readPair(row.Rule, p)
	return entry{value: v, origin: p.Origin, isExplicit: ok}, err
}

func warnIgnored(names []string) []Warning {
	if len(names) == 0 {
		return nil
	}
	return []Warning{Warning("Kafka configs that have no effect here: " + strings.Join(names, ", "))}
}
