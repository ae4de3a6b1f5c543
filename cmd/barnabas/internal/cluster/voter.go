package main

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

const clusterVoterAddHelp = `Voters elect the controller, and keep the metadata. A cluster goes on while a majority of them lives: one voter can't be missed, of three
one can. A node may become a voter when it runs, follows the metadata, and has a listener for the others:

  process.roles=broker,controller
  listeners=PLAINTEXT://HOST:9092,CONTROLLER://HOST:9093
  controller.listener.names=CONTROLLER

A cluster whose voters never changed may have kraft.version=0, which names them for good. Then this command first raises it to 1. Releases
of barnabas that can't change voters don't know who votes after that, so there is no way back to them.

Exit codes: 0 it votes, 1 it does not, 2 wrong usage.
`

const clusterVoterRemoveHelp = `The node goes on as a broker, and follows the metadata. It may be gone for good, too: a voter that is lost counts against the majority until
it is removed. The only voter can't be removed. A removal is rejected unless a majority of the remaining voters is running.

Exit codes: 0 it votes no more, 1 it still does, 2 wrong usage.
`

func prepareClusterVoterAdd(p *program, flags *pflag.FlagSet) func() int {
	var f clusterFlags
	f.declare(p, flags)
	listener := flags.String("listener", "", "`HOST:PORT` where the other voters reach the node (default: what the broker says of itself)")
	return p.onVoter("barnabas cluster voter add", &f, flags, func(v *votersOf, id int32) error { return v.add(id, *listener) })
}

func prepareClusterVoterRemove(p *program, flags *pflag.FlagSet) func() int {
	var f clusterFlags
	f.declare(p, flags)
	return p.onVoter("barnabas cluster voter remove", &f, flags, (*votersOf).remove)
}

// onVoter runs what changes one voter.
func (p *program) onVoter(path string, f *clusterFlags, flags *pflag.FlagSet, change func(*votersOf, int32) error) func() int {
	return p.onNode(path, f, flags, func(a *asker, id int32) error {
		v := &votersOf{program: p, flags: f, asker: a}
		if err := v.learn(); err != nil {
			return err
		}
		if err := change(v, id); err != nil {
			return err
		}
		if err := v.learn(); err != nil {
			return err
		}
		p.say("the voters are the nodes %s", join(v.ids()))
		return nil
	})
}

// onNode runs a command whose only argument is a node.id.
func (p *program) onNode(path string, f *clusterFlags, flags *pflag.FlagSet, run func(*asker, int32) error) func() int {
	return func() int {
		err := f.check()
		if err == nil && flags.NArg() != 1 {
			err = usagef("name one NODE by its node.id")
		}
		id := int64(0)
		if err == nil {
			if id, err = strconv.ParseInt(flags.Arg(0), 10, 32); err != nil || id < 0 {
				err = usagef("%q is no node.id", flags.Arg(0))
			}
		}
		if err != nil {
			return p.misused(path, err)
		}
		a, err := f.connect()
		if err != nil {
			return p.failed(path, err)
		}
		defer a.close()
		if err := run(a, int32(id)); err != nil {
			return p.failed(path, err)
		}
		return exitDone
	}
}

// votersOf are the voters of a cluster, and who follows them.
type votersOf struct {
	program *program
	flags   *clusterFlags
	asker   *asker
	row     protocol.DescribeQuorumResponsePartitionData
}

// learn asks who votes.
func (v *votersOf) learn() error {
	request := protocol.NewDescribeQuorumRequest()
	request.Topics = []protocol.DescribeQuorumRequestTopicData{{
		TopicName: "__cluster_metadata", Partitions: []protocol.DescribeQuorumRequestPartitionData{{}},
	}}
	message, err := v.asker.ask(request)
	if err != nil {
		return err
	}
	answer := message.(*protocol.DescribeQuorumResponse)
	switch {
	case answer.ErrorCode != protocol.ErrNone:
		return refusal(answer.ErrorCode, answer.ErrorMessage.Value)
	case len(answer.Topics) != 1 || len(answer.Topics[0].Partitions) != 1:
		return errors.New("the broker does not say who votes")
	}
	v.row = answer.Topics[0].Partitions[0]
	if v.row.ErrorCode != protocol.ErrNone {
		return refusal(v.row.ErrorCode, v.row.ErrorMessage.Value)
	}
	return nil
}

func (v *votersOf) ids() (ids []int32) {
	for _, r := range v.row.CurrentVoters {
		ids = append(ids, r.ReplicaId)
	}
	slices.Sort(ids)
	return ids
}

// find returns the node among these.
func find(all []protocol.DescribeQuorumReplicaState, id int32) (protocol.DescribeQuorumReplicaState, bool) {
	i := slices.IndexFunc(all, func(r protocol.DescribeQuorumReplicaState) bool { return r.ReplicaId == id })
	if i < 0 {
		return protocol.DescribeQuorumReplicaState{}, false
	}
	return all[i], true
}

// followPatience is how long a node may take to follow: one that voted until now, or was just started, is about to.
const followPatience = 3 * time.Second

// awaitFollower returns when the node follows the metadata.
func (v *votersOf) awaitFollower(id int32) error {
	for until := time.Now().Add(followPatience); ; time.Sleep(50 * time.Millisecond) {
		if _, follows := find(v.row.Observers, id); follows {
			return nil
		}
		if time.Now().After(until) {
			return fmt.Errorf("node %d does not follow the metadata of this cluster: start it, and wait until it is ready", id)
		}
		if err := v.learn(); err != nil {
			return err
		}
	}
}

