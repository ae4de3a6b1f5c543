package admin

import (
	"fmt"
	"math"
	"net"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/scenario"
)

// This file compares the responses that describe topics and brokers with the model. The model does
// not predict leaders and in-sync replicas, so it takes them from the committed metadata.

// The authorized operations when no authorizer is configured, with one bit per Kafka operation
// code.
const (
	topicOperations   int32 = 1<<3 | 1<<4 | 1<<5 | 1<<6 | 1<<7 | 1<<8 | 1<<10 | 1<<11
	clusterOperations int32 = 1<<5 | 1<<7 | 1<<8 | 1<<9 | 1<<10 | 1<<11 | 1<<12
)

// operations returns all if the client requested the authorized operations, and otherwise Kafka's
// value for "not requested".
func operations(isRequested bool, all int32) int32 {
	if isRequested {
		return all
	}
	return math.MinInt32
}

// checkMetadata requests all topics, none, or some by name and ID. The request may auto-create
// topics.
func (w *topicsWalk) checkMetadata(broker int32) {
	r, request := w.r, protocol.NewMetadataRequest()
	version := scenario.Pick(r, r.Version(request, 0, scenario.Latest), r.Version(request, 10, scenario.Latest))
	request.AllowAutoTopicCreation = version < 4 || r.OneIn(3)
	request.IncludeTopicAuthorizedOperations = version >= 8 && r.OneIn(2)
	request.IncludeClusterAuthorizedOperations = version >= 8 && version <= 10 && r.OneIn(2)
	request.Topics = []protocol.MetadataRequestTopic{}
	for range scenario.Pick(r, 0, 0, 1, 2, 4) {
		request.Topics = append(request.Topics, w.chooseMetadataTopic(version))
	}
	requested := distinct(request.Topics)
	if len(requested) == 0 && (version == 0 || !r.OneIn(6)) {
		request.Topics = sinceVersion(version, 1, nil, request.Topics)
		for _, name := range sortedKeys(w.topics) {
			requested = append(requested, protocol.MetadataRequestTopic{Name: protocol.String(name)})
		}
	}
	r.Step("send broker %d the request %+v in version %d", broker, *request, version)
	response := scenario.Call[*protocol.MetadataResponse](r.To(broker), request, version)
	rejected := w.adoptAutoCreated(request)
	w.checkBrokers(response, version)
	scenario.Same(r, "cluster authorized operations", response.ClusterAuthorizedOperations, operations(request.IncludeClusterAuthorizedOperations, clusterOperations))
	scenario.Same(r, "number of topics", len(response.Topics), len(requested))
	for i, one := range requested {
		want := w.metadataOf(one, version)
		if slices.Contains(rejected, one.Name.Value) && one.TopicId.IsZero() {
			want.ErrorCode = protocol.ErrInvalidTopicException
		}
		want.TopicAuthorizedOperations = operations(request.IncludeTopicAuthorizedOperations && want.ErrorCode == protocol.ErrNone, topicOperations)
		scenario.Same(r, "topic in Metadata", response.Topics[i], want)
	}
}

func (w *topicsWalk) chooseMetadataTopic(version int16) protocol.MetadataRequestTopic {
	r := w.r
	switch {
	case version >= 12 && r.OneIn(2):
		// the Java client sends an empty name, and other clients send null
		return protocol.MetadataRequestTopic{TopicId: w.chooseID(), Name: protocol.NullString{Valid: version == 12}}
	case r.OneIn(10):
		return protocol.MetadataRequestTopic{Name: protocol.String(offsetsTopic)}
	}
	return protocol.MetadataRequestTopic{Name: protocol.String(w.chooseName(r.OneIn(2)))}
}

