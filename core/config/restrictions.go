package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// This file enforces one rule: a config that restricts access in Kafka either takes effect or is
// rejected, at startup and in AlterConfigs. The configs that take effect are rows of the table.

// plugin is a config with which Kafka loads Java code that can deny access.
type plugin struct {
	name    string
	builtIn []string // values whose behavior this broker implements
	// usedBy reports whether Kafka would load the plugin for a listener; nil means always.
	usedBy      func(*Settings, Listener) bool
	alternative string
}

const securityPackage = "org.apache.kafka.common.security."

func usesTLS(_ *Settings, l Listener) bool  { return l.Protocol.HasTLS() }
func usesSASL(_ *Settings, l Listener) bool { return l.Protocol.HasSASL() }

func usesOAuth(s *Settings, l Listener) bool {
	return l.Protocol.HasSASL() && slices.Contains(s.Mechanisms(l.Name), oauthMechanism)
}

var plugins = []plugin{
	{name: "alter.config.policy.class.name", alternative: "restrict AlterConfigs with ACLs"},
	{name: "create.topic.policy.class.name", alternative: "restrict topic creation with ACLs"},
	{name: "client.quota.callback.class", alternative: "set quotas with barnabas quota set"},
	{
		name: "principal.builder.class", alternative: "map certificates to principals with ssl.principal.mapping.rules",
		builtIn: []string{securityPackage + "authenticator.DefaultKafkaPrincipalBuilder"},
	},
	{
		name: "sasl.server.callback.handler.class", usedBy: usesSASL,
		alternative: "authenticate with SCRAM users, PLAIN users in JAAS, or tokens verified against a JWKS",
		builtIn: []string{
			securityPackage + "oauthbearer.OAuthBearerValidatorCallbackHandler",
			securityPackage + "oauthbearer.secured.OAuthBearerValidatorCallbackHandler",
			securityPackage + "plain.internals.PlainServerCallbackHandler",
			securityPackage + "scram.internals.ScramServerCallbackHandler",
		},
	},
	{
		name: "sasl.oauthbearer.jwt.validator.class", usedBy: usesOAuth,
		alternative: "restrict tokens with " + audienceConfig + " and " + issuerConfig,
		builtIn:     []string{securityPackage + "oauthbearer.DefaultJwtValidator", securityPackage + "oauthbearer.BrokerJwtValidator"},
	},
	{
		name: "ssl.engine.factory.class", usedBy: usesTLS, alternative: "set ssl.keystore.location and ssl.truststore.location",
		builtIn: []string{securityPackage + "ssl.DefaultSslEngineFactory"},
	},
	{
		name: "ssl.trustmanager.algorithm", usedBy: usesTLS, alternative: "list the trusted CAs in ssl.truststore.location",
		builtIn: []string{"PKIX", "SunPKIX", "SunX509", "X509", "X.509"},
	},
	{name: "security.providers", usedBy: usesTLS, alternative: "restrict TLS with ssl.enabled.protocols and ssl.cipher.suites"},
	{name: "ssl.provider", usedBy: usesTLS, alternative: "restrict TLS with ssl.enabled.protocols and ssl.cipher.suites"},
}

// findPlugin returns the plugin that a config names, with or without a listener prefix, or nil.
func findPlugin(name string) (p *plugin, scope string) {
	scope, base := splitScope(name)
	if i := slices.IndexFunc(plugins, func(p plugin) bool { return p.name == base }); i >= 0 {
		return new(plugins[i]), scope
	}
	return nil, ""
}

func (p *plugin) isBuiltIn(value string) bool {
	return containsFold(p.builtIn, strings.TrimSpace(value))
}

// check rejects a value that would load Java code. The error continues a sentence about the config.
func (p *plugin) check(value string) error {
	if strings.TrimSpace(value) == "" || p.isBuiltIn(value) {
		return nil
	}
	return fmt.Errorf("can restrict access, but Java plugins can't be loaded here; remove it and %s", p.alternative)
}

func isBuiltInPlugin(pair Pair) bool {
	p, _ := findPlugin(pair.Name)
	return p != nil && p.isBuiltIn(pair.Value)
}

// wouldLoad reports whether Kafka would load the plugin for a listener of this node.
func (s *Settings) wouldLoad(p *plugin, scope string) bool {
	return slices.ContainsFunc(s.AllListeners(), func(l Listener) bool {
		if scope != "" {
			mechanism, ok := mechanismIn(scope, l)
			if !ok || mechanism != "" && !slices.Contains(s.Mechanisms(l.Name), mechanism) {
				return false
			}
		}
		return p.usedBy == nil || p.usedBy(s, l)
	})
}

