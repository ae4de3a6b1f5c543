package cluster

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/client"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

const voterAddHelp = `Voters elect the controller, and keep the metadata. A cluster goes on while a majority of them lives: one voter can't be missed, of three
one can. A node may become a voter when it runs, follows the metadata, and has a listener for the others:

  process.roles=broker,controller
  listeners=PLAINTEXT://HOST:9092,CONTROLLER://HOST:9093
  controller.listener.names=CONTROLLER

A cluster whose voters never changed may have kraft.version=0, which names them for good. Then this command first raises it to 1. Releases
of barnabas that can't change voters don't know who votes after that, so there is no way back to them.

Exit codes: 0 it votes, 1 it does not, 2 wrong usage.
`

const voterRemoveHelp = `The node goes on as a broker, and follows the metadata. It may be gone for good, too: a voter that is lost counts against the majority until
it is removed. The only voter can't be removed. A removal is rejected unless a majority of the remaining voters is running.

Exit codes: 0 it votes no more, 1 it still does, 2 wrong usage.
`

func prepareVoterAdd(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f client.ClusterFlags
	f.Register(p, flags)
	listener := flags.String("listener", "", "`HOST:PORT` where the other voters reach the node (default: what the broker says of itself)")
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
		p.Logf("the voters are the nodes %s", cli.JoinIDs(v.voterIDs()))
		return nil
	})
}

// prepareNodeCommand prepares a command whose only argument is a node.id.
func prepareNodeCommand(p *cli.Program, path string, f *client.ClusterFlags, flags *pflag.FlagSet, run func(*client.Conn, int32) error) func() int {
	return func() int {
		err := f.Load()
		if err == nil && flags.NArg() != 1 {
			err = cli.Usagef("name one NODE by its node.id")
		}
		id := int64(0)
		if err == nil {
			if id, err = strconv.ParseInt(flags.Arg(0), 10, 32); err != nil || id < 0 {
				err = cli.Usagef("%q is no node.id", flags.Arg(0))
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
		if err := run(a, int32(id)); err != nil {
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
	state   protocol.DescribeQuorumResponsePartitionData
}

// refresh reloads the voters and observers.
func (v *quorumAdmin) refresh() error {
	request := protocol.NewDescribeQuorumRequest()
	request.Topics = []protocol.DescribeQuorumRequestTopicData{{
		TopicName: "__cluster_metadata", Partitions: []protocol.DescribeQuorumRequestPartitionData{{}},
	}}
	message, err := v.conn.Request(request)
	if err != nil {
		return err
	}
	response := message.(*protocol.DescribeQuorumResponse)
	switch {
	case response.ErrorCode != protocol.ErrNone:
		return client.BrokerError(response.ErrorCode, response.ErrorMessage.Value)
	case len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1:
		return errors.New("the broker does not say who votes")
	}
	v.state = response.Topics[0].Partitions[0]
	if v.state.ErrorCode != protocol.ErrNone {
		return client.BrokerError(v.state.ErrorCode, v.state.ErrorMessage.Value)
	}
	return nil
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
			return fmt.Errorf("node %d does not follow the metadata of this cluster: start it, and wait until it is ready", id)
		}
		if err := v.refresh(); err != nil {
			return err
		}
	}
}

// addVoter promotes an observer to a voter.
func (v *quorumAdmin) addVoter(id int32, listener string) error {
	if _, votes := findReplica(v.state.CurrentVoters, id); votes {
		return fmt.Errorf("node %d is a voter already", id)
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
		return fmt.Errorf("%q is no HOST:PORT that other voters could reach", listener)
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
		return fmt.Errorf("node %d is none of the voters %s", id, cli.JoinIDs(v.voterIDs()))
	}
	if len(v.state.CurrentVoters) == 1 {
		return fmt.Errorf("node %d is the only voter: add another one first", id)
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
	v.program.Logf("kraft.version is 1 now: voters can be changed")
	return v.refresh()
}

// controllerListener reads a broker's controller listener from its configs. A missing or wildcard
// host is replaced with the broker's advertised host.
func (v *quorumAdmin) controllerListener(id int32) (name, address string, err error) {
	m, err := v.conn.Metadata([]string{})
	if err != nil {
		return "", "", err
	}
	i := slices.IndexFunc(m.Brokers, func(b protocol.MetadataResponseBroker) bool { return b.NodeId == id })
	if i < 0 {
		return "", "", fmt.Errorf("node %d is no broker, so nothing says where it listens: add --listener HOST:PORT", id)
	}
	broker := m.Brokers[i]
	a, err := v.flags.ConnectTo(net.JoinHostPort(broker.Host, strconv.Itoa(int(broker.Port))))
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
				host = broker.Host
			}
			return name, net.JoinHostPort(host, port), nil
		}
	}
	return "", "", fmt.Errorf("node %d is not meant to vote: its settings need process.roles=broker,controller, and a listener for the other voters "+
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
