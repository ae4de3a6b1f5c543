package config

import "strings"

// This file is about what nobody may be told: passwords, and values of settings that nobody here knows, since those may be passwords
// too. They are kept, as Kafka keeps them. Whatever shows a setting to anybody asks here first.

// What has settings, by Kafka's numbers.
const (
	ResourceTopic         int8 = 2
	ResourceBroker        int8 = 4
	ResourceBrokerLogger  int8 = 8
	ResourceClientMetrics int8 = 16
	ResourceGroup         int8 = 32
)

// redacted stands where a secret would.
const redacted = "[hidden]"

// IsSecret says whether nobody may be told a value of this type.
func (t Type) IsSecret() bool { return t == Password || t == Unknown }

// redact returns a value of the row as anybody may see it. That there is none is no secret.
func (r Row) redact(text string) string {
	if text != "" && r.Rule.Type.IsSecret() {
		return redacted
	}
	return text
}

// Redact returns the value of a setting as anybody may see it. of is the type of what has the setting.
func Redact(of int8, name, value string) string {
	if TypeOf(of, name).IsSecret() {
		return redacted
	}
	return value
}

// TypeOf returns the type of a setting, or Unknown.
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

// brokerConfigType returns the type of a broker's setting. Kafka's brokers may have most for one listener alone, and some for one mechanism
// of it: listener.name.LISTENER.ssl.key.password, listener.name.LISTENER.MECHANISM.sasl.jaas.config.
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
