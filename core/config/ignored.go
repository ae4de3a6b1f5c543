package config

import (
	"slices"
	"strings"
)

// legacyConfigs may still appear in broker config files although Kafka 4.4 does not define them;
// most were removed in 4.0. See also legacyAddressConfigs.
var legacyConfigs = []string{
	"broker.id.generation.enable",
	"control.plane.listener.name",
	"controlled.shutdown.max.retries",
	"controlled.shutdown.retry.backoff.ms",
	"delegation.token.master.key",
	"inter.broker.protocol.version",
	"log.message.downconversion.enable",
	"log.message.format.version",
	"log.message.timestamp.difference.max.ms",
	"offsets.commit.required.acks",
	"reserved.broker.max.id",
}

// legacyPrefixes are the prefixes of further legacy configs.
var legacyPrefixes = []string{"password.encoder.", "zookeeper."}

// isLegacyConfig reports whether name is a config that Kafka has removed.
func isLegacyConfig(name string) bool {
	return slices.Contains(legacyConfigs, name) || hasAnyPrefix(name, legacyPrefixes)
}

// ignoredPrefixes start the user-defined names of listener and plugin configs. Those that no other
// rule recognizes are ignored.
var ignoredPrefixes = []string{"config.providers.", "listener.name.", "rlmm.config.", "rsm.config."}

// findIgnored returns the row of an ignored broker config.
func findIgnored(name string) (ignoredRow, bool) {
	i, found := slices.BinarySearchFunc(ignoredConfigs, name, func(r ignoredRow, name string) int { return strings.Compare(r.name, name) })
	if !found {
		return ignoredRow{}, false
	}
	return ignoredConfigs[i], true
}

// isIgnored reports whether Kafka accepts the name and this broker ignores it.
func isIgnored(name string) bool {
	_, found := findIgnored(name)
	return found || hasAnyPrefix(name, ignoredPrefixes)
}

// hasAnyPrefix reports whether name starts with, and is longer than, one of the prefixes.
func hasAnyPrefix(name string, beginnings []string) bool {
	return slices.ContainsFunc(beginnings, func(start string) bool {
		return strings.HasPrefix(name, start) && len(name) > len(start)
	})
}
