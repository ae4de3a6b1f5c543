package quorum

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/raft"
)

// The log defines the voter set. The config defines it only for an empty log, and otherwise just
// supplies addresses. A node that followed its config instead of its log could cause a split brain.

// CheckBootstrap returns an error if process.roles and controller.quorum.voters disagree about this
// node, so that with an empty directory it would bootstrap a cluster of its own.
func (o *Options) CheckBootstrap() error {
	isNamed := slices.ContainsFunc(o.Voters, func(v Voter) bool { return v.ID == o.Self })
	switch {
	case isNamed && o.IsObserver && len(o.Voters) > 1:
		return errors.New("controller.quorum.voters lists this node, but process.roles does not include controller: " +
			"add controller to the roles, or remove the node from the list")
	case o.IsObserver || isNamed || o.Formatted:
	case len(o.Voters) > 0:
		return errors.New("controller.quorum.voters does not list this node, but process.roles includes controller: " +
			"set process.roles=broker for a broker-only node, or add the node to the list to make it a voter")
	}
	return nil
}

// initVoters determines the voter set at startup: from the log, from the journal if that part of
// the log was trimmed, or else from the config.
func (q *Quorum) initVoters() error {
	e := q.voterHistory.current()
	if !e.isKnown() && !q.storedVoters.known {
		return q.initVotersFromConfig()
	}
	ids, named := e.voterIDs(), voterIDs(q.options.Voters)
	votes := slices.ContainsFunc(e.voters(), func(v raft.Voter) bool { return v.Is(q.options.Self, q.directory.Identity.Directory) })
	isSoleVoter := votes && len(ids) == 1
	namesOthers := slices.ContainsFunc(named, func(id int32) bool { return id != q.options.Self })
	switch {
	case isSoleVoter && q.directory.IsCopy() && (namesOthers || len(q.options.Bootstrap) > 1): // rule S65
		return fmt.Errorf("%s is a copy from a time when node %d was the only voter, but the config names other controllers, "+
			"so it could lead a second cluster: start with an empty directory to join them or, if the whole cluster "+
			"returns to this copy, run barnabas recover-directory", q.directory.Path(), q.options.Self)
	case isSoleVoter && namesOthers:
		event.QuorumSoleVoter.Logf(q.env.Log,
			"this data directory belongs to a cluster whose only voter is node %d, and stays in that cluster: "+
				"the voter set is stored in the metadata log, and controller.quorum.voters only provides addresses", q.options.Self)
	case votes && len(named) > 0 && !slices.Equal(ids, named):
		event.QuorumVotersDiffer.Logf(q.env.Log, "the voters of this cluster are nodes %d: "+
			"the voter set is stored in the metadata log, and controller.quorum.voters only provides addresses", ids)
	case slices.Contains(ids, q.options.Self) && !votes:
		event.QuorumDirectoryDiffers.Logf(q.env.Log,
			"node %d is a voter with a different data directory: with this one it is an observer until it is added as a voter again", q.options.Self)
	}
	isPlaced := len(q.options.Bootstrap) > 0 || e.record != nil || namesOthers
	if !isPlaced && !isSoleVoter {
		return fmt.Errorf("the voters of the metadata quorum are nodes %d, but their addresses are unknown: "+
			"list them in controller.quorum.voters or controller.quorum.bootstrap.servers", ids)
	}
	return nil
}

// initVotersFromConfig takes the voters from the config, for an empty log or an Apache Kafka log
// that does not list them.
func (q *Quorum) initVotersFromConfig() error {
	o := &q.options
	if err := o.CheckBootstrap(); err != nil {
		return err
	}
	ids := voterIDs(o.Voters)
	switch {
	case slices.Contains(ids, o.Self):
	case len(o.Bootstrap) > 0, (o.IsObserver || o.Formatted) && len(o.Voters) > 0:
		ids = nil // learned from the leader
	default:
		ids = []int32{o.Self}
	}
	q.voterHistory = voterHistory{{ids: ids, fromConfig: true}}
	return nil
}

func voterIDs(voters []Voter) (ids []int32) {
	for _, v := range voters {
		ids = append(ids, v.ID)
	}
	return ids
}

// learnVoters takes the voters from the leader's DescribeQuorum response. Before kraft.version=1,
// neither a snapshot nor the log after it has to list them.
func (q *Quorum) learnVoters(m *protocol.DescribeQuorumResponse) {
	if len(m.Topics) != 1 || len(m.Topics[0].Partitions) != 1 || m.Topics[0].Partitions[0].ErrorCode != protocol.ErrNone ||
		q.voterHistory.current().isKnown() {
		return
	}
	e := voterSet{end: q.voterHistory.current().end}
	for _, v := range m.Topics[0].Partitions[0].CurrentVoters {
		e.ids = append(e.ids, v.ReplicaId)
	}
	slices.Sort(e.ids)
	q.voterHistory = voterHistory{e}
	q.votersChanged()
	q.persistVoters()
}
