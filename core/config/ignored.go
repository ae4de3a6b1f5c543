package config

import (
	"slices"
	"strings"
)

// legacyConfigs are settings that files of Kafka brokers may still have, though Kafka 4.3 does not define them: most went with version 4.0,
// and those of the authorizer were never defined. What told an old broker where to listen is in legacyAddressConfigs.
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

// legacyPrefixes are the beginnings of more of them.
var legacyPrefixes = []string{"password.encoder.", "zookeeper."}

// isLegacyConfig says whether the name is one of those.
func isLegacyConfig(name string) bool {
	return slices.Contains(legacyConfigs, name) || hasAnyPrefix(name, legacyPrefixes)
}

// ignoredPrefixes are the beginnings of names that Kafka lets its users make up: settings of one listener, and of
// plug-ins. Nothing here reads them either.
var ignoredPrefixes = []string{"config.providers.", "listener.name.", "rlmm.config.", "rsm.config."}

// findIgnored returns the row of a setting of Kafka's brokers that nothing here reads.
func findIgnored(name string) (ignoredRow, bool) {
	i, found := slices.BinarySearchFunc(ignoredConfigs, name, func(r ignoredRow, name string) int { return strings.Compare(r.name, name) })
	if !found {
		return ignoredRow{}, false
	}
	return ignoredConfigs[i], true
}

// isIgnored says whether Kafka knows the name and nothing here reads it.
func isIgnored(name string) bool {
	_, found := findIgnored(name)
	return found || hasAnyPrefix(name, ignoredPrefixes)
}

// hasAnyPrefix says whether the name goes on behind one of the beginnings.
func hasAnyPrefix(name string, beginnings []string) bool {
	return slices.ContainsFunc(beginnings, func(start string) bool {
		return strings.HasPrefix(name, start) && len(name) > len(start)
	})
}
