package cluster

import (
	"fmt"
	"slices"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/protocol"
)

const unregisterHelp = `A broker that has stopped stays registered: new topics may get replicas on it, and its version limits
feature upgrades. This command removes the registration. To decommission broker 3:

  barnabas cluster reassign --drain 3    move its replicas to other brokers
  barnabas cluster voter remove 3        if it is a voter; then stop it
  barnabas cluster unregister 3

The broker must be stopped. No data is deleted, and it registers again if it is restarted.

Exit codes: 0 unregistered, 1 the broker is running or not registered, or the request failed, 2 wrong usage.
`

func prepareUnregister(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f client.ClusterFlags
	f.Register(p, flags)
	return prepareNodeCommand(p, "barnabas cluster unregister", &f, flags, func(a *client.Conn, id int32) error {
		return unregister(p, &f, a, id)
	})
}

// unregister removes a stopped broker's registration, and names the steps that remain.
func unregister(p *cli.Program, f *client.ClusterFlags, a *client.Conn, id int32) error {
	m, err := a.Metadata(nil)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(m.Brokers, func(b protocol.MetadataResponseBroker) bool { return b.NodeId == id }) {
		return fmt.Errorf("broker %d is still running: stop it, and wait until barnabas cluster status no longer lists its address", id)
	}
	voters := &quorumAdmin{program: p, flags: f, conn: a}
	if err := voters.refresh(); err != nil {
		return err
	}
	if err := voters.announce(fmt.Sprintf("unregister broker %d", id)); err != nil {
		return err
	}
	message, err := a.Request(&protocol.UnregisterBrokerRequest{BrokerId: id})
	if err != nil {
		return err
	}
	if response := message.(*protocol.UnregisterBrokerResponse); response.ErrorCode != protocol.ErrNone {
		return client.BrokerError(response.ErrorCode, response.ErrorMessage.Value)
	}
	p.Logf("broker %d is unregistered", id)
	replicas := 0
	for _, topic := range m.Topics {
		for _, partition := range topic.Partitions {
			if slices.Contains(partition.ReplicaNodes, id) {
				replicas++
			}
		}
	}
	if replicas > 0 {
		p.Logf("it is still assigned %s: barnabas cluster reassign --drain %d", cli.Pluralize(replicas, "replica"), id)
	}
	if slices.Contains(voters.voterIDs(), id) {
		p.Logf("it is still a voter: barnabas cluster voter remove %d", id)
	}
	return nil
}
