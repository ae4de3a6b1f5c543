package workload

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/internal/checks/violation"
)

// createPartitions either requests a single partition, which is not an increase and must be
// rejected, or validates an increase without applying it.
func (a *apiChecker) createPartitions() {
	part := a.plan.Partition
	request, want := protocoltest.CreatePartitions(part.Topic, 1, time.Second), protocol.ErrInvalidPartitions
	if request.ValidateOnly = a.random(2, 3) == 0; request.ValidateOnly {
		request.Topics[0].Count, want = 100, protocol.ErrNone
	}
	a.send(request, 0, func(response protocol.Message, _ int16) {
		if rows := response.(*protocol.CreatePartitionsResponse).Results; len(rows) == 1 {
			// As in Kafka, new partitions need an unfenced broker, and a registered one per replica.
			hooks := a.client.Hooks()
			if rows[0].ErrorCode != protocol.ErrInvalidReplicationFactor ||
				!hooks.AllFenced(a.sentAt) && !hooks.TooFewBrokers(part.Topic, a.sentAt) {
				a.expectChange(rows[0].ErrorCode, want)
			}
		} else if a.standalone {
			a.failf("unexpected number of results: %d", len(rows))
		}
	})
}

// electLeaders requests a preferred election, which is never needed on a single broker.
func (a *apiChecker) electLeaders() {
	request := protocoltest.ElectLeader(protocoltest.Preferred, a.plan.Partition.Topic, a.plan.Partition.Index, time.Second)
	a.send(request, 0, func(response protocol.Message, _ int16) {
		got := response.(*protocol.ElectLeadersResponse)
		if !a.standalone || !a.expectChange(got.ErrorCode, protocol.ErrNone) {
			return
		}
		if len(got.ReplicaElectionResults) != 1 || len(got.ReplicaElectionResults[0].PartitionResult) != 1 {
			a.failf("%v", got.ReplicaElectionResults)
			return
		}
		a.expect(got.ReplicaElectionResults[0].PartitionResult[0].ErrorCode, protocol.ErrElectionNotNeeded, protocol.ErrNone)
	})
}

// alterReassignments starts a random reassignment in a cluster. On a single broker, it reassigns
// the partition to its current replica, or cancels a reassignment that does not exist.
func (a *apiChecker) alterReassignments() {
	if a.client.Options().CanReassign {
		a.reassignRandomly()
		return
	}
	replicas, want := []int32{1}, protocol.ErrNone
	if a.random(2, 3) == 0 {
		replicas, want = nil, protocol.ErrNoReassignmentInProgress
	}
	request := protocoltest.Reassign(a.plan.Partition.Topic, a.plan.Partition.Index, replicas, time.Second)
	a.send(request, 0, func(response protocol.Message, _ int16) {
		got := response.(*protocol.AlterPartitionReassignmentsResponse)
		if a.standalone && a.expect(got.ErrorCode, protocol.ErrNone) {
			a.expect(got.Responses[0].Partitions[0].ErrorCode, want)
		}
	})
}

// reassignRandomly reassigns the partition to random brokers, or cancels its reassignment.
func (a *apiChecker) reassignRandomly() {
	var replicas []int32
	if brokers := uint64(len(a.client.Brokers())); a.random(6, 3) > 0 {
		first, count := a.random(brokers, 4), 1+a.random(min(3, brokers), 5)
		step := uint64(1)
		if brokers%2 == 1 { // so that any two brokers can be adjacent in the list
			step += a.random(2, 6)
		}
		for i := range count {
			replicas = append(replicas, a.client.Options().ControllerOnlyNodes+int32((first+i*step)%brokers)+1)
		}
		if !a.client.MayReassign(a.plan.Partition, replicas) {
			return
		}
	}
	request := protocoltest.Reassign(a.plan.Partition.Topic, a.plan.Partition.Index, replicas, time.Second)
	a.send(request, 0, func(response protocol.Message, _ int16) {
		got := response.(*protocol.AlterPartitionReassignmentsResponse)
		if !a.expectChange(got.ErrorCode, protocol.ErrNone) {
			return
		}
		if replicas == nil {
			a.expectChange(got.Responses[0].Partitions[0].ErrorCode, protocol.ErrNone, protocol.ErrNoReassignmentInProgress, protocol.ErrInvalidReplicaAssignment)
			return
		}
		// not all brokers may have registered yet
		a.expectChange(got.Responses[0].Partitions[0].ErrorCode, protocol.ErrNone, protocol.ErrInvalidReplicaAssignment)
	})
}

