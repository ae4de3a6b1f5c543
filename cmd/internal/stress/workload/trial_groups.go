package workload

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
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

// newStaleMetadata returns the marker of an offset that a group must never store.
func newStaleMetadata() string { return "stale-" + rand.Text() }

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
	// generationRequests returns the requests, besides commits, that need the current generation.
	generationRequests(d *round, m rawMember) []kmsg.Request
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
			scope: workload, name: "dynamic", anomalies: append(anomalies(oldGeneration, removedMember), removedMember+later),
			run: func(d *round) { d.fenceMember(protocol) }, obstacle: obstacle, usesGroup: true,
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
	d.actWhenFenced(oldGeneration, first, second, protocol.generationRequests(d, first)...)
	d.actWhenReplaced(removedMember, protocol, second)
	d.testLater(func() { // the cleanup has emptied the group
		what := fmt.Sprintf("the OffsetCommit request of %v, which an earlier round had removed", second)
		d.forbidCommit(removedMember+later, second, what)
	})
}

func (d *round) fenceInstance(protocol groupProtocol) {
	d.actWhenReplaced(replacedInstance, protocol, protocol.join(d, new(rand.Text())))
}

func (d *round) actWhenReplaced(anomaly string, protocol groupProtocol, old rawMember) {
	successor := protocol.replace(d, old)
	d.require(successor.memberID != old.memberID, "the successor has the same member ID")
	d.must(d.try(d.offsetCommitRequest(successor, "")))
	d.actWhenFenced(anomaly, old, successor, protocol.heartbeat(d, old))
}

// actWhenFenced sends the requests. Then it commits an offset alone, and in a transaction whose
// producer is not fenced (KIP-447). The commits come last, to show if a request has restored the member.
func (d *round) actWhenFenced(anomaly string, old, successor rawMember, requests ...kmsg.Request) {
	describe := func(key int16) string {
		return fmt.Sprintf("the %s request of %v, after %v had superseded it", kmsg.NameForKey(key), old, successor)
	}
	for _, request := range requests {
		d.expectRejection(anomaly, d.try(request), memberRejections, "%s", describe(request.Key()))
	}
	d.forbidCommit(anomaly, old, describe(kmsg.OffsetCommit.Int16()))
	if d.runs(ExactlyOnce) {
		p := d.initProducer(roundTransactionTimeout)
		d.addOffsets(p)
		d.forbidInTransaction(anomaly+inTransaction, memberRejections, describe(kmsg.TxnOffsetCommit.Int16()), p, old, p)
	}
}

func (d *round) forbidCommit(anomaly string, old rawMember, what string) {
	marker := newStaleMetadata()
	d.forbid(anomaly, d.offsetCommitRequest(old, marker), memberRejections, what, func() {
		d.expectOtherOffset(anomaly, marker, what)
	})
}

// expectOtherOffset waits for the markers of any transaction, and reports if the committed offset
// is that of the stale request.
func (d *round) expectOtherOffset(anomaly, staleMetadata, what string) {
	ctx, cancel := context.WithTimeout(d.ctx, stepTimeout)
	defer cancel()
	metadata, err := d.readOffset(true)
	for d.failure == nil && errors.Is(err, kerr.UnstableOffsetCommit) && Sleep(ctx, retryBackoff) {
		metadata, err = d.readOffset(true)
	}
	d.must(err)
	if metadata == staleMetadata {
		d.report(anomaly, "the group has stored the offset from %s", what)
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
