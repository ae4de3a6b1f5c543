package core

import (
	"slices"
	"strconv"
	"strings"

	"barnabas/core/config"
	"barnabas/core/internal/history"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/task"
)

// A broker's registration carries a copy of the record of its run, so that the metadata has it for
// a new disk, a new node and a restored backup (rule S60). The copy is the name of a supported
// feature, which Kafka and release 0.9 store without interpreting it.

const (
	registeredRunPrefix = "last-run\n"
	// maxRegisteredRunBytes is below the limit of a string in Kafka's protocol.
	maxRegisteredRunBytes = 30_000
)

// protectionFeatures returns what a broker adds to its registration for rule S60.
func (b *Broker) protectionFeatures() []protocol.BrokerRegistrationFeature {
	s := b.options.Settings
	authorizer := protocol.BrokerRegistrationFeature{Name: metadata.AuthorizerConfig, MaxSupportedVersion: metadata.AuthorizerAbsent}
	if s.HasAuthorizer() {
		authorizer.MaxSupportedVersion = metadata.AuthorizerPresent
	}
	// A consent applies only to the directory for which it was given.
	configs := slices.DeleteFunc(s.Protective(), func(p config.Pair) bool { return !config.IsProtective(p.Name) })
	run := lastRun{configs: configs, access: s.ClientAccessControls(), ignoresACLs: b.hasUnenforcedACLs()}
	lines := run.encodeProtection()
	if len(lines) == 0 || len(lines) > maxRegisteredRunBytes {
		return []protocol.BrokerRegistrationFeature{authorizer}
	}
	return []protocol.BrokerRegistrationFeature{authorizer, {Name: registeredRunPrefix + string(lines) + checksumLine(lines)}}
}

// registeredRun returns the record in a registration, or nil if Kafka or release 0.9 has registered.
func registeredRun(registered *metadata.Broker) *lastRun {
	if registered == nil || registered.StaticConfig(metadata.AuthorizerConfig) == 0 {
		return nil
	}
	for _, f := range registered.Features {
		if file, isRun := strings.CutPrefix(f.Name, registeredRunPrefix); isRun {
			return decodeLastRun([]byte(file))
		}
	}
	return new(lastRun)
}

// runFromCluster returns what stands in for the record of a directory that has none: the copy in
// this broker's registration or, without one, the configs of another node.
func (b *Broker) runFromCluster(t *task.Task) *lastRun {
	own := b.image.Brokers.At(b.self)
	run := registeredRun(own)
	if run == nil {
		run = b.runOfOtherNode(t, own)
	}
	settings := b.options.Settings
	if !settings.IsBroker() {
		run.access = config.AccessControls{HasAuthorizer: run.access.HasAuthorizer}
	}
	for _, name := range settings.List("controller.listener.names") { // no registration shows them
		run.access.Open = append(run.access.Open, strings.ToUpper(name))
	}
	return run
}

// runOfOtherNode serves a node that is new, or that release 0.9 or Kafka has registered as own.
func (b *Broker) runOfOtherNode(t *task.Task, own *metadata.Broker) *lastRun {
	var run *lastRun
	model := own // the registration whose listeners this broker should have
	for _, other := range b.image.Brokers.All {
		if r := registeredRun(other); r != nil && (run == nil || !other.Fenced) {
			run = r
		}
		if model == nil || len(model.EndPoints) == 0 {
			model = other
		}
	}
	switch {
	case run != nil && own == nil:
		run.ignoresACLs = false
		return run
	case run == nil && model != nil:
		run = b.runOfActiveController(t)
	case run == nil:
		run = new(lastRun)
	}
	access := config.AccessControls{HasAuthorizer: run.access.HasAuthorizer}
	switch {
	case model == nil:
	case len(model.EndPoints) > 0:
		for _, e := range model.EndPoints {
			hasSASL := e.SecurityProtocol == config.SASLPlaintext.Number() || e.SecurityProtocol == config.SASLTLS.Number()
			hasMutualTLS := e.SecurityProtocol == config.TLS.Number() && slices.Contains(run.access.Authenticated, e.Name)
			if hasSASL || hasMutualTLS {
				access.Authenticated = append(access.Authenticated, e.Name)
			} else {
				access.Open = append(access.Open, e.Name)
			}
		}
	case history.Clock.IsSet(&b.image) && b.image.Auxiliary.Credentials.Len() > 0: // a recovery has forgotten the listeners
		access.Authenticated, access.Open = []string{string(config.SASLTLS)}, b.options.Settings.AccessControls().Open
	}
	return &lastRun{configs: b.options.Settings.CompletedBy(run.configs), access: access}
}

