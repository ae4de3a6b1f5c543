package cluster

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

const voterAddHelp = `Voters elect the controller and store the metadata. The cluster works while a majority of them is
up: one voter tolerates no failure, and three tolerate one. A node can become a voter if it is
running, fetches the metadata, and has a controller listener that the active controller can reach:

  process.roles=broker,controller
  listeners=PLAINTEXT://HOST:9092,CONTROLLER://HOST:9093
  controller.listener.names=CONTROLLER

A cluster whose voters have never changed may have a static quorum (kraft.version=0). This command
then first raises kraft.version to 1. After that you cannot roll back to a release of barnabas
without dynamic quorums.

Exit codes: 0 added, 1 failure, 2 usage error.
`

const voterRemoveHelp = `The node keeps running as a broker and keeps fetching the metadata. Also remove a voter that is
permanently lost, because it is part of the majority calculation until then. The only voter cannot
be removed, and a removal is rejected unless a majority of the remaining voters is running.

Exit codes: 0 removed, 1 failure, 2 usage error.
`

func prepareVoterAdd(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f client.ClusterFlags
	f.Register(p, flags)
	listener := flags.String("listener", "", "`HOST:PORT` of the node's controller listener (default: from a broker's config)")
	return prepareVoterChange(p, "barnabas cluster voter add", &f, flags, func(v *quorumAdmin, id int32) error { return v.addVoter(id, *listener) })
}

func prepareVoterRemove(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f client.ClusterFlags
	f.Register(p, flags)
	return prepareVoterChange(p, "barnabas cluster voter remove", &f, flags, (*quorumAdmin).removeVoter)
}

// prepareVoterChange prepares a command that adds or removes one voter.
func prepareVoterChange(p *cli.Program, path string, f *client.ClusterFlags, flags *pflag.FlagSet, change func(*quorumAdmin, int32) error) func() int {
	return prepareNodeCommand(p, path, f, flags, func(a *client.Conn, id int32) error {
		v := &quorumAdmin{program: p, flags: f, conn: a}
		if err := v.refresh(); err != nil {
			return err
		}
		if err := change(v, id); err != nil {
			return err
		}
		if err := v.refresh(); err != nil {
			return err
		}
		p.Logf("the voters are now %s", cli.JoinIDs(v.voterIDs()))
		return nil
	})
}

// prepareNodeCommand prepares a command whose only argument is a node.id.
func prepareNodeCommand(p *cli.Program, path string, f *client.ClusterFlags, flags *pflag.FlagSet, run func(*client.Conn, int32) error) func() int {
	return func() int {
		err := f.Load()
		if err == nil && flags.NArg() != 1 {
			err = cli.Usagef("specify exactly one NODE by its node.id")
		}
		var id int32
		if err == nil {
			if id, err = cli.ParseID(flags.Arg(0)); err != nil {
				err = cli.Usagef("%q is not a valid node.id", flags.Arg(0))
			}
		}
		if err != nil {
			return p.FailUsage(path, err)
		}
		a, err := f.Connect()
		if err != nil {
			return p.Fail(path, err)
		}
		defer a.Close()
		if err := run(a, id); err != nil {
			return p.Fail(path, err)
		}
		return cli.ExitOK
	}
}

// quorumAdmin changes the voters of the controller quorum. state is the latest DescribeQuorum
// result.
type quorumAdmin struct {
	program *cli.Program
	flags   *client.ClusterFlags
	conn    *client.Conn
	state   quorumState
}

// refresh reloads the voters and observers.
func (v *quorumAdmin) refresh() (err error) {
	v.state, err = fetchQuorum(v.conn)
	return err
}

// announce names the cluster and an action.
func (v *quorumAdmin) announce(action string) error {
	cluster, err := v.conn.Identify()
	if err == nil {
		v.program.Announce(cluster, action)
	}
	return err
}

func (v *quorumAdmin) voterIDs() (ids []int32) {
	for _, r := range v.state.CurrentVoters {
		ids = append(ids, r.ReplicaId)
	}
	slices.Sort(ids)
	return ids
}

