package access

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// judgeLists sends the requests that list all there is. Their answers leave out what the user may not describe.
func (w *table) judgeLists() {
	r, topics := w.r, onEach(opDescribe, ofTopic, lastingTopics())
	w.commitAll()
	w.beginShares()
	w.addAll()
	anyVersion := func(request protocol.Message, rights []right, gates ...right) {
		w.judgeList(request, r.Version(request, 0, scenario.Latest), rights, gates...)
	}
	w.judgeList(protocol.NewMetadataRequest(), 0, topics)
	anyVersion(protocol.NewDescribeTopicPartitionsRequest(), topics)
	anyVersion(protocol.NewListGroupsRequest(), orOnCluster(opDescribe, onEach(opDescribe, ofGroup, []string{w.group, shareGroup})))
	anyVersion(protocol.NewListTransactionsRequest(), onEach(opDescribe, ofTransaction, transactionIDs()))
	anyVersion(sharesRequest(), topics, on(opDescribe, ofGroup, shareGroup))
	anyVersion(&protocol.DescribeTransactionsRequest{TransactionalIds: []string{w.id}}, topics, on(opDescribe, ofTransaction, w.id))
	for _, version := range []int16{int16(r.Between(2, offsetIDsSince-1)), offsetIDsSince} {
		w.judgeList(w.offsetsIn(version, nil), version, topics, on(opDescribe, ofGroup, w.group))
	}
	w.newProducer()
	w.judgeToldOperations()
	w.judgeHiddenName()
}

// judgeList looks for the resources of the rights in a list. All of them exist.
func (w *table) judgeList(request protocol.Message, version int16, rights []right, gates ...right) {
	api, _ := protocol.APIByKey(request.APIKey())
	listed := factsOf(scenario.Ask[protocol.Message](w.conn(), request, version), topicNames(w.r))
	for _, n := range rights {
		isShown := w.serves(w.user, n) && (len(gates) == 0 || w.serves(w.user, gates[0]))
		scenario.Same(w.r, fmt.Sprintf("whether %s in version %d shows %s", api.Name, version, n.name), len(listed.about(n.name)) > 0, isShown)
	}
}

// judgeToldOperations compares the authorized operations in DescribeGroups and DescribeTopicPartitions.
func (w *table) judgeToldOperations() {
	r, request := w.r, &protocol.DescribeGroupsRequest{Groups: offsetGroups(), IncludeAuthorizedOperations: true}
	for _, row := range scenario.Ask[*protocol.DescribeGroupsResponse](w.conn(), request, r.Version(request, 3, scenario.Latest)).Groups {
		if row.ErrorCode == protocol.ErrNone {
			scenario.Same(r, "the authorized operations of group "+row.GroupId, row.AuthorizedOperations, w.operations(w.user, ofGroup, row.GroupId))
		}
	}
	for _, row := range scenario.Ask[*protocol.DescribeTopicPartitionsResponse](w.conn(), w.describePartitions().request, scenario.Latest).Topics {
		if name := row.Name.Value; row.ErrorCode == protocol.ErrNone {
			scenario.Same(r, "the authorized operations of topic "+name, row.TopicAuthorizedOperations, w.operations(w.user, ofTopic, name))
		}
	}
}

// judgeHiddenName asks for topics by their ids. Only who may describe one learns its name.
func (w *table) judgeHiddenName() {
	for _, name := range lastingTopics() {
		request := &protocol.MetadataRequest{Topics: []protocol.MetadataRequestTopic{{TopicId: w.idOf(name)}}}
		told := scenario.Ask[*protocol.MetadataResponse](w.conn(), request, scenario.Latest).Topics[0].Name.Value
		scenario.Same(w.r, "whether Metadata tells the name of the id of "+name, told == name, w.serves(w.user, on(opDescribe, ofTopic, name)))
	}
}

// judgeAutoCreation asks for topics that do not exist. They are made for who may both describe and create them.
func (w *table) judgeAutoCreation() {
	r, names := w.r, passingTopics()
	request := &protocol.MetadataRequest{AllowAutoTopicCreation: true, Topics: each(names, func(name string) protocol.MetadataRequestTopic {
		if !w.idOf(name).IsZero() {
			r.DeleteTopic(name)
		}
		return protocol.MetadataRequestTopic{Name: protocol.String(name)}
	})}
	scenario.Ask[protocol.Message](w.conn(), request, r.Version(request, 0, scenario.Latest))
	r.Settle()
	for _, n := range orOnCluster(opCreate, onEach(opCreate, ofTopic, names)) {
		isWanted := w.serves(w.user, n) && w.serves(w.user, on(opDescribe, ofTopic, n.name))
		scenario.Same(r, "whether Metadata has made "+n.name, !w.idOf(n.name).IsZero(), isWanted)
	}
}
