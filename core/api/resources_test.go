package api_test

import (
	"reflect"
	"strings"
	"testing"

	"barnabas/core/api"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// requestWithTwoResources is a request that names two things of each kind, if it can: led and other
// are topics, of these ids.
func requestWithTwoResources(key, version int16, led, other protocol.UUID) protocol.Message {
	m, more := requestWithOneResource(key, version, led), requestWithOneResource(key, version, other)
	renameResources(reflect.ValueOf(more))
	to, from := reflect.ValueOf(m).Elem(), reflect.ValueOf(more).Elem()
	for i := range to.NumField() {
		if to.Field(i).Kind() == reflect.Slice {
			to.Field(i).Set(reflect.AppendSlice(to.Field(i), from.Field(i)))
		}
	}
	return m
}

// requestWithOneResource is a request that names a thing of each kind that it knows.
func requestWithOneResource(key, version int16, id protocol.UUID) protocol.Message {
	partitions := []int32{0}
	m := minimalRequest(key, version)
	switch m := m.(type) {
	case *protocol.ProduceRequest:
		if version >= 13 {
			m.TopicData[0].TopicId = id
		}
	case *protocol.FetchRequest:
		if version >= 13 {
			m.Topics[0].TopicId = id
		}
	case *protocol.OffsetCommitRequest:
		m.Topics[0].TopicId = id
	case *protocol.OffsetFetchRequest:
		if version < 8 {
			m.Topics = []protocol.OffsetFetchRequestTopic{{Name: "led", PartitionIndexes: partitions}}
		} else {
			m.Groups[0].Topics = []protocol.OffsetFetchRequestTopics{{Name: "led", PartitionIndexes: partitions}}
			if version >= 10 {
				m.Groups[0].Topics[0] = protocol.OffsetFetchRequestTopics{TopicId: id, PartitionIndexes: partitions}
			}
		}
	case *protocol.OffsetDeleteRequest:
		m.Topics = []protocol.OffsetDeleteRequestTopic{{Name: "led", Partitions: []protocol.OffsetDeleteRequestPartition{{}}}}
	case *protocol.HeartbeatRequest:
		m.GroupId = "group"
	case *protocol.SyncGroupRequest:
		m.GroupId = "group"
	case *protocol.LeaveGroupRequest:
		m.GroupId = "group"
	case *protocol.JoinGroupRequest:
		m.GroupId = "group"
	case *protocol.InitProducerIdRequest:
		m.TransactionalId, m.TransactionTimeoutMs = protocol.String("tx"), 1000
	case *protocol.DescribeConfigsRequest:
		return describeConfigs(metadata.ResourceTopic, "led")
	case *protocol.DescribeLogDirsRequest:
		m.Topics = []protocol.DescribableLogDirTopic{{Topic: "led", Partitions: partitions}}
	case *protocol.ElectLeadersRequest:
		m.TopicPartitions = []protocol.ElectLeadersTopicPartitions{{Topic: "led", Partitions: partitions}}
	case *protocol.AlterPartitionReassignmentsRequest:
		return reassignRequest("led", 0, []int32{1})
	case *protocol.ShareFetchRequest:
		m.Topics = []protocol.ShareFetchFetchTopic{{TopicId: id, Partitions: []protocol.ShareFetchFetchPartition{{}}}}
	case *protocol.InitializeShareGroupStateRequest:
		m.Topics = []protocol.InitializeStateData{{TopicId: id, Partitions: []protocol.InitializeShareGroupStatePartitionData{{}}}}
	case *protocol.ReadShareGroupStateRequest:
		m.Topics = []protocol.ReadStateData{{TopicId: id, Partitions: []protocol.ReadShareGroupStatePartitionData{{}}}}
	case *protocol.WriteShareGroupStateRequest:
		m.Topics = []protocol.WriteStateData{{TopicId: id, Partitions: []protocol.WriteShareGroupStatePartitionData{{}}}}
	case *protocol.DeleteShareGroupStateRequest:
		m.Topics = []protocol.DeleteStateData{{TopicId: id, Partitions: []protocol.DeleteShareGroupStatePartitionData{{}}}}
	case *protocol.ReadShareGroupStateSummaryRequest:
		m.Topics = []protocol.ReadStateSummaryData{{TopicId: id, Partitions: []protocol.ReadShareGroupStateSummaryPartitionData{{}}}}
	case *protocol.ShareAcknowledgeRequest:
		m.ShareSessionEpoch, m.Topics = 1, []protocol.AcknowledgeTopic{{TopicId: id, Partitions: []protocol.AcknowledgePartition{{}}}}
	case *protocol.ListPartitionReassignmentsRequest:
		m.Topics = []protocol.ListPartitionReassignmentsTopics{{Name: "led", PartitionIndexes: partitions}}
	}
	return m
}

// renameResources gives each thing in a request another name.
func renameResources(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			renameResources(v.Elem())
		}
	case reflect.Struct:
		for i := range v.NumField() {
			renameResources(v.Field(i))
		}
	case reflect.Slice:
		for i := range v.Len() {
			renameResources(v.Index(i))
		}
	case reflect.String:
		switch name := v.String(); {
		case name == "led":
			v.SetString("other")
		case name == "group", name == "tx", name == "new", strings.HasPrefix(name, "made-"):
			v.SetString(name + "-more")
		}
	}
}

