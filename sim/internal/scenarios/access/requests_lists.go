package access

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// checkListings sends the requests that list all resources. The responses must omit those that the
// user may not describe.
func (w *requestsRun) checkListings() {
	r, topics := w.r, onEach(opDescribe, resourceTopic, permanentTopics())
	w.commitAll()
	w.initShareOffsets()
	w.addAll()
	anyVersion := func(request protocol.Message, actions []action, gates ...action) {
		w.checkListing(request, r.Version(request, 0, scenario.Latest), actions, gates...)
	}
	w.checkListing(protocol.NewMetadataRequest(), 0, topics)
	anyVersion(protocol.NewDescribeTopicPartitionsRequest(), topics)
	anyVersion(protocol.NewListGroupsRequest(), orOnCluster(opDescribe, onEach(opDescribe, resourceGroup, []string{w.group, shareGroup})))
	anyVersion(protocol.NewListTransactionsRequest(), onEach(opDescribe, resourceTxnID, transactionIDs()))
	anyVersion(describeShareOffsetsRequest(), topics, on(opDescribe, resourceGroup, shareGroup))
	anyVersion(&protocol.DescribeTransactionsRequest{TransactionalIds: []string{w.txnID}}, topics, on(opDescribe, resourceTxnID, w.txnID))
	for _, version := range []int16{int16(r.Between(2, offsetIDsSince-1)), offsetIDsSince} {
		w.checkListing(w.offsetFetchFor(version, nil), version, topics, on(opDescribe, resourceGroup, w.group))
	}
	w.newProducer()
	w.checkReportedOperations()
	w.checkHiddenTopicName()
}

// checkListing checks which of the actions' resources appear in a listing. All of them exist.
func (w *requestsRun) checkListing(request protocol.Message, version int16, actions []action, gates ...action) {
	api, _ := protocol.APIByKey(request.APIKey())
	listed := flattenResponse(scenario.Call[protocol.Message](w.conn(), request, version), topicNames(w.r))
	for _, n := range actions {
		isShown := w.isServed(w.user, n) && (len(gates) == 0 || w.isServed(w.user, gates[0]))
		scenario.Same(w.r, fmt.Sprintf("whether %s in version %d lists %s", api.Name, version, n.name), len(listed.forResource(n.name)) > 0, isShown)
	}
}

// checkReportedOperations checks the authorized operations in DescribeGroups and
// DescribeTopicPartitions responses.
func (w *requestsRun) checkReportedOperations() {
	r, request := w.r, &protocol.DescribeGroupsRequest{Groups: offsetGroups(), IncludeAuthorizedOperations: true}
	for _, row := range scenario.Call[*protocol.DescribeGroupsResponse](w.conn(), request, r.Version(request, 3, scenario.Latest)).Groups {
		if row.ErrorCode == protocol.ErrNone {
			scenario.Same(r, "authorized operations of group "+row.GroupId, row.AuthorizedOperations, w.authorizedOperations(w.user, resourceGroup, row.GroupId))
		}
	}
	for _, row := range scenario.Call[*protocol.DescribeTopicPartitionsResponse](w.conn(), w.describePartitions().request, scenario.Latest).Topics {
		if name := row.Name.Value; row.ErrorCode == protocol.ErrNone {
			scenario.Same(r, "authorized operations of topic "+name, row.TopicAuthorizedOperations, w.authorizedOperations(w.user, resourceTopic, name))
		}
	}
}

// checkHiddenTopicName requests topics by ID. Only a user that may describe a topic learns its
// name.
func (w *requestsRun) checkHiddenTopicName() {
	for _, name := range permanentTopics() {
		request := &protocol.MetadataRequest{Topics: []protocol.MetadataRequestTopic{{TopicId: w.topicID(name)}}}
		reported := scenario.Call[*protocol.MetadataResponse](w.conn(), request, scenario.Latest).Topics[0].Name.Value
		scenario.Same(w.r, "whether Metadata reveals the name for the ID of "+name, reported == name, w.isServed(w.user, on(opDescribe, resourceTopic, name)))
	}
}

// checkAutoCreation requests topics that do not exist. They are created only if the user may both
// describe and create them.
func (w *requestsRun) checkAutoCreation() {
	r, names := w.r, transientTopics()
	request := &protocol.MetadataRequest{AllowAutoTopicCreation: true, Topics: mapSlice(names, func(name string) protocol.MetadataRequestTopic {
		if !w.topicID(name).IsZero() {
			r.DeleteTopic(name)
		}
		return protocol.MetadataRequestTopic{Name: protocol.String(name)}
	})}
	scenario.Call[protocol.Message](w.conn(), request, r.Version(request, 0, scenario.Latest))
	r.Settle()
	for _, n := range orOnCluster(opCreate, onEach(opCreate, resourceTopic, names)) {
		isWanted := w.isServed(w.user, n) && w.isServed(w.user, on(opDescribe, resourceTopic, n.name))
		scenario.Same(r, "whether Metadata auto-created "+n.name, !w.topicID(n.name).IsZero(), isWanted)
	}
}
