package fault

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"barnabas/core/api"
	"barnabas/core/protocol"
)

// The internal topics whose partition leaders coordinate groups and transactions.
const (
	groupsTopic       = "__consumer_offsets"
	transactionsTopic = "__transaction_state"
)

// changeLeadership performs a Move or a Rebalance. It sends the same requests as admin tools, so
// the cluster's own controller and coordinators do the work.
func (a *Machines) changeLeadership(d *BrokerFault) (err error) {
	defer func() {
		if err == nil {
			d.MarkApplied()
		}
	}()
	at, err := a.anyAddress()
	if err != nil {
		return err
	}
	switch {
	case d.Action == Rebalance:
		return rebalance(at, d.Group)
	case d.Topic != "":
		return moveLeader(at, d.Topic, func(int) int32 { return d.Partition }, d.To)
	case d.Group != "":
		return moveLeader(at, groupsTopic, func(partitions int) int32 { return api.PartitionOf(d.Group, partitions) }, d.To)
	}
	return moveLeader(at, transactionsTopic, func(partitions int) int32 { return api.PartitionOf(d.Transaction, partitions) }, d.To)
}

var errNoBroker = errors.New("no broker is available: heal one first")

// anyAddress returns the address of a responsive broker.
func (a *Machines) anyAddress() (string, error) {
	for _, id := range a.ids() {
		if at := a.Of(id).reachableAddress(); at != "" {
			return at, nil
		}
	}
	return "", errNoBroker
}

// reachableAddress returns the broker's address, or "" if it cannot respond.
func (m *Machine) reachableAddress() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.process == nil || m.isolation != nil || m.process.paused != nil {
		return ""
	}
	return m.address
}

// partitionAt fetches the metadata of the partition that which selects.
func partitionAt(at, topic string, which func(partitions int) int32) (*protocol.MetadataResponsePartition, error) {
	m := protocol.NewMetadataRequest()
	m.Topics, m.AllowAutoTopicCreation = []protocol.MetadataRequestTopic{{Name: protocol.String(topic)}}, false
	answer, err := roundTrip[*protocol.MetadataResponse](at, m)
	if err != nil {
		return nil, err
	}
	if code := answer.Topics[0].ErrorCode; code != protocol.ErrNone {
		return nil, fmt.Errorf("topic %s: %w", topic, code)
	}
	all := answer.Topics[0].Partitions
	number := which(len(all))
	for i := range all {
		if all[i].PartitionIndex == number {
			return &all[i], nil
		}
	}
	return nil, fmt.Errorf("topic %s has no partition %d", topic, number)
}

// moveLeader makes another replica the preferred leader and elects it.
func moveLeader(at, topic string, which func(partitions int) int32, to int32) error {
	p, err := partitionAt(at, topic, which)
	if err != nil {
		return err
	}
	if to < 0 {
		i := slices.IndexFunc(p.IsrNodes, func(id int32) bool { return id != p.LeaderId })
		if i < 0 {
			return fmt.Errorf("no other broker can lead %s-%d: the ISR is %v", topic, p.PartitionIndex, p.IsrNodes)
		}
		to = p.IsrNodes[i]
	}
	switch {
	case to == p.LeaderId:
		return fmt.Errorf("broker %d already leads %s-%d", to, topic, p.PartitionIndex)
	case !slices.Contains(p.IsrNodes, to):
		return fmt.Errorf("broker %d cannot lead %s-%d: the ISR is %v", to, topic, p.PartitionIndex, p.IsrNodes)
	}
	order := append([]int32{to}, slices.DeleteFunc(slices.Clone(p.ReplicaNodes), func(id int32) bool { return id == to })...)
	prefer := protocol.NewAlterPartitionReassignmentsRequest()
	prefer.Topics = []protocol.ReassignableTopic{{
		Name: topic, Partitions: []protocol.ReassignablePartition{{PartitionIndex: p.PartitionIndex, Replicas: order}},
	}}
	preferred, err := roundTrip[*protocol.AlterPartitionReassignmentsResponse](at, prefer)
	if err != nil {
		return err
	}
	if code := preferred.ErrorCode; code != protocol.ErrNone {
		return code
	}
	if row := preferred.Responses[0].Partitions[0]; row.ErrorCode != protocol.ErrNone {
		return fmt.Errorf("%w: %s", row.ErrorCode, row.ErrorMessage.Value)
	}
	elect := protocol.NewElectLeadersRequest()
	elect.TopicPartitions = []protocol.ElectLeadersTopicPartitions{{Topic: topic, Partitions: []int32{p.PartitionIndex}}}
	for deadline := time.Now().Add(waitTimeout); ; time.Sleep(pollInterval) {
		if _, err := roundTrip[*protocol.ElectLeadersResponse](at, elect); err != nil {
			return err
		}
		switch now, err := partitionAt(at, topic, which); {
		case err != nil:
			return err
		case now.LeaderId == to:
			return nil
		case time.Now().After(deadline):
			return fmt.Errorf("broker %d is not the leader of %s-%d after %v", to, topic, p.PartitionIndex, waitTimeout)
		}
	}
}

// rebalance removes one member from the group, as a session timeout would. That member rejoins
// after its next request, and so do the others.
func rebalance(at, group string) error {
	find := protocol.NewFindCoordinatorRequest()
	find.CoordinatorKeys = []string{group}
	found, err := roundTrip[*protocol.FindCoordinatorResponse](at, find)
	if err != nil {
		return err
	}
	coordinator := found.Coordinators[0]
	if coordinator.ErrorCode != protocol.ErrNone {
		return coordinator.ErrorCode
	}
	at = net.JoinHostPort(coordinator.Host, strconv.Itoa(int(coordinator.Port)))
	describe := protocol.NewDescribeGroupsRequest()
	describe.Groups = []string{group}
	classic, err := roundTrip[*protocol.DescribeGroupsResponse](at, describe)
	if err != nil {
		return err
	}
	if members := classic.Groups[0].Members; len(members) > 0 {
		leave := protocol.NewLeaveGroupRequest()
		leave.GroupId, leave.Members = group, []protocol.MemberIdentity{{MemberId: members[0].MemberId}}
		left, err := roundTrip[*protocol.LeaveGroupResponse](at, leave)
		if err != nil {
			return err
		}
		return firstError(left.ErrorCode, left.Members[0].ErrorCode)
	}
	describeNew := protocol.NewConsumerGroupDescribeRequest()
	describeNew.GroupIds = []string{group}
	consumers, err := roundTrip[*protocol.ConsumerGroupDescribeResponse](at, describeNew)
	if err != nil {
		return err
	}
	if len(consumers.Groups[0].Members) == 0 {
		return fmt.Errorf("group %s has no members", group)
	}
	leave := protocol.NewConsumerGroupHeartbeatRequest()
	leave.GroupId, leave.MemberId, leave.MemberEpoch = group, consumers.Groups[0].Members[0].MemberId, -1
	left, err := roundTrip[*protocol.ConsumerGroupHeartbeatResponse](at, leave)
	if err != nil {
		return err
	}
	return firstError(left.ErrorCode)
}

// firstError returns the first code other than NONE.
func firstError(codes ...protocol.Error) error {
	for _, code := range codes {
		if code != protocol.ErrNone {
			return code
		}
	}
	return nil
}