// listReassignments lists the reassignments in progress. There must be none on a single broker.
func (a *apiChecker) listReassignments() {
	request := &protocol.ListPartitionReassignmentsRequest{TimeoutMs: 1000}
	a.send(request, 0, func(response protocol.Message, _ int16) {
		got := response.(*protocol.ListPartitionReassignmentsResponse)
		if a.expect(got.ErrorCode, protocol.ErrNone) && len(got.Topics) > 0 && !a.client.Options().CanReassign {
			a.failf("%d topics are being reassigned, want none", len(got.Topics))
		}
	})
}

// describeAndAlterACLs describes all ACLs. Without an authorizer, it also tries to create and
// delete one, and all three requests must fail with SECURITY_DISABLED.
func (a *apiChecker) describeAndAlterACLs() {
	want := protocol.ErrSecurityDisabled
	if a.client.Hooks().BrokerConfig("authorizer.class.name") != "" {
		want = protocol.ErrNone
	}
	request := protocol.NewDescribeAclsRequest()
	request.ResourceTypeFilter, request.PatternTypeFilter, request.Operation, request.PermissionType = 1, 1, 1, 1 // 1 means ANY
	a.send(request, 0, func(response protocol.Message, _ int16) {
		a.expect(response.(*protocol.DescribeAclsResponse).ErrorCode, want)
	})
	if want == protocol.ErrNone {
		return // the ACL workload owns the ACLs
	}
	const topic, literal, read, allow = 2, 3, 3, 3
	create := protocol.NewCreateAclsRequest()
	create.Creations = []protocol.AclCreation{{
		ResourceType: topic, ResourcePatternType: literal, ResourceName: "nowhere", Principal: "User:nobody", Host: "*", Operation: read, PermissionType: allow,
	}}
	a.send(create, 0, func(response protocol.Message, _ int16) {
		a.expect(response.(*protocol.CreateAclsResponse).Results[0].ErrorCode, want)
	})
	remove := protocol.NewDeleteAclsRequest()
	remove.Filters = []protocol.DeleteAclsFilter{{
		ResourceTypeFilter: topic, PatternTypeFilter: literal, PrincipalFilter: protocol.String("User:nobody"), Operation: 1, PermissionType: 1,
	}}
	a.send(remove, 0, func(response protocol.Message, _ int16) {
		a.expect(response.(*protocol.DeleteAclsResponse).FilterResults[0].ErrorCode, want)
	})
}

// describeScramCredentials describes the credentials of all users or of one unknown user. It
// expects to find none, unless the run has SASL users.
func (a *apiChecker) describeScramCredentials() {
	request := protocol.NewDescribeUserScramCredentialsRequest()
	if a.random(2, 3) == 0 {
		request.Users = []protocol.UserName{{Name: "somebody"}}
	}
	a.send(request, 0, func(response protocol.Message, _ int16) {
		got := response.(*protocol.DescribeUserScramCredentialsResponse)
		if !a.expect(got.ErrorCode, protocol.ErrNone) {
			return
		}
		if len(request.Users) == 0 && a.client.Hooks().BrokerConfig("admin.password") != "" {
			return // the SASL workload creates and deletes users
		}
		if len(got.Results) != len(request.Users) {
			a.failf("users: got %d, want %d", len(got.Results), len(request.Users))
			return
		}
		for i, user := range request.Users {
			if row := &got.Results[i]; row.User != user.Name || row.ErrorCode != protocol.ErrResourceNotFound {
				a.failf("unexpected result for a nonexistent user: %s", violation.Outline(row))
			}
		}
	})
}

// updateFeatures requests either the current metadata.version or an unknown one.
func (a *apiChecker) updateFeatures() {
	level, want := int16(33), protocol.ErrNone
	if a.random(2, 3) == 0 {
		level, want = 99, protocol.ErrInvalidUpdateVersion
	}
	request := &protocol.UpdateFeaturesRequest{TimeoutMs: 1000}
	request.FeatureUpdates = []protocol.FeatureUpdateKey{{Feature: "metadata.version", MaxVersionLevel: level, UpgradeType: 1}}
	a.send(request, 0, func(response protocol.Message, _ int16) {
		a.expectChange(response.(*protocol.UpdateFeaturesResponse).ErrorCode, want)
	})
}
