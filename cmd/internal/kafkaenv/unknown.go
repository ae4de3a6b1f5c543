package kafkaenv

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/core/config"
)

// accessWords mark an unknown name as one that may restrict access: a vendor's authorizer, say, or
// a misspelled security config.
var accessWords = []string{
	"acl", "acls", "auth", "authentication", "authorization", "authorizer", "everyone", "jaas", "kerberos", "ldap",
	"principal", "rbac", "sasl", "security", "ssl", "super", "tls",
}

// clientPrefixes start names that configure a client, which does not protect the broker. Vendors
// embed such clients in their brokers, and compose files often share variables among services.
var clientPrefixes = []string{
	"confluent.license.", "confluent.metrics.reporter.", "confluent.telemetry.", "consumer.", "producer.", "kafka.rest.",
	"rest.", "schema.registry.", "security.protocol", "sasl.mechanism", "sasl.username", "sasl.password",
}

// isAccessWord reports whether a word is one of accessWords, or a misspelling of a long one.
func isAccessWord(word string) bool {
	_, isNear := config.Near(word, accessWords)
	return slices.Contains(accessWords, word) || isNear && len(word) >= len("authorize")
}

// mayRestrictAccess reports whether an unknown name or the nearest config, if any, concerns access.
func mayRestrictAccess(name, nearest string) bool {
	words := strings.FieldsFunc(name+"."+nearest, func(c rune) bool { return strings.ContainsRune("._-", c) })
	_, isNearRestriction := config.NearRestriction(name)
	return !hasAnyPrefix(name, clientPrefixes) && (isNearRestriction || slices.ContainsFunc(words, isAccessWord))
}

// reportUnread warns of the remaining variables, and rejects those that misspell a config or whose
// loss would leave the broker open.
func (r *reader) reportUnread() {
	var known, ignored []string
	for _, row := range config.Rows() {
		known = append(known, row.Name)
	}
	for _, variable := range slices.Sorted(maps.Keys(r.unread)) {
		name, shown := configName(variable), cli.EscapeControls(variable)
		nearest, found := config.Near(name, known)
		meant, isMisspelled := config.NearMiss(name)
		if isMisspelled {
			nearest, found = meant, true
		}
		if found {
			shown += " (did you mean " + nearest + "?)"
		} else {
			nearest = ""
		}
		switch {
		case r.unread[variable] == "":
		case mayRestrictAccess(name, nearest):
			r.errs = append(r.errs, fmt.Errorf("%s is unknown and may be meant to restrict access; correct or remove it", shown))
		case isMisspelled:
			r.errs = append(r.errs, fmt.Errorf("%s is unknown; correct or remove it", shown))
		default:
			ignored = append(ignored, shown)
		}
	}
	if len(ignored) > 0 {
		r.Warnings = append(r.Warnings, config.Warning("unknown environment variables that have no effect: "+strings.Join(ignored, ", ")))
	}
}