// prepare sends what has to come before a request.
func (r *harness) prepare(key int16, led, other protocol.UUID) {
	switch key {
	case protocol.KeyOffsetDelete: // of a group that is there
		r.request(requestWithTwoResources(protocol.KeyOffsetCommit, 9, led, other), 9)
	case protocol.KeyDescribeShareGroupOffsets, protocol.KeyAlterShareGroupOffsets, protocol.KeyDeleteShareGroupOffsets: // of groups without members
		join := requestWithTwoResources(protocol.KeyShareGroupHeartbeat, 1, led, other).(*protocol.ShareGroupHeartbeatRequest)
		for _, group := range []string{"made-share", "made-share-more"} {
			for _, epoch := range []int32{0, -1} {
				join.GroupId, join.MemberEpoch = group, epoch
				r.request(join, 1)
			}
		}
	case protocol.KeyShareAcknowledge: // in a session
		r.request(requestWithTwoResources(protocol.KeyShareFetch, 2, led, other), 2)
	}
}

// newResourceHarness is a broker with the two topics, a group and a transactional id, whose
// requests fail as faults says.
func newResourceHarness(t *testing.T, faults api.Faults) (r *harness, led, other protocol.UUID) {
	r = &harness{faults: faults, wrap: plainDisk}
	r.open(t, nil)
	create := protocol.NewCreateTopicsRequest()
	for _, name := range []string{"led", "other"} {
		create.Topics = append(create.Topics, protocol.CreatableTopic{Name: name, NumPartitions: 1, ReplicationFactor: 1})
	}
	created := r.request(create, 7).(*protocol.CreateTopicsResponse).Topics
	find := minimalRequest(protocol.KeyFindCoordinator, 4).(*protocol.FindCoordinatorRequest)
	r.request(find, 4)
	find.KeyType = 1
	r.request(find, 4)
	r.request(requestWithOneResource(protocol.KeyInitProducerId, 5, protocol.UUID{}), 5)
	return r, created[0].TopicId, created[1].TopicId
}

// codesIn returns the error codes of an answer's rows, also those that are NONE, and that of the
// whole if it is none or has no rows.
func codesIn(response protocol.Message) []protocol.Error {
	whole, rows := codesAt(reflect.ValueOf(response).Elem())
	for _, code := range whole {
		if code != protocol.ErrNone || len(rows) == 0 {
			rows = append(rows, code)
		}
	}
	return rows
}

func codesAt(v reflect.Value) (own, below []protocol.Error) {
	for i := range v.NumField() {
		field := v.Field(i)
		if code, ok := field.Interface().(protocol.Error); ok && v.Type().Field(i).Name != "TopicConfigErrorCode" {
			own = append(own, code)
		}
		if field.Kind() != reflect.Slice || field.Type().Elem().Kind() != reflect.Struct {
			continue
		}
		for k := range field.Len() {
			one, more := codesAt(field.Index(k))
			below = append(append(below, one...), more...)
		}
	}
	return own, below
}