// add has a node vote that follows.
func (v *votersOf) add(id int32, listener string) error {
	if _, votes := find(v.row.CurrentVoters, id); votes {
		return fmt.Errorf("node %d is a voter already", id)
	}
	if err := v.awaitFollower(id); err != nil {
		return err
	}
	name := "CONTROLLER"
	if listener == "" {
		var err error
		if name, listener, err = v.listenerOf(id); err != nil {
			return err
		}
	}
	host, text, err := net.SplitHostPort(listener)
	port, wrong := strconv.ParseUint(text, 10, 16)
	if err != nil || wrong != nil || host == "" {
		return fmt.Errorf("%q is no HOST:PORT that other voters could reach", listener)
	}
	if err := v.makeChangeable(); err != nil {
		return err
	}
	node, _ := find(v.row.Observers, id)
	request := protocol.NewAddRaftVoterRequest()
	request.ClusterId, request.VoterId, request.VoterDirectoryId = protocol.NullString{}, id, node.ReplicaDirectoryId
	request.TimeoutMs = int32((askPatience / 2).Milliseconds())
	request.Listeners = []protocol.AddRaftVoterListener{{Name: name, Host: host, Port: uint16(port)}}
	answer, err := v.asker.ask(request)
	if err != nil {
		return err
	}
	if a := answer.(*protocol.AddRaftVoterResponse); a.ErrorCode != protocol.ErrNone {
		return refusal(a.ErrorCode, a.ErrorMessage.Value)
	}
	return nil
}

// remove has a voter vote no more.
func (v *votersOf) remove(id int32) error {
	if _, votes := find(v.row.CurrentVoters, id); !votes {
		return fmt.Errorf("node %d is none of the voters %s", id, join(v.ids()))
	}
	if len(v.row.CurrentVoters) == 1 {
		return fmt.Errorf("node %d is the only voter: add another one first", id)
	}
	if err := v.makeChangeable(); err != nil {
		return err
	}
	node, _ := find(v.row.CurrentVoters, id)
	request := protocol.NewRemoveRaftVoterRequest()
	request.ClusterId, request.VoterId, request.VoterDirectoryId = protocol.NullString{}, id, node.ReplicaDirectoryId
	answer, err := v.asker.ask(request)
	if err != nil {
		return err
	}
	if a := answer.(*protocol.RemoveRaftVoterResponse); a.ErrorCode != protocol.ErrNone {
		return refusal(a.ErrorCode, a.ErrorMessage.Value)
	}
	return nil
}

// makeChangeable raises kraft.version, if voters can't be changed yet: then they are told without their folders.
func (v *votersOf) makeChangeable() error {
	if !v.row.CurrentVoters[0].ReplicaDirectoryId.IsZero() {
		return nil
	}
	request := protocol.NewUpdateFeaturesRequest()
	request.FeatureUpdates = []protocol.FeatureUpdateKey{{Feature: "kraft.version", MaxVersionLevel: 1, UpgradeType: 1}}
	message, err := v.asker.ask(request)
	if err != nil {
		return err
	}
	answer := message.(*protocol.UpdateFeaturesResponse)
	if answer.ErrorCode != protocol.ErrNone {
		return refusal(answer.ErrorCode, answer.ErrorMessage.Value)
	}
	for _, r := range answer.Results {
		if r.ErrorCode != protocol.ErrNone {
			return refusal(r.ErrorCode, r.ErrorMessage.Value)
		}
	}
	v.program.say("kraft.version is 1 now: voters can be changed")
	return v.learn()
}

// listenerOf asks the broker itself where its controller listens. Its settings may leave out the host, which is then that of the broker.
func (v *votersOf) listenerOf(id int32) (name, address string, err error) {
	m, err := v.asker.metadata([]string{})
	if err != nil {
		return "", "", err
	}
	i := slices.IndexFunc(m.Brokers, func(b protocol.MetadataResponseBroker) bool { return b.NodeId == id })
	if i < 0 {
		return "", "", fmt.Errorf("node %d is no broker, so nothing says where it listens: add --listener HOST:PORT", id)
	}
	broker := m.Brokers[i]
	a, err := v.flags.greet(net.JoinHostPort(broker.Host, strconv.Itoa(int(broker.Port))))
	if err != nil {
		return "", "", err
	}
	defer a.close()
	settings, err := a.settingsOfBroker(id, "process.roles", "controller.listener.names", "listeners")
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

// settingsOfBroker asks a broker for some of its settings.
func (a *asker) settingsOfBroker(id int32, names ...string) (map[string]string, error) {
	request := protocol.NewDescribeConfigsRequest()
	request.Resources = []protocol.DescribeConfigsResource{{
		ResourceType: metadata.ResourceBroker, ResourceName: strconv.Itoa(int(id)), ConfigurationKeys: names,
	}}
	answer, err := a.ask(request)
	if err != nil {
		return nil, err
	}
	settings := make(map[string]string)
	for _, result := range answer.(*protocol.DescribeConfigsResponse).Results {
		if result.ErrorCode != protocol.ErrNone {
			return nil, refusal(result.ErrorCode, result.ErrorMessage.Value)
		}
		for _, c := range result.Configs {
			settings[c.Name] = c.Value.Value
		}
	}
	return settings, nil
}