// adoptAutoCreated adds the topics that a Metadata request auto-creates to the model, and returns
// the names that are rejected.
func (w *topicsWalk) adoptAutoCreated(request *protocol.MetadataRequest) (rejected []string) {
	if !request.AllowAutoTopicCreation || w.r.Setting("auto.create.topics.enable") == "false" {
		return nil
	}
	var created []string
	for _, one := range request.Topics {
		switch name := one.Name.Value; {
		case !one.TopicId.IsZero() || w.topics[name] != nil || name == offsetsTopic || slices.Contains(created, name):
		case len(w.nameErrors(name)) > 0:
			rejected = append(rejected, name)
		default:
			created = append(created, name)
		}
	}
	w.r.Settle()
	for _, name := range created {
		w.adopt(name)
		w.adoptPartitions(name, w.defaultGrowth())
	}
	return rejected
}

// missingTopicError returns the error code for a topic that does not exist.
func missingTopicError(name string) protocol.Error {
	if slices.Contains(invalidNames(), name) {
		return protocol.ErrInvalidTopicException
	}
	return protocol.ErrUnknownTopicOrPartition
}

func (w *topicsWalk) metadataOf(requested protocol.MetadataRequestTopic, version int16) protocol.MetadataResponseTopic {
	name, code := requested.Name.Value, missingTopicError(requested.Name.Value)
	if !requested.TopicId.IsZero() {
		name, code = w.nameWithID(requested.TopicId), protocol.ErrUnknownTopicId
	}
	t := w.topics[name]
	if t == nil {
		return protocol.MetadataResponseTopic{ErrorCode: code, Name: requested.Name, TopicId: requested.TopicId}
	}
	row := protocol.MetadataResponseTopic{
		Name: protocol.String(name), TopicId: sinceVersion(version, 10, t.id, protocol.UUID{}), IsInternal: version >= 1 && name == offsetsTopic,
	}
	for i := range t.partitions {
		p := w.describePartition(name, int32(i))
		row.Partitions = append(row.Partitions, protocol.MetadataResponsePartition{
			ErrorCode: p.ErrorCode, PartitionIndex: p.PartitionIndex, LeaderId: p.LeaderId, LeaderEpoch: sinceVersion(version, 7, p.LeaderEpoch, -1),
			ReplicaNodes: p.ReplicaNodes, IsrNodes: p.IsrNodes, OfflineReplicas: sinceVersion(version, 5, p.OfflineReplicas, nil),
		})
	}
	return row
}

func (w *topicsWalk) describePartition(name string, index int32) protocol.DescribeTopicPartitionsResponsePartition {
	p, replicas := w.r.Partition(name, index), w.topics[name].partitions[index].replicas
	if p == nil {
		w.r.Wrong("%s-%d is not in the metadata", name, index)
	}
	row := protocol.DescribeTopicPartitionsResponsePartition{
		PartitionIndex: index, LeaderId: p.Leader, LeaderEpoch: p.LeaderEpoch, ReplicaNodes: replicas, IsrNodes: p.ISR,
		EligibleLeaderReplicas: p.ELR, LastKnownElr: p.LastKnownELR, OfflineReplicas: slices.DeleteFunc(slices.Clone(replicas), w.r.IsServing),
	}
	if p.Leader < 0 {
		row.ErrorCode = protocol.ErrLeaderNotAvailable
	}
	return row
}

func (w *topicsWalk) describeBroker(id int32) protocol.DescribeClusterBroker {
	host, port, _ := net.SplitHostPort(w.r.Address(id))
	rack := protocol.NullString{Value: w.racks[id], Valid: w.racks[id] != ""}
	return protocol.DescribeClusterBroker{BrokerId: id, Host: host, Port: int32(toNumber(port)), Rack: rack, IsFenced: id == w.downBroker}
}

func (w *topicsWalk) checkBrokers(response *protocol.MetadataResponse, version int16) {
	var want []protocol.MetadataResponseBroker
	for _, id := range w.r.Serving() {
		b := w.describeBroker(id)
		want = append(want, protocol.MetadataResponseBroker{NodeId: id, Host: b.Host, Port: b.Port, Rack: sinceVersion(version, 1, b.Rack, protocol.NullString{})})
	}
	scenario.Same(w.r, "brokers in Metadata", response.Brokers, want)
	if version >= 2 {
		w.checkIdentity(response.ClusterId.Value, response.ControllerId)
	}
}