// checkRejected wants an error for one of the things that a request names, and for the rest what
// its row says.
func checkRejected(t *testing.T, row *api.Spec, version int16, response protocol.Message, resources []api.NamedResource, rejected api.NamedResource, want protocol.Error) {
	t.Helper()
	described, _ := protocol.APIByKey(row.Key)
	alike := 0
	for _, resource := range resources {
		if resource.Resource == rejected.Resource {
			alike++
		}
	}
	codes := codesIn(response)
	with, without, skipped := 0, 0, 0
	for _, code := range codes {
		switch code {
		case want:
			with++
		case protocol.ErrOperationNotAttempted:
			skipped++
		default:
			without++
		}
	}
	good := with > 0
	switch {
	case row.OnPartialFailure == api.RestSkipped:
		good = good && with == len(codes)
	case row.OnPartialFailure == api.RestNotAttempted && alike > 1:
		good = good && skipped > 0 && without == 0
	case row.OnPartialFailure == api.RestServed && alike > 1:
		good = good && without > 0 && skipped == 0
	}
	if !good {
		t.Errorf("%s version %d, %v is refused: the answer has %v, want %v", described.Name, version, rejected, codes, want)
	}
}

// resourceFault is a fault for one thing that each request names, by its place.
type resourceFault struct {
	index     int
	fault     *api.Fault
	resources []api.NamedResource
	calls     int
}

func (f *resourceFault) Draw(_ *wire.Request, resources func(func(api.NamedResource))) *api.Fault {
	f.calls++
	f.resources = nil
	resources(func(resource api.NamedResource) { f.resources = append(f.resources, resource) })
	if f.fault == nil || f.index < 0 {
		return f.fault
	}
	fault := *f.fault
	if f.index < len(f.resources) {
		fault.Of = func(resource api.NamedResource) bool { return resource == f.resources[f.index] }
	}
	return &fault
}

func (f *resourceFault) Any() bool { return f.fault != nil }

// Whatever a request names can be refused, in every version, and so can the whole request: the
// error lands in the row where clients look for it, and the rest gets what the request's row says.
// A new request has to say what it names, and how it is refused.
func TestEachThingIsRefusedWhereItBelongs(t *testing.T) {
	faults := &resourceFault{}
	r, led, other := newResourceHarness(t, faults)
	const injected = protocol.ErrPolicyViolation // nobody gives it otherwise
	for _, row := range api.Table() {
		described, _ := protocol.APIByKey(row.Key)
		for version := described.Min; version <= described.Max; version++ {
			if row.Key == protocol.KeyDescribeLogDirs && version < 3 {
				continue // it has no place for an error
			}
			faults.fault, faults.index = &api.Fault{Error: injected}, -1
			before := faults.calls
			response := r.request(requestWithTwoResources(row.Key, version, led, other), version)
			if isInterBrokerAPI(row.Key, version) {
				if faults.calls != before {
					t.Errorf("%s version %d: brokers ask that, and no client", described.Name, version)
				}
				continue
			}
			if codes := codesIn(response); faults.calls != before+1 || !hasOnlyCode(injected, codes) {
				t.Errorf("%s version %d is refused: %v, drawn %d times", described.Name, version, codes, faults.calls-before)
			}
			resources := faults.resources
			for faults.index = range resources {
				faults.fault = nil
				r.prepare(row.Key, led, other)
				faults.fault = &api.Fault{Error: injected}
				response := r.request(requestWithTwoResources(row.Key, version, led, other), version)
				checkRejected(t, &row, version, response, resources, resources[faults.index], injected)
			}
		}
	}
}

// hasOnlyCode says whether there is the code, and no other.
func hasOnlyCode(want protocol.Error, codes []protocol.Error) bool {
	for _, code := range codes {
		if code != want {
			return false
		}
	}
	return len(codes) > 0
}

// isInterBrokerAPI says whether other brokers ask for it.
func isInterBrokerAPI(key, version int16) bool {
	return key == protocol.KeyWriteTxnMarkers || key == protocol.KeyAddPartitionsToTxn && version >= 4 ||
		key >= protocol.KeyInitializeShareGroupState && key <= protocol.KeyReadShareGroupStateSummary
}
