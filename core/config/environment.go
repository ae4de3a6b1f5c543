package config

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

const environmentPrefix = "BARNABAS_"

// clientVariables are BARNABAS_BOOTSTRAP_SERVER and BARNABAS_COMMAND_CONFIG, which tell commands how to reach a broker, and the broker nothing.
var clientVariables = []string{"BOOTSTRAP_SERVER", "COMMAND_CONFIG"}

// Environment returns the settings among environment variables ("NAME=value"): BARNABAS_LOG_SEGMENT_BYTES is
// log.segment.bytes. They come in ascending order of their names.
func Environment(variables []string) []Pair {
	var pairs []Pair
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		rest, ours := strings.CutPrefix(name, environmentPrefix)
		if !ours || isServiceLink(rest, value) || slices.Contains(clientVariables, rest) {
			continue
		}
		pairs = append(pairs, Pair{
			Name: configNameOf(rest), Value: value,
			Origin: Origin{Source: FromEnvironment, Name: name},
		})
	}
	slices.SortFunc(pairs, func(a, b Pair) int { return cmp.Compare(a.Origin.Name, b.Origin.Name) })
	return pairs
}

// kafkaPrefix is what the variables begin with that Kafka's container images read.
const kafkaPrefix = "KAFKA_"

// imagePrefixes follow KAFKA_ in the other variables with which container images configure a broker,
// its stores and its users.
var imagePrefixes = []string{
	"CFG_", "LISTENER_NAME_", "CONFIG_PROVIDERS_", "SSL_", "SASL_", "TLS_", "CERTIFICATE_", "CLIENT_", "INTER_BROKER_",
	"CONTROLLER_", "PRINCIPAL_", "CREATE_TOPIC_POLICY_", "ALTER_CONFIG_POLICY_",
}

// WarnKafkaVariables names the variables that would give a setting in Kafka's container images: who moves from one finds a broker that
// listens elsewhere, and nothing that says why. Others beginning alike, as KAFKA_HOME, are no settings. The text is empty if there
// is none.
func WarnKafkaVariables(variables []string) Warning {
	var names []string
	for _, variable := range variables {
		name, _, _ := strings.Cut(variable, "=")
		rest, kafkas := strings.CutPrefix(name, kafkaPrefix)
		if kafkas && (HasEffect(ResourceBroker, configNameOf(rest)) || hasAnyPrefix(rest, imagePrefixes)) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	slices.Sort(names)
	return Warning("environment variables that are not read here: " + strings.Join(names, ", ") +
		"; settings are called " + environmentPrefix + "... instead of " + kafkaPrefix + "...")
}

// configNameOf returns the name of the setting that a variable stands for.
func configNameOf(rest string) string { return strings.ToLower(strings.ReplaceAll(rest, "_", ".")) }

// isServiceLink tells the variables that Kubernetes sets in every container near a service called barnabas or barnabas-something.
// Refusing them as unknown settings would keep a broker from starting beside its own services. No setting is called like them; a
// port is one only with an address for its value, so that a mistyped setting is not passed over.
func isServiceLink(rest, value string) bool {
	words := strings.Split(rest, "_")
	for i, word := range words {
		behind := words[i+1:]
		switch {
		case word == "SERVICE" && len(behind) > 0 && (behind[0] == "HOST" && len(behind) == 1 || behind[0] == "PORT"):
			return true
		case word == "PORT" && len(behind) == 0:
			return strings.Contains(value, "://")
		case word == "PORT" && len(behind) > 1 && isPort(behind[0]) && slices.Contains([]string{"TCP", "UDP", "SCTP"}, behind[1]):
			return true
		}
	}
	return false
}

func isPort(word string) bool {
	_, err := strconv.ParseUint(word, 10, 16)
	return err == nil
}