// checkIdentity checks that the cluster ID is stable and that the broker reported as the controller
// is reachable by clients.
func (w *topicsWalk) checkIdentity(cluster string, controller int32) {
	if w.clusterID == "" {
		w.clusterID = cluster
	}
	if cluster == "" || cluster != w.clusterID || !slices.Contains(w.r.Serving(), controller) {
		w.r.Wrong("cluster %q is reported as %q, with controller %d", w.clusterID, cluster, controller)
	}
}

func (w *topicsWalk) checkCluster(broker int32) {
	const ofBrokers, ofControllers = 1, 2
	r, request := w.r, protocol.NewDescribeClusterRequest()
	version := r.Version(request, 0, scenario.Latest)
	request.IncludeClusterAuthorizedOperations, request.IncludeFencedBrokers = r.OneIn(2), version >= 2 && !r.OneIn(3)
	if version >= 1 && r.OneIn(5) {
		request.EndpointType = scenario.Pick[int8](r, 0, ofControllers, 3)
	}
	r.Step("send broker %d the request %+v in version %d", broker, *request, version)
	response := scenario.Call[*protocol.DescribeClusterResponse](r.To(broker), request, version)
	var errs expectedErrors
	errs.addIf(request.EndpointType == ofControllers, protocol.ErrMismatchedEndpointType)
	errs.addIf(request.EndpointType != ofControllers && request.EndpointType != ofBrokers, protocol.ErrUnsupportedEndpointType)
	if !errs.check(r, "DescribeCluster", response.ErrorCode) {
		return
	}
	var want []protocol.DescribeClusterBroker
	for _, id := range r.Brokers() {
		if id != w.downBroker || request.IncludeFencedBrokers {
			want = append(want, w.describeBroker(id))
		}
	}
	scenario.Same(r, "brokers in DescribeCluster", response.Brokers, want)
	scenario.Same(r, "endpoint type", response.EndpointType, ofBrokers)
	scenario.Same(r, "cluster authorized operations", response.ClusterAuthorizedOperations, operations(request.IncludeClusterAuthorizedOperations, clusterOperations))
	w.checkIdentity(response.ClusterId, response.ControllerId)
}

// checkPages follows the DescribeTopicPartitions cursors from the beginning or from a random
// position.
func (w *topicsWalk) checkPages(broker int32) {
	r, request, names := w.r, protocol.NewDescribeTopicPartitionsRequest(), sortedKeys(w.topics)
	if r.OneIn(2) {
		names = nil
		for range r.Between(1, 5) {
			names = append(names, w.chooseName(true))
			request.Topics = append(request.Topics, protocol.DescribeTopicPartitionsTopicRequest{Name: names[len(names)-1]})
		}
		names = slices.Compact(slices.Sorted(slices.Values(names)))
	}
	if r.OneIn(3) {
		request.Cursor = &protocol.DescribeTopicPartitionsRequestCursor{TopicName: w.chooseName(true), PartitionIndex: int32(r.Below(4))}
	}
	for {
		request.ResponsePartitionLimit = scenario.Pick[int32](r, 0, 1, 2, 3, 5, 8, 3000)
		r.Step("ask broker %d for %d partitions of %v from cursor %v", broker, request.ResponsePartitionLimit, request.Topics, request.Cursor)
		response := scenario.Call[*protocol.DescribeTopicPartitionsResponse](r.To(broker), request, scenario.Latest)
		topics, next := w.page(names, request.Cursor, max(request.ResponsePartitionLimit, 1))
		scenario.Same(r, "topics of the page", response.Topics, topics)
		if scenario.Same(r, "next cursor", (*cursor)(response.NextCursor), next); next == nil {
			return
		}
		request.Cursor = next
	}
}

type cursor = protocol.DescribeTopicPartitionsRequestCursor