func findReplica(all []protocol.DescribeQuorumReplicaState, id int32) (protocol.DescribeQuorumReplicaState, bool) {
	i := slices.IndexFunc(all, func(r protocol.DescribeQuorumReplicaState) bool { return r.ReplicaId == id })
	if i < 0 {
		return protocol.DescribeQuorumReplicaState{}, false
	}
	return all[i], true
}

// observerTimeout is how long to wait for a node to appear as an observer. A node that was just
// started or removed as a voter needs a moment.
const observerTimeout = 3 * time.Second

// awaitObserver waits until the node fetches metadata as an observer.
func (v *quorumAdmin) awaitObserver(id int32) error {
	for until := time.Now().Add(observerTimeout); ; time.Sleep(50 * time.Millisecond) {
		if _, follows := findReplica(v.state.Observers, id); follows {
			return nil
		}
		if time.Now().After(until) {
			return fmt.Errorf("node %d is not fetching this cluster's metadata: start it, and wait until it is ready", id)
		}
		if err := v.refresh(); err != nil {
			return err
		}
	}
}

// addVoter promotes an observer to a voter.
func (v *quorumAdmin) addVoter(id int32, listener string) error {
	if _, votes := findReplica(v.state.CurrentVoters, id); votes {
		return fmt.Errorf("node %d is already a voter", id)
	}
	if err := v.awaitObserver(id); err != nil {
		return err
	}
	name := "CONTROLLER"
	if listener == "" {
		var err error
		if name, listener, err = v.controllerListener(id); err != nil {
			return err
		}
	}
	host, text, err := net.SplitHostPort(listener)
	port, invalid := strconv.ParseUint(text, 10, 16)
	if err != nil || invalid != nil || host == "" {
		return fmt.Errorf("%q is not a HOST:PORT that other voters can reach", listener)
	}
	if err := v.enableDynamicQuorum(); err != nil {
		return err
	}
	node, _ := findReplica(v.state.Observers, id)
	request := protocol.NewAddRaftVoterRequest()
	request.ClusterId, request.VoterId, request.VoterDirectoryId = protocol.NullString{}, id, node.ReplicaDirectoryId
	request.TimeoutMs = int32((client.RequestTimeout / 2).Milliseconds())
	request.Listeners = []protocol.AddRaftVoterListener{{Name: name, Host: host, Port: uint16(port)}}
	response, err := v.conn.Request(request)
	if err != nil {
		return err
	}
	if a := response.(*protocol.AddRaftVoterResponse); a.ErrorCode != protocol.ErrNone {
		return client.BrokerError(a.ErrorCode, a.ErrorMessage.Value)
	}
	return nil
}

// removeVoter removes a node from the voters.
func (v *quorumAdmin) removeVoter(id int32) error {
	if _, votes := findReplica(v.state.CurrentVoters, id); !votes {
		return fmt.Errorf("node %d is not one of the voters %s", id, cli.JoinIDs(v.voterIDs()))
	}
	if len(v.state.CurrentVoters) == 1 {
		return fmt.Errorf("node %d is the only voter: add another one first", id)
	}
	if err := v.announce(fmt.Sprintf("remove node %d from the voters", id)); err != nil {
		return err
	}
	if err := v.enableDynamicQuorum(); err != nil {
		return err
	}
	node, _ := findReplica(v.state.CurrentVoters, id)
	request := protocol.NewRemoveRaftVoterRequest()
	request.ClusterId, request.VoterId, request.VoterDirectoryId = protocol.NullString{}, id, node.ReplicaDirectoryId
	response, err := v.conn.Request(request)
	if err != nil {
		return err
	}
	if a := response.(*protocol.RemoveRaftVoterResponse); a.ErrorCode != protocol.ErrNone {
		return client.BrokerError(a.ErrorCode, a.ErrorMessage.Value)
	}
	return nil
}