// runOfActiveController returns the static configs of the active controller, which still runs
// release 0.9 when the first node of a cluster is upgraded. They are empty if it does not reveal them.
func (b *Broker) runOfActiveController(t *task.Task) *lastRun {
	run := new(lastRun)
	leader, configs := b.describeActiveController(t)
	value := func(name string) (text string, isSet bool) {
		i := slices.IndexFunc(configs, func(p config.Pair) bool { return p.Name == name })
		if i < 0 {
			return "", false
		}
		return configs[i].Value, true
	}
	class, _ := value(metadata.AuthorizerConfig)
	run.access.HasAuthorizer = class != ""
	run.configs = slices.DeleteFunc(slices.Clone(configs), func(p config.Pair) bool { return !config.IsProtective(p.Name) })
	if registered := b.image.Brokers.At(leader); registered != nil {
		for _, e := range registered.EndPoints {
			clientAuth, isSet := value("listener.name." + strings.ToLower(e.Name) + ".ssl.client.auth")
			if !isSet {
				clientAuth, _ = value("ssl.client.auth")
			}
			if strings.EqualFold(clientAuth, "required") {
				run.access.Authenticated = append(run.access.Authenticated, e.Name)
			}
		}
	}
	return run
}

// describeActiveController returns the static configs of the active controller, unless that is this node.
func (b *Broker) describeActiveController(t *task.Task) (leader int32, configs []config.Pair) {
	deadline := b.env.Loop.Now().Add(controllerDiscoveryTimeout)
	for !b.quorum.IsLeader() && b.env.Loop.Now() < deadline {
		leader = b.quorum.Leader()
		if address, isKnown := b.quorum.AddressOf(leader); isKnown {
			m := &protocol.DescribeConfigsRequest{IncludeSynonyms: true, Resources: []protocol.DescribeConfigsResource{
				{ResourceType: config.ResourceBroker, ResourceName: strconv.Itoa(int(leader))},
			}}
			described, _ := protocol.APIByKey(m.APIKey())
			peer := b.controllerPeer(address, channelIdempotent)
			peer.ExpectNode(leader)
			if reply, err := peer.Send(m, described.Max, idempotentRequestTimeout).Wait(t); err == nil {
				defer reply.Release()
				return leader, staticConfigs(reply.Message.(*protocol.DescribeConfigsResponse))
			}
		}
		if b.backOff(t) != nil {
			break
		}
	}
	return -1, nil
}

// staticConfigs returns the values that a node's own config sets, even if dynamic ones override them.
func staticConfigs(response *protocol.DescribeConfigsResponse) (pairs []config.Pair) {
	for _, result := range response.Results {
		for _, c := range result.Configs {
			value, isStatic := c.Value.Value, c.ConfigSource == int8(config.SourceBroker)
			for _, synonym := range c.Synonyms {
				if synonym.Name == c.Name && synonym.Source == int8(config.SourceBroker) {
					value, isStatic = synonym.Value.Value, true
				}
			}
			if isStatic {
				pairs = append(pairs, config.Pair{
					Name: strings.Clone(c.Name), Value: strings.Clone(value), Origin: config.Origin{Source: config.FromFile},
				})
			}
		}
	}
	return pairs
}
