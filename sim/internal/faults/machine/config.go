package machine

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core/config"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/plan"
	"barnabas/sim/simworld"
)

// Layout derives the configs of a plan's nodes.
type Layout struct {
	Plan *plan.Plan
	// HasInternalListener gives the brokers a listener of their own for each other, whose port can
	// change. Clients and the metadata quorum keep their addresses, as they do behind a load balancer
	// or a DNS name.
	HasInternalListener bool
}

// The inter-broker listener of Layout.HasInternalListener, and its first port.
const (
	internalListener = "INTERNAL"
	internalPort     = 9100
)

// Configs returns the config of each broker: the plan's configs, the broker's node ID and cluster
// configs, and its overrides in own.
func (l Layout) Configs(own map[int32][]plan.Setting) (all []*config.Settings, err error) {
	for i := range l.Plan.Brokers() {
		its := planinfo.ForNode(l.Plan, i+1)
		for _, one := range own[int32(i+1)] {
			its.Set(one.Name, one.Value)
		}
		pairs := append(planinfo.ConfigPairs(its), config.Pair{Name: "node.id", Value: fmt.Sprint(i + 1)})
		s, _, err := config.Parse(append(pairs, l.clusterConfigs(i+1)...))
		if err != nil {
			return nil, fmt.Errorf("invalid configs in plan: %w", err)
		}
		all = append(all, s)
	}
	return all, nil
}

// ConfigWith returns a node's config with the changes, which may replace its ID and cluster configs.
// $SELF in a value is the node's entry as a voter.
func (l Layout) ConfigWith(id int, changes []plan.Setting) (*config.Settings, error) {
	self := fmt.Sprintf("%d@%s:%d", id, simworld.HostName(id), simworld.ControllerPort)
	its := planinfo.ForNode(l.Plan, id)
	its.Set("node.id", fmt.Sprint(id))
	for _, pair := range l.clusterConfigs(id) {
		its.Set(pair.Name, pair.Value)
	}
	for _, change := range changes {
		its.Set(change.Name, strings.ReplaceAll(change.Value, "$SELF", self))
	}
	configs, _, err := config.Parse(planinfo.ConfigPairs(its))
	return configs, err
}

// ConfigWithout returns a node's config without the plan's configs that match.
func (l Layout) ConfigWithout(id int, isOmitted func(plan.Setting) bool) (*config.Settings, error) {
	reduced := *l.Plan
	reduced.Settings = slices.DeleteFunc(planinfo.ForNode(l.Plan, id).Settings, isOmitted)
	l.Plan = &reduced
	return l.ConfigWith(id, nil)
}

// controllerClientAuth gives the controller listeners TLS, so that their clients can present a principal.
const controllerClientAuth = "listener.name.controller.ssl.client.auth"

// ReplicationFactorConfig is the config that a standalone first broker starts without.
const ReplicationFactorConfig = "default.replication.factor"

// StandaloneConfig returns the config of a broker that is not part of a cluster.
func StandaloneConfig(p *plan.Plan) (*config.Settings, error) {
	pairs := planinfo.ConfigPairs(planinfo.ForNode(p, 1))
	pairs = slices.DeleteFunc(pairs, func(pair config.Pair) bool { return pair.Name == ReplicationFactorConfig })
	pairs = append(append(pairs, simulatedPair("node.id", "1")), standaloneListeners(p)...)
	s, _, err := config.Parse(pairs)
	return s, err
}

func simulatedPair(name, value string) config.Pair {
	return config.Pair{Name: name, Value: value, Origin: config.Origin{Source: config.FromSimulation}}
}

func standaloneListeners(p *plan.Plan) []config.Pair {
	return withSASLListener(p, 1, []config.Pair{
		simulatedPair("listeners", fmt.Sprintf("PLAINTEXT://%s:%d", simworld.HostName(1), simworld.BrokerPort)),
		simulatedPair("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT"),
	})
}

