package config

import "strings"

// This file redacts sensitive values: passwords, and the values of unknown configs, which may be
// passwords too. As in Kafka, they are stored but never shown. All code that shows a config value
// must go through this file.

// Kafka's config resource types.
const (
	ResourceTopic         int8 = 2
	ResourceBroker        int8 = 4
	ResourceBrokerLogger  int8 = 8
	ResourceClientMetrics int8 = 16
	ResourceGroup         int8 = 32
)

// redacted replaces a sensitive value.
const redacted = "[hidden]"

// IsSecret reports whether values of this type are sensitive.
func (t Type) IsSecret() bool { return t == Password || t == Unknown }

// redact returns a value of the row for display. An empty value is not hidden.
func (r Row) redact(text string) string {
	if text != "" && r.Rule.Type.IsSecret() {
		return redacted
	}
	return text
}

// Redact returns a config value for display. of is the resource type.
func Redact(of int8, name, value string) string {
	if TypeOf(of, name).IsSecret() {
		return redacted
	}
	return value
}

// TypeOf returns the type of a config, or Unknown.
func TypeOf(of int8, name string) Type {
	switch of {
	case ResourceTopic:
		if row, ok := FindTopic(name); ok {
			return row.Rule.Type
		}
	case ResourceBroker:
		return brokerConfigType(name)
	case ResourceClientMetrics:
		if rule, ok := findClientMetrics(name); ok {
			return rule.Type
		}
	case ResourceGroup:
		if row, ok := findGroup(name); ok {
			return row.Rule.Type
		}
	}
	return Unknown
}

// brokerConfigType returns the type of a broker config. It accepts listener and mechanism prefixes,
// as in listener.name.LISTENER.ssl.key.password and
// listener.name.LISTENER.MECHANISM.sasl.jaas.config.
func brokerConfigType(name string) Type {
	if i := findRow(name); i >= 0 {
		return brokerTable[i].Rule.Type
	}
	if row, ok := findIgnored(name); ok {
		return row.kind
	}
	rest, ofListener := strings.CutPrefix(name, "listener.name.")
	for range 2 {
		var found bool
		if _, rest, found = strings.Cut(rest, "."); !ofListener || !found {
			return Unknown
		}
		if t := brokerConfigType(rest); t != Unknown {
			return t
		}
	}
	return Unknown
}
