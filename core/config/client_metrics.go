package config

import (
	"errors"
	"fmt"
	"regexp/syntax"
	"slices"
	"strings"
)

// clientMetricsRules are the configs of client metrics subscriptions (KIP-714), sorted by name.
// They are stored and described but have no effect.
var clientMetricsRules = []struct {
	name string
	rule Rule
}{
	{"interval.ms", between(Int, 100, 3_600_000)}, {"match", Rule{Type: List}}, {"metrics", Rule{Type: List}},
}

// clientMatchKeys are the client properties that a subscription can match on.
var clientMatchKeys = []string{
	"client_instance_id", "client_id", "client_software_name", "client_software_version", "client_source_address", "client_source_port",
}

func findClientMetrics(name string) (Rule, bool) {
	for i := range clientMetricsRules {
		if clientMetricsRules[i].name == name {
			return clientMetricsRules[i].rule, true
		}
	}
	return Rule{}, false
}

// ValidateClientMetrics validates one config of a client metrics subscription.
func ValidateClientMetrics(name, text string) error {
	rule, found := findClientMetrics(name)
	if !found {
		return fmt.Errorf("%s: unknown client metrics config; want interval.ms, match or metrics", name)
	}
	v, err := rule.parse(text)
	if err == nil && name == "match" {
		err = checkMatch(v.list)
	}
	if err != nil {
		return fmt.Errorf("%s=%s %w", name, v.text, err)
	}
	return nil
}

// checkMatch checks that each entry has the form NAME=EXPRESSION.
func checkMatch(words []string) error {
	for _, word := range words {
		by, expression, isPair := strings.Cut(word, "=")
		if !isPair || !slices.Contains(clientMatchKeys, strings.TrimSpace(by)) {
			return fmt.Errorf("contains %q; want NAME=EXPRESSION, where NAME is one of %s", word, strings.Join(clientMatchKeys, ", "))
		}
		_, err := syntax.Parse(strings.TrimSpace(expression), syntax.Perl)
		var bad *syntax.Error
		// Java's regular expressions have more operators
		if errors.As(err, &bad) && bad.Code != syntax.ErrInvalidPerlOp {
			return fmt.Errorf("contains %q: %w", word, err)
		}
	}
	return nil
}