// checkRestrictions rejects the static configs that restrict access and cannot take effect.
func (s *Settings) checkRestrictions(pairs []Pair) error {
	var errs []error
	for _, pair := range effectivePairs(pairs) {
		var err error
		if p, scope := findPlugin(pair.Name); p != nil && s.wouldLoad(p, scope) {
			err = p.check(pair.Value)
		} else if lacksListenerPrefix(pair.Name) && s.hasSASL() {
			err = fmt.Errorf("has a mechanism prefix without a listener; rename it to %sLISTENER.%s", listenerNamePrefix, pair.Name)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s (%v) %w", printable(pair.Name), pair.Origin, err))
		}
	}
	return errors.Join(errs...)
}

// lacksListenerPrefix reports whether the name is MECHANISM.BASE for a config that is read per
// mechanism.
func lacksListenerPrefix(name string) bool {
	mechanism, base, _ := strings.Cut(name, ".")
	if loginModules[strings.ToUpper(mechanism)] == "" {
		return false
	}
	p, _ := findPlugin(base)
	row := findRow(base)
	return p != nil || base == jaasSuffix[1:] || row >= 0 && brokerTable[row].Mechanisms != nil
}

// effectivePairs returns the last pair of each name, in the order of the input.
func effectivePairs(pairs []Pair) (effective []Pair) {
	last := make(map[string]int, len(pairs))
	for i, p := range pairs {
		last[p.Name] = i
	}
	for i, p := range pairs {
		if last[p.Name] == i {
			effective = append(effective, p)
		}
	}
	return effective
}

// IsIgnoredRestriction reports whether a broker config in the metadata restricts access in Kafka
// and is not applied here. AlterConfigs rejects these, but Kafka or an older release may have
// stored one.
func IsIgnoredRestriction(name, value string) bool {
	if p, _ := findPlugin(name); p != nil {
		return p.check(value) != nil
	}
	return strings.HasPrefix(name, listenerNamePrefix) && HasEffect(ResourceBroker, name) && !IsDynamic(name)
}

// trustConfigs decide which TLS clients a listener accepts.
var trustConfigs = []string{
	"ssl.truststore.location", "ssl.truststore.certificates", "ssl.client.auth", "ssl.enabled.protocols", "ssl.cipher.suites",
}

// CheckDynamicRestriction rejects an AlterConfigs value that would be stored without being
// enforced. broker is the node id, or "" for the cluster-wide default.
func (s *Settings) CheckDynamicRestriction(broker, name, value string) error {
	if p, _ := findPlugin(name); p != nil {
		if err := p.check(value); err != nil {
			return fmt.Errorf("%s %w", printable(name), err)
		}
		return nil
	}
	if !HasEffect(ResourceBroker, name) {
		return nil
	}
	scope, base := splitScope(name)
	isTLS, controller := strings.HasPrefix(base, "ssl."), s.ControllerListener()
	const inPlace = "replace the store file in place, or change the static config and restart"
	var problem string
	switch {
	case !IsDynamic(name):
		problem = "cannot change while a broker runs; change the static config and restart"
	case HasPlaceholder(value, s.List(ProvidersConfig)):
		problem = "contains a config provider placeholder, which is resolved only in static configs; set the value itself"
	case exposesPrivateKey(name, value):
		problem = privateKeyProblem
	case name != strings.ToLower(name):
		problem = "must name the listener in lower case"
	case slices.ContainsFunc(allMechanisms, func(m string) bool { return strings.HasSuffix(scope, "."+strings.ToLower(m)) }):
		problem = "cannot be set per SASL mechanism; remove the mechanism from the name"
	case scope != "" && isTLS && broker == "":
		problem = "cannot be set for all brokers; set it for each broker, which then verifies its own files"
	// A restarted controller accepts connections before it has read the metadata.
	case isTLS && containsFold(s.List("controller.listener.names"), scope):
		problem = "belongs to a controller listener, which opens before dynamic configs are known; " + inPlace
	case scope == "" && controller.Protocol.HasTLS() && slices.Contains(trustConfigs, base) && !s.HasOverride(controller.Name, base):
		problem = "also applies to the controller listener, which opens before dynamic configs are known; " +
			"prefix it with " + listenerNamePrefix + "LISTENER., " + inPlace
	default:
		return nil
	}
	return fmt.Errorf("%s %s", printable(name), problem)
}
