package workload

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The anomalies of the groups' trials. Each also has a form with inTransaction, for TxnOffsetCommit.
const (
	oldGeneration    = "old-generation"
	removedMember    = "removed-member"
	replacedInstance = "replaced-instance"

	inTransaction = "-in-transaction"
)

// staleMetadata marks the offsets that a group must never store.
const staleMetadata = "stale"

// memberRejections show that a member is fenced.
var memberRejections = []error{
	kerr.IllegalGeneration, kerr.UnknownMemberID, kerr.FencedInstanceID, kerr.StaleMemberEpoch, kerr.FencedMemberEpoch,
}

// rawMember is the state of a member of the round's group.
type rawMember struct {
	membership
	instanceID *string
	owned      []kmsg.ConsumerGroupHeartbeatRequestTopic // with KIP-848
}

func (m rawMember) String() string {
	return fmt.Sprintf("member %q in generation %d", m.memberID, m.generation)
}

// groupProtocol changes the round's group. A change is durable when its method returns.
type groupProtocol interface {
	// join returns a new member, which owns the round's partition.
	join(d *round, instanceID *string) rawMember
	// advance takes the member to a generation in which its earlier one may not commit the partition.
	advance(d *round, m rawMember) rawMember
	// replace removes the member, and returns a new one with the same instance ID.
	replace(d *round, m rawMember) rawMember
	heartbeat(d *round, m rawMember) kmsg.Request
}

func (r *Recorder) groupTrials() (trials []trial) {
	anomalies := func(plain ...string) []string {
		all := slices.Clone(plain)
		for _, anomaly := range plain {
			if r.runs(ExactlyOnce) {
				all = append(all, anomaly+inTransaction)
			}
		}
		return all
	}
	for workload, protocol := range map[string]groupProtocol{ClassicGroups: classicProtocol{}, ConsumerGroups: consumerProtocol{}} {
		obstacle := r.requireWorkload(workload)
		trials = append(trials, trial{
			scope: workload, name: "dynamic", anomalies: anomalies(oldGeneration, removedMember), usesGroup: true,
			run: func(d *round) { d.fenceMember(protocol) }, obstacle: obstacle,
		}, trial{
			scope: workload, name: "static", anomalies: anomalies(replacedInstance), usesGroup: true,
			run: func(d *round) { d.fenceInstance(protocol) }, obstacle: cmp.Or(obstacle, r.requireVersion(kmsg.OffsetCommit, 7)),
		})
	}
	return trials
}

func (d *round) fenceMember(protocol groupProtocol) {
	first := protocol.join(d, nil)
	d.must(d.try(d.offsetCommitRequest(first, "")))
	second := protocol.advance(d, first)
	d.require(second.memberID == first.memberID && second.generation > first.generation, "the generation has not advanced")
	d.commitWhenFenced(oldGeneration, first, second)
	d.commitWhenReplaced(removedMember, protocol, second)
}

func (d *round) fenceInstance(protocol groupProtocol) {
	d.commitWhenReplaced(replacedInstance, protocol, protocol.join(d, new(rand.Text())))
}

func (d *round) commitWhenReplaced(anomaly string, protocol groupProtocol, old rawMember) {
	successor := protocol.replace(d, old)
	d.require(successor.memberID != old.memberID, "the successor has the same member ID")
	d.must(d.try(d.offsetCommitRequest(successor, "")))
	d.commitWhenFenced(anomaly, old, successor)
	d.expectRejection(anomaly, d.try(protocol.heartbeat(d, old)), memberRejections, afterSuccessor, "a heartbeat", old, successor)
}

const afterSuccessor = "%s of %v, after %v had superseded it"

// commitWhenFenced commits an offset alone, and then in a transaction whose producer is not fenced
// (KIP-447).
func (d *round) commitWhenFenced(anomaly string, old, successor rawMember) {
	marker := staleMetadata + "-" + rand.Text()
	d.expectRejection(anomaly, d.try(d.offsetCommitRequest(old, marker)), memberRejections,
		afterSuccessor, "an OffsetCommit request", old, successor)
	if metadata, _ := d.readOffset(false); metadata == marker {
		d.report(anomaly, "the group has stored "+afterSuccessor, "the offset", old, successor)
	}
	if d.runs(ExactlyOnce) {
		p := d.initProducer(roundTransactionTimeout)
		d.addOffsets(p)
		d.expectRejection(anomaly+inTransaction, d.try(d.txnOffsetCommitRequest(p, old, staleMetadata)), memberRejections,
			afterSuccessor, "a TxnOffsetCommit request", old, successor)
	}
}

func (d *round) offsetCommitRequest(m rawMember, metadata string) kmsg.Request {
	offset := kmsg.NewOffsetCommitRequestTopicPartition()
	offset.Partition, offset.Metadata = d.partition.index, &metadata
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group, request.MemberID, request.Generation, request.InstanceID = d.id, m.memberID, m.generation, m.instanceID
	request.Topics = []kmsg.OffsetCommitRequestTopic{
		{Topic: d.partition.topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{offset}},
	}
	return request
}

// readOffset returns the metadata of the committed offset. The request has both of its forms.
func (d *round) readOffset(requireStable bool) (metadata string, err error) {
	topic, indexes := d.partition.topic, []int32{d.partition.index}
	group := kmsg.NewOffsetFetchRequestGroup()
	group.Group, group.Topics = d.id, []kmsg.OffsetFetchRequestGroupTopic{{Topic: topic, Partitions: indexes}}
	response, err := d.send(&kmsg.OffsetFetchRequest{
		Group: d.id, Topics: []kmsg.OffsetFetchRequestTopic{{Topic: topic, Partitions: indexes}},
		Groups: []kmsg.OffsetFetchRequestGroup{group}, RequireStable: requireStable,
	})
	if err != nil {
		return "", err
	}
	offsets, _ := fetchedOffsets(response.(*kmsg.OffsetFetchResponse))
	return offsets[0].metadata, nil
}
