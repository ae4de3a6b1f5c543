package config

import (
	"fmt"
	"strings"
)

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
	return redactURL(r.Name, text)
}

// redactURL hides the user, password and query in the value of a config that holds a URL. It does
// not parse the URL, because a password may contain any delimiter.
func redactURL(name, value string) string {
	if !strings.HasSuffix(name, ".url") && !strings.HasSuffix(name, ".endpoint") {
		return value
	}
	scheme, rest := "", value
	if before, after, found := strings.Cut(value, "://"); found && isName(before) {
		scheme, rest = before+"://", after
	}
	user, query := strings.LastIndexByte(rest, '@'), strings.IndexByte(rest, '?')
	switch {
	case query >= 0 && query < user:
		return scheme + redacted
	case query >= 0:
		rest = rest[:query+1] + redacted
	}
	if user >= 0 && scheme != "file://" {
		rest = redacted + rest[user:]
	}
	return scheme + rest
}

const privateKeyProblem = "contains a private key; only ssl.keystore.key takes one inline"

func exposesPrivateKey(name, value string) bool {
	return strings.Contains(value, "PRIVATE KEY-----") && !brokerConfigType(name).IsSecret()
}

// CheckNoPrivateKey rejects a PEM private key in a config that is not a password, such as
// ssl.keystore.location. Messages and listings would show it.
func CheckNoPrivateKey(p Pair) error {
	if exposesPrivateKey(p.Name, p.Value) {
		return fmt.Errorf("%s (%v) %s", printable(p.Name), p.Origin, privateKeyProblem)
	}
	return nil
}

// Redact returns a config value for display. of is the resource type.
func Redact(of int8, name, value string) string {
	if TypeOf(of, name).IsSecret() {
		return redacted
	}
	return redactURL(name, value)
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