// page returns the expected entries of one response and the next cursor.
func (w *topicsWalk) page(names []string, from *cursor, room int32) (all []protocol.DescribeTopicPartitionsResponseTopic, next *cursor) {
	for _, name := range names {
		at, t := cursor{TopicName: name}, w.topics[name]
		switch {
		case from != nil && name < from.TopicName:
			continue
		case from != nil && name == from.TopicName:
			at = *from
		case room == 0:
			return all, &at
		}
		row := protocol.DescribeTopicPartitionsResponseTopic{Name: protocol.String(name), TopicAuthorizedOperations: operations(t != nil, topicOperations)}
		if t == nil {
			row.ErrorCode = missingTopicError(name)
			all = append(all, row)
			continue
		}
		row.TopicId, row.IsInternal = t.id, name == offsetsTopic
		for ; int(at.PartitionIndex) < len(t.partitions); at.PartitionIndex++ {
			if room == 0 {
				return append(all, row), &at
			}
			row.Partitions, room = append(row.Partitions, w.describePartition(name, at.PartitionIndex)), room-1
		}
		all = append(all, row)
	}
	return all, nil
}

// checkLogDirs compares a broker's replicas and their sizes with the model.
func (w *topicsWalk) checkLogDirs(broker int32) {
	r, request := w.r, &protocol.DescribeLogDirsRequest{}
	if r.OneIn(3) {
		request.Topics = []protocol.DescribableLogDirTopic{}
		for range r.Below(4) {
			request.Topics = append(request.Topics, protocol.DescribableLogDirTopic{Topic: w.chooseName(true), Partitions: chooseFew(r, []int32{0, 1, 2, 3}, 4)})
		}
	}
	want := make(map[string]int64)
	for _, name := range sortedKeys(w.topics) {
		for i, p := range w.topics[name].partitions {
			isRequested := func(t protocol.DescribableLogDirTopic) bool {
				return t.Topic == name && slices.Contains(t.Partitions, int32(i))
			}
			if slices.Contains(p.replicas, broker) && (request.Topics == nil || slices.ContainsFunc(request.Topics, isRequested)) {
				want[fmt.Sprintf("%s-%d", name, i)] = p.bytes
			}
		}
	}
	r.Step("ask broker %d for the logs of %v", broker, request.Topics)
	scenario.Same(r, "log sizes", logSizes(r, broker, request), want)
}

// logSizes returns the size of each log in DescribeLogDirs, by directory name. It requires that no
// replica lags.
func logSizes(r *scenario.Run, broker int32, request *protocol.DescribeLogDirsRequest) map[string]int64 {
	response := scenario.Call[*protocol.DescribeLogDirsResponse](r.To(broker), request, r.Version(request, 0, scenario.Latest))
	r.Expect(response)
	if len(response.Results) != 1 || response.Results[0].LogDir != "data" {
		r.Wrong("log directories: got %s, want only data", violation.Outline(response.Results))
	}
	sizes := make(map[string]int64)
	for _, t := range response.Results[0].Topics {
		for _, p := range t.Partitions {
			name := fmt.Sprintf("%s-%d", t.Name, p.PartitionIndex)
			if _, twice := sizes[name]; twice || p.OffsetLag != 0 || p.IsFutureKey {
				r.Wrong("DescribeLogDirs of %s: %s", name, violation.Mismatches("repeated", twice, false, "lag", p.OffsetLag, 0, "future", p.IsFutureKey, false))
			}
			sizes[name] = p.PartitionSize
		}
	}
	return sizes
}

func (w *topicsWalk) checkConfigs(broker int32) {
	requested := []resource{{resourceTopic, w.chooseName(true)}, {resourceTopic, scenario.Pick(w.r, w.chooseName(true), offsetsTopic)}}
	w.compare(broker, requested, func(of resource) (errs expectedErrors) {
		errs.addIf(w.topics[of.name] == nil, missingTopicError(of.name))
		return errs
	})
}