// clusterConfigs returns a broker's roles, voters and listeners. A single broker needs none of them,
// except that its config must name the SASL listener that it registers (rule S60).
func (l Layout) clusterConfigs(id int) []config.Pair {
	p := l.Plan
	if p.Brokers() == 1 {
		if HasSASLListener(p) {
			return standaloneListeners(p)
		}
		return nil
	}
	var voters []int
	for i := range p.Brokers() {
		if p.IsVoter(i + 1) {
			voters = append(voters, i+1)
		}
	}
	pairs := withSASLListener(p, id, simworld.ClusterConfigs(id, voters, p.IsBroker(id)))
	for i := range pairs {
		if pairs[i].Name == "listener.security.protocol.map" && p.Value(controllerClientAuth) != "" {
			pairs[i].Value = strings.Replace(pairs[i].Value, "CONTROLLER:PLAINTEXT", "CONTROLLER:SSL", 1)
		}
	}
	if l.HasInternalListener {
		return withInternalListener(p, id, pairs)
	}
	return pairs
}

// withInternalListener adds the inter-broker listener to a broker's cluster configs.
func withInternalListener(p *plan.Plan, id int, pairs []config.Pair) []config.Pair {
	for i := range pairs {
		switch pairs[i].Name {
		case "listeners":
			if p.IsBroker(id) {
				pairs[i].Value += fmt.Sprintf(",%s://%s:%d", internalListener, simworld.HostName(id), internalPort)
			}
		case "listener.security.protocol.map":
			pairs[i].Value += "," + internalListener + ":PLAINTEXT"
		}
	}
	if HasSASLListener(p) { // a standalone broker that joins a cluster adds an open listener (rule S60)
		pairs = append(pairs, simulatedPair("security.downgrade", "authentication"))
	}
	return append(pairs, config.Pair{Name: "inter.broker.listener.name", Value: internalListener, Origin: pairs[0].Origin})
}

// SASLPort is the port of the listener that authenticates clients.
const SASLPort = 9094

// HasSASLListener reports whether the plan's brokers have a listener that authenticates clients.
func HasSASLListener(p *plan.Plan) bool { return p.Value(planinfo.AdminPasswordConfig) != "" }

// withSASLListener adds the SASL listener to a broker's cluster configs, if the plan has one.
func withSASLListener(p *plan.Plan, id int, place []config.Pair) []config.Pair {
	if !HasSASLListener(p) {
		return place
	}
	for i := range place {
		switch place[i].Name {
		case "listeners":
			if p.IsBroker(id) {
				place[i].Value += fmt.Sprintf(",%s://%s:%d", planinfo.SASLListener, simworld.HostName(id), SASLPort)
			}
		case "listener.security.protocol.map":
			if p.Value(config.ControllerMechanism) != "" {
				place[i].Value = strings.Replace(place[i].Value, "CONTROLLER:PLAINTEXT", "CONTROLLER:SASL_PLAINTEXT", 1)
			}
			place[i].Value += "," + planinfo.SASLListener + ":SASL_PLAINTEXT"
		}
	}
	return place
}

// SASLAddress returns the address of the listener that authenticates clients.
func (b *Broker) SASLAddress() string {
	return fmt.Sprintf("%s:%d", b.cluster.Network.HostOf(b.Node), SASLPort)
}

// nextListeners returns the listeners of the next process.
func (b *Broker) nextListeners() []config.Listener {
	all := config.PlainListener(b.Address)
	if b.cluster.IsCluster() {
		all = b.Config.Listeners()
	} else if HasSASLListener(b.cluster.Plan) {
		all = append(all, config.Listener{Name: planinfo.SASLListener, Address: b.SASLAddress(), Protocol: config.SASLPlaintext})
	}
	port := strings.NewReplacer(fmt.Sprint(":", internalPort), fmt.Sprint(":", internalPort+b.AddressChanges))
	for i := range all {
		l := &all[i]
		l.Address, l.Advertised = port.Replace(l.Address), port.Replace(l.Advertised)
		if b.Config.HasAuthorizer() && l.Protocol != config.SASLPlaintext { // TLS lets clients present a principal
			l.Protocol = config.TLS
		}
	}
	return all
}
