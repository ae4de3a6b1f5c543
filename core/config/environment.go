package config

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

const environmentPrefix = "BARNABAS_"

// clientVariables are the suffixes of the environment variables that configure client commands
// rather than the broker.
var clientVariables = []string{"BOOTSTRAP_SERVER", "COMMAND_CONFIG"}

// Environment returns the configs among "NAME=value" environment variables, sorted by name. For
// example, BARNABAS_LOG_SEGMENT_BYTES sets log.segment.bytes.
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

// kafkaPrefix is the prefix of the variables that Kafka's container images read.
const kafkaPrefix = "KAFKA_"

// imagePrefixes follow KAFKA_ in the other variables with which container images configure a
// broker, its stores and its users.
var imagePrefixes = []string{
	"CFG_", "LISTENER_NAME_", "CONFIG_PROVIDERS_", "SSL_", "SASL_", "TLS_", "CERTIFICATE_", "CLIENT_", "INTER_BROKER_",
	"CONTROLLER_", "PRINCIPAL_", "CREATE_TOPIC_POLICY_", "ALTER_CONFIG_POLICY_",
}

// WarnKafkaVariables warns of variables that would set a config in Kafka's container images.
// Without it, a user who migrates from one would find the broker misconfigured with no explanation.
// Other variables, such as KAFKA_HOME, are not listed. The warning is empty if there are none.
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
	return Warning("ignored environment variables: " + strings.Join(names, ", ") +
		"; use the prefix " + environmentPrefix + "... instead of " + kafkaPrefix + "...")
}

// CheckKafkaVariables rejects the variables of Kafka's container images that would protect records or
// enforce ACLs, if the settings were parsed without them and do not set those configs otherwise.
func (s *Settings) CheckKafkaVariables(variables []string) error {
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		rest, isKafkas := strings.CutPrefix(name, kafkaPrefix)
		meant := configNameOf(strings.TrimPrefix(rest, "CFG_"))
		if isKafkas && value != "" && s.lacksProtection(meant) {
			return fmt.Errorf("%s would be ignored, and %s is not set otherwise: add --kafka-env, or rename or unset the variable", name, meant)
		}
	}
	return nil
}

// lacksProtection reports whether the config protects records or enforces ACLs, and neither it nor a
// synonym is set.
func (s *Settings) lacksProtection(name string) bool {
	if name == authorizerConfig {
		return !s.IsExplicit(name)
	}
	return slices.ContainsFunc(protections, func(p protection) bool {
		return slices.Contains(p.names, name) && !slices.ContainsFunc(p.names, s.IsExplicit)
	})
}

// configNameOf converts a variable name without its prefix to a config name.
func configNameOf(rest string) string { return strings.ToLower(strings.ReplaceAll(rest, "_", ".")) }

// isServiceLink recognizes the variables that Kubernetes injects for a service named barnabas or
// barnabas-*. Rejecting them as unknown configs would stop a broker from starting next to its own
// services. A variable ending in PORT matches only if its value is a URL, so that a mistyped config
// is still reported.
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
