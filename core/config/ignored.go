package config

import (
	"slices"
	"strings"
)

// formerly are settings that files of Kafka brokers may still have, though Kafka 4.3 does not define them: most went with version 4.0,
// and those of the authorizer were never defined. What told an old broker where to listen is in formerAddresses.
var formerly = []string{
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

// formerlyBelow are the beginnings of more of them.
var formerlyBelow = []string{"password.encoder.", "zookeeper."}

// wasKafkas says whether the name is one of those.
func wasKafkas(name string) bool {
	return slices.Contains(formerly, name) || beginsWith(name, formerlyBelow)
}

// withoutEffectBelow are the beginnings of names that Kafka lets its users make up: settings of one listener, and of
// plug-ins. Nothing here reads them either.
var withoutEffectBelow = []string{"config.providers.", "listener.name.", "rlmm.config.", "rsm.config."}

// findKafka returns the row of a setting of Kafka's brokers that nothing here reads.
func findKafka(name string) (kafkaRow, bool) {
	i, found := slices.BinarySearchFunc(withoutEffect, name, func(r kafkaRow, name string) int { return strings.Compare(r.name, name) })
	if !found {
		return kafkaRow{}, false
	}
	return withoutEffect[i], true
}

// isWithoutEffect says whether Kafka knows the name and nothing here reads it.
func isWithoutEffect(name string) bool {
	_, found := findKafka(name)
	return found || beginsWith(name, withoutEffectBelow)
}

// beginsWith says whether the name goes on behind one of the beginnings.
func beginsWith(name string, beginnings []string) bool {
	return slices.ContainsFunc(beginnings, func(start string) bool {
		return strings.HasPrefix(name, start) && len(name) > len(start)
	})
}
