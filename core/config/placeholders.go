package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// This file has the syntax of config providers (KIP-421). Reading files and the environment is left
// to the caller.

// ProvidersConfig lists the names of the config providers.
const ProvidersConfig = "config.providers"

// The configs of one provider follow config.providers.NAME with these suffixes.
const (
	ProviderClass        = ".class"
	ProviderAllowedPaths = ".param.allowed.paths"
	ProviderAllowlist    = ".param.allowlist.pattern"
)

// Placeholder is ${provider:path:key} or ${provider:key} within a value.
type Placeholder struct{ Provider, Path, Key string }

// cutProvider splits the text after ${ at the colon that ends a provider's name. Any plausible name
// is recognized, so that a forgotten declaration does not turn a placeholder into a password.
func cutProvider(text string, declared []string) (provider, rest string, found bool) {
	for _, name := range declared {
		if rest, found := strings.CutPrefix(text, name+":"); found {
			return name, rest, true
		}
	}
	provider = text[:len(text)-len(strings.TrimLeftFunc(text, isNameRune))]
	rest, found = strings.CutPrefix(text[len(provider):], ":")
	return provider, rest, found && provider != ""
}

// Expand replaces each placeholder with the result of lookup, whether or not its provider is
// declared. Replacements are not expanded again.
func Expand(value string, declared []string, lookup func(Placeholder) (string, error)) (string, error) {
	var b strings.Builder
	for {
		before, after, found := strings.Cut(value, "${")
		b.WriteString(before)
		if !found {
			return b.String(), nil
		}
		provider, inside, isProvider := cutProvider(after, declared)
		if !isProvider {
			b.WriteString("${")
			value = after
			continue
		}
		variable, rest, isClosed := strings.Cut(inside, "}")
		if !isClosed {
			return b.String() + "${" + after, nil
		}
		p := Placeholder{Provider: provider, Key: variable}
		if path, key, hasPath := strings.Cut(variable, ":"); hasPath {
			p.Path, p.Key = path, key
		}
		replacement, err := lookup(p)
		if err != nil {
			return "", err
		}
		b.WriteString(replacement)
		value = rest
	}
}

var errUnresolved = errors.New("contains a placeholder that no provider in " + ProvidersConfig + " has resolved")

// HasPlaceholder reports whether Expand would replace anything in the value.
func HasPlaceholder(value string, declared []string) bool {
	_, err := Expand(value, declared, func(Placeholder) (string, error) { return "", errUnresolved })
	return err != nil
}

// checkResolved rejects placeholders that the caller of Parse left in configs that take effect.
func (s *Settings) checkResolved(pairs []Pair) error {
	var errs []error
	for _, p := range effectivePairs(pairs) {
		if p.Origin.Reference == "" && HasPlaceholder(p.Value, s.List(ProvidersConfig)) && HasEffect(ResourceBroker, p.Name) {
			errs = append(errs, fmt.Errorf("%s (%v) %w", p.Name, p.Origin, errUnresolved))
		}
	}
	return errors.Join(errs...)
}

func isProviderConfig(name string) bool {
	return strings.HasPrefix(name, ProvidersConfig+".") &&
		slices.ContainsFunc([]string{ProviderClass, ProviderAllowedPaths, ProviderAllowlist}, func(suffix string) bool {
			return strings.HasSuffix(name, suffix)
		})
}

// readPair parses the value of a pair. The error does not quote a value that a provider supplied.
func readPair(rule Rule, p Pair) (value, error) {
	v, err := rule.parse(p.Value)
	switch {
	case err == nil:
		return v, nil
	case p.Origin.Reference != "":
		return v, fmt.Errorf("%s=%s (%v) resolves to an invalid value; want %s", p.Name, p.Origin.Reference, p.Origin, rule.ValidValues())
	}
	return v, fmt.Errorf("%s=%s (%v) %w", p.Name, v.text, p.Origin, err)
}

// display returns the value for listings and messages: the placeholder if a provider supplied it.
func (e *entry) display(row Row) string {
	if e.origin.Reference != "" {
		return row.redact(e.origin.Reference)
	}
	return row.redact(e.text)
}

// mayBeSecret reports whether the value is a URL with credentials, or free text that a provider
// supplied. Numbers and choices from a fixed list are not secrets, and admin tools need them.
func (e *entry) mayBeSecret(row Row) bool {
	isText := row.Rule.Type == String || row.Rule.Type == List && row.Rule.Values == nil
	return e.origin.Reference != "" && isText || redactURL(row.Name, e.text) != e.text
}
