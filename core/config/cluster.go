package config

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// clusterRows are the configs for multi-broker clusters.
var clusterRows = []Row{
	{
		Name: "process.roles", Rule: Rule{Type: List}, Default: "broker,controller",
		Meaning: "broker: stores records and serves clients; controller: votes in the metadata quorum",
	},
	{
		Name: "controller.quorum.voters", Rule: Rule{Type: List}, Default: "",
		Meaning: "the voters of the metadata quorum, as NODE@HOST:PORT of their controller listeners, identical on all nodes; not set: only this node",
	},
	{
		Name: "controller.quorum.bootstrap.servers", Rule: Rule{Type: List}, Default: "",
		Meaning: "HOST:PORT of controller listeners of an existing cluster, which a node with a new data directory joins; its own address is ignored",
	},
	{
		Name: "controller.quorum.fetch.timeout.ms", Rule: atLeast(Duration, 200), Default: "2000",
		Meaning: "how long a voter waits without contact with the quorum leader before it starts an election",
	},
	{
		Name: "controller.quorum.election.timeout.ms", Rule: atLeast(Duration, 200), Default: "1000",
		Meaning: "how long an election may take before a new one starts",
	},
	{
		Name: "broker.rack", Rule: Rule{Type: String}, Default: "",
		Meaning: "this broker's rack; a partition's replicas are spread over as many racks as possible",
	},
	{
		Name: "replica.selector.class", Rule: Rule{Type: String}, Default: "",
		Meaning: "with " + RackAwareSelector + ", a consumer fetches from a replica in its own rack (client.rack); otherwise from the leader",
	},
	{
		Name: "broker.session.timeout.ms", Rule: atLeast(Duration, 100), Default: "9000",
		Meaning: "how long a broker may miss heartbeats before it is fenced and loses its leaderships",
	},
	{
		Name: "broker.heartbeat.interval.ms", Rule: atLeast(Duration, 50), Default: "2000",
		Meaning: "interval between a broker's heartbeats to the controller",
	},
	{
		Name: "replica.lag.time.max.ms", Rule: atLeast(Duration, 100), Default: "30000",
		Meaning: "how long a follower may lag behind its leader before it is removed from the ISR",
	},
	{
		Name: "leader.replication.throttled.rate", Rule: atLeast(Long, 0), Default: longMaxText, Dynamic: true,
		Meaning: "bytes per second that this broker sends to throttled replicas (leader.replication.throttled.replicas)",
	},
	{
		Name: "follower.replication.throttled.rate", Rule: atLeast(Long, 0), Default: longMaxText, Dynamic: true,
		Meaning: "bytes per second that this broker's throttled replicas fetch (follower.replication.throttled.replicas)",
	},
	{
		Name: "auto.leader.rebalance.enable", Rule: Rule{Type: Bool}, Default: "true",
		Meaning: "whether leadership returns to the preferred replica once it is in sync",
	},
	{
		Name: "leader.imbalance.check.interval.seconds", Rule: between(Int, 1, 1<<20), Default: "300",
		Meaning: "interval between checks for partitions that are not led by their preferred replica; " +
			"not set: leaderships return within seconds after a broker is in sync",
	},
}

// RackAwareSelector is the only value of replica.selector.class that has an effect.
const RackAwareSelector = "org.apache.kafka.common.replica.RackAwareReplicaSelector"

// Voter is an entry of controller.quorum.voters.
type Voter struct {
	ID      int32
	Address string // HOST:PORT
}

// Voters returns the entries of controller.quorum.voters, sorted by ID.
func (s *Settings) Voters() []Voter { return slices.Clone(s.voters) }

// IsVoter reports whether this node has the controller role.
func (s *Settings) IsVoter() bool {
	roles := s.List("process.roles")
	return len(roles) == 0 || containsFold(roles, "controller")
}

// IsBroker reports whether this node hosts partitions. Any node with a client listener does,
// regardless of process.roles.
func (s *Settings) IsBroker() bool { return len(s.listeners) > 0 }

// WithReplicationDefaults returns the settings with the defaults that follow the brokers.
func (s *Settings) WithReplicationDefaults(factor, minISR int) *Settings {
	return s.WithDefault("default.replication.factor", int64(factor)).WithDefault(minISRConfig, int64(minISR))
}

// ControllerListeners returns the controller listeners that this node opens.
func (s *Settings) ControllerListeners() []Listener { return slices.Clone(s.controllerListeners) }

// ControllerListener returns the listener that this node uses to connect to controllers: the first
// of controller.listener.names. It has no address, and this node may not open it itself.
func (s *Settings) ControllerListener() Listener {
	l := Listener{Name: "CONTROLLER", Protocol: Plaintext}
	names := s.List("controller.listener.names")
	if len(names) == 0 {
		return l
	}
	l.Name = strings.ToUpper(names[0])
	protocols, _ := s.protocolMap() // Parse has rejected a malformed map
	l.Protocol, _ = s.controllerProtocol(names[0], protocols)
	return l
}

// IsOwnController reports whether HOST:PORT certainly refers to a controller listener of this node,
// open or not. It does not recognize other names of the same machine.
func (s *Settings) IsOwnController(address string) bool {
	host, port := splitHostPort(address)
	for _, text := range s.List("listeners") {
		name, own, err := splitListener(text)
		if err != nil || !containsFold(s.List("controller.listener.names"), name) {
			continue
		}
		ownHost, ownPort := splitHostPort(own)
		isEverywhere := ownHost == "" || ownHost == "0.0.0.0" || ownHost == "::"
		if port == ownPort && (host == ownHost || isLoopback(host) && (isEverywhere || isLoopback(ownHost))) {
			return true
		}
	}
	return false
}

func isLoopback(host string) bool { return host == "localhost" || host == "127.0.0.1" || host == "::1" }

// splitHostPort returns the host without brackets, and the port.
func splitHostPort(address string) (host, port string) {
	colon := strings.LastIndexByte(address, ':')
	if colon < 0 {
		return address, ""
	}
	return strings.Trim(address[:colon], "[]"), address[colon+1:]
}

// readVoters parses controller.quorum.voters. Once the metadata log exists, it decides whether this
// node votes.
func (s *Settings) readVoters() error {
	const name = "controller.quorum.voters"
	for _, text := range s.List(name) {
		id, address, found := strings.Cut(text, "@")
		n, err := strconv.ParseInt(id, 10, 32)
		if !found || err != nil || n < 0 {
			return fmt.Errorf("%s: invalid voter %q; want NODE@HOST:PORT", s.describe(name), text)
		}
		if err = CheckAddress(address); err == nil && int(n) != s.Int("node.id") {
			err = checkAdvertised(address)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", s.describe(name), err)
		}
		if slices.ContainsFunc(s.voters, func(v Voter) bool { return v.ID == int32(n) }) {
			return fmt.Errorf("%s lists node %d twice", s.describe(name), n)
		}
		s.voters = append(s.voters, Voter{int32(n), address})
	}
	slices.SortFunc(s.voters, func(a, b Voter) int { return int(a.ID) - int(b.ID) })
	for _, address := range s.List("controller.quorum.bootstrap.servers") {
		if err := CheckAddress(address); err != nil {
			return fmt.Errorf("%s: %w", s.describe("controller.quorum.bootstrap.servers"), err)
		}
	}
	return nil
}