// enableDynamicQuorum upgrades kraft.version to 1 if the quorum is static. The voters of a static
// quorum have no directory IDs.
func (v *quorumAdmin) enableDynamicQuorum() error {
	if !v.state.CurrentVoters[0].ReplicaDirectoryId.IsZero() {
		return nil
	}
	request := protocol.NewUpdateFeaturesRequest()
	request.FeatureUpdates = []protocol.FeatureUpdateKey{{Feature: "kraft.version", MaxVersionLevel: 1, UpgradeType: 1}}
	message, err := v.conn.Request(request)
	if err != nil {
		return err
	}
	response := message.(*protocol.UpdateFeaturesResponse)
	if response.ErrorCode != protocol.ErrNone {
		return client.BrokerError(response.ErrorCode, response.ErrorMessage.Value)
	}
	for _, r := range response.Results {
		if r.ErrorCode != protocol.ErrNone {
			return client.BrokerError(r.ErrorCode, r.ErrorMessage.Value)
		}
	}
	v.program.Logf("raised kraft.version to 1, so that voters can be changed")
	return v.refresh()
}

// awaitBroker connects to a node once the cluster lists it as a broker, and returns its advertised host.
// A node that has just started fetches the metadata at once, but may have to wait for the session of its
// earlier process to expire. The cluster lists that process meanwhile.
func (v *quorumAdmin) awaitBroker(id int32) (conn *client.Conn, host string, err error) {
	until := time.Now().Add(client.RetryTimeout)
	notReady := fmt.Errorf("node %d is not a ready broker, so its controller listener is unknown: "+
		"add --listener HOST:PORT", id)
	for isFirst := true; time.Now().Before(until); isFirst = false {
		m, err := v.conn.Metadata([]string{})
		if err != nil {
			return nil, "", err
		}
		for _, b := range m.Brokers {
			if b.NodeId != id {
				continue
			}
			conn, err := v.flags.ConnectTo(net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port))))
			if err == nil {
				return conn, b.Host, nil
			}
			notReady = err
		}
		if isFirst {
			v.program.Logf("waiting for node %d to be ready as a broker; a dedicated controller needs --listener", id)
		}
		time.Sleep(100 * time.Millisecond)
	}
	return nil, "", notReady
}

// controllerListener reads a broker's controller listener from its configs. A missing or wildcard
// host is replaced with the broker's advertised host.
func (v *quorumAdmin) controllerListener(id int32) (name, address string, err error) {
	a, advertisedHost, err := v.awaitBroker(id)
	if err != nil {
		return "", "", err
	}
	defer a.Close()
	settings, err := describeBrokerConfigs(a, id, "process.roles", "controller.listener.names", "listeners")
	if err != nil {
		return "", "", err
	}
	name, _, _ = strings.Cut(settings["controller.listener.names"], ",")
	for _, l := range strings.Split(settings["listeners"], ",") {
		if at, found := strings.CutPrefix(strings.TrimSpace(l), name+"://"); found && name != "" && strings.Contains(settings["process.roles"], "controller") {
			host, port, _ := net.SplitHostPort(at)
			if ip := net.ParseIP(host); host == "" || ip != nil && ip.IsUnspecified() {
				host = advertisedHost
			}
			return name, net.JoinHostPort(host, port), nil
		}
	}
	return "", "", fmt.Errorf("node %d is not configured as a controller: it needs process.roles=broker,controller and a controller listener "+
		"(controller.listener.names=CONTROLLER, and CONTROLLER://HOST:9093 in listeners)", id)
}

// describeBrokerConfigs returns the named configs of a broker.
func describeBrokerConfigs(a *client.Conn, id int32, names ...string) (map[string]string, error) {
	request := protocol.NewDescribeConfigsRequest()
	request.Resources = []protocol.DescribeConfigsResource{{
		ResourceType: metadata.ResourceBroker, ResourceName: strconv.Itoa(int(id)), ConfigurationKeys: names,
	}}
	response, err := a.Request(request)
	if err != nil {
		return nil, err
	}
	settings := make(map[string]string)
	for _, result := range response.(*protocol.DescribeConfigsResponse).Results {
		if result.ErrorCode != protocol.ErrNone {
			return nil, client.BrokerError(result.ErrorCode, result.ErrorMessage.Value)
		}
		for _, c := range result.Configs {
			settings[c.Name] = c.Value.Value
		}
	}
	return settings, nil
}
