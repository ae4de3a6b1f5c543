package api_test

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"barnabas/core/api"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/wire"
)

// requestWithTwoResources returns a request that names two resources of each type if it can. The
// topics are "led" and "other", with the given IDs.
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

// requestWithOneResource returns a request that names one resource of each type that it supports.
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
	case *protocol.TxnOffsetCommitRequest:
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
		return protocoltest.DescribeConfigs(metadata.ResourceTopic, "led")
	case *protocol.DescribeLogDirsRequest:
		m.Topics = []protocol.DescribableLogDirTopic{{Topic: "led", Partitions: partitions}}
	case *protocol.ElectLeadersRequest:
		return protocoltest.ElectLeader(protocoltest.Preferred, "led", 0, time.Minute)
	case *protocol.AlterPartitionReassignmentsRequest:
		return protocoltest.Reassign("led", 0, []int32{1}, time.Minute)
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

// renameResources gives each resource in a request a different name.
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

// prepare sends the requests that must precede a request with this key.
func (r *harness) prepare(key int16, led, other protocol.UUID) {
	switch key {
	case protocol.KeyOffsetDelete: // needs an existing group
		r.request(requestWithTwoResources(protocol.KeyOffsetCommit, 9, led, other), 9)
	case protocol.KeyDescribeShareGroupOffsets, protocol.KeyAlterShareGroupOffsets, protocol.KeyDeleteShareGroupOffsets: // need empty groups
		join := requestWithTwoResources(protocol.KeyShareGroupHeartbeat, 1, led, other).(*protocol.ShareGroupHeartbeatRequest)
		for _, group := range []string{"made-share", "made-share-more"} {
			for _, epoch := range []int32{0, -1} {
				join.GroupId, join.MemberEpoch = group, epoch
				r.request(join, 1)
			}
		}
	case protocol.KeyShareAcknowledge: // needs a share session
		r.request(requestWithTwoResources(protocol.KeyShareFetch, 2, led, other), 2)
	}
}

// newResourceHarness returns a broker with two topics, a group, a transactional ID and the given
// fault injector.
func newResourceHarness(t *testing.T, faults api.Faults) (r *harness, led, other protocol.UUID) {
	r = &harness{faults: faults, wrap: plainDisk}
	r.open(t, nil)
	create := protocoltest.CreateTopics(time.Minute, protocoltest.Topic("led", 1, 1), protocoltest.Topic("other", 1, 1))
	created := r.request(create, 7).(*protocol.CreateTopicsResponse).Topics
	find := minimalRequest(protocol.KeyFindCoordinator, 4).(*protocol.FindCoordinatorRequest)
	r.request(find, 4)
	find.KeyType = 1
	r.request(find, 4)
	r.request(requestWithOneResource(protocol.KeyInitProducerId, 5, protocol.UUID{}), 5)
	return r, created[0].TopicId, created[1].TopicId
}

// codesIn returns the per-resource error codes of a response, including NONE. It includes the
// top-level code if that is an error or if there are no per-resource codes.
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

// checkRejected checks that one resource of a request got the error want, and that the others were
// handled as the API's spec says.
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
		t.Errorf("%s version %d, rejecting %v: got %v, want %v", described.Name, version, rejected, codes, want)
	}
}

// resourceFault injects a fault for the resource at an index in each request, or for the whole
// request if the index is negative.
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

// Every resource of a request, and the request as a whole, can be rejected in every version. The
// error lands in the field where clients expect it, and the other resources are handled as the
// API's spec says. A new API must declare its resources and how to reject it.
func TestEachResourceIsRejectedInItsOwnField(t *testing.T) {
	faults := &resourceFault{}
	r, led, other := newResourceHarness(t, faults)
	const injected = protocol.ErrPolicyViolation // never returned otherwise
	for _, row := range api.Table() {
		described, _ := protocol.APIByKey(row.Key)
		for version := described.Min; version <= described.Max; version++ {
			if row.Key == protocol.KeyDescribeLogDirs && version < 3 {
				continue // no field for an error
			}
			faults.fault, faults.index = &api.Fault{Error: injected}, -1
			before := faults.calls
			response := r.request(requestWithTwoResources(row.Key, version, led, other), version)
			if isInterBrokerAPI(row.Key, version) {
				if faults.calls != before {
					t.Errorf("%s version %d is inter-broker, but was subject to fault injection", described.Name, version)
				}
				continue
			}
			if codes := codesIn(response); faults.calls != before+1 || !hasOnlyCode(injected, codes) {
				t.Errorf("%s version %d, rejecting the request: got %v after %d fault lookups", described.Name, version, codes, faults.calls-before)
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

// hasOnlyCode reports whether codes is not empty and contains only want.
func hasOnlyCode(want protocol.Error, codes []protocol.Error) bool {
	for _, code := range codes {
		if code != want {
			return false
		}
	}
	return len(codes) > 0
}

// isInterBrokerAPI reports whether only brokers send this version of the API.
func isInterBrokerAPI(key, version int16) bool {
	return key == protocol.KeyWriteTxnMarkers || key == protocol.KeyAddPartitionsToTxn && version >= 4 ||
		key >= protocol.KeyInitializeShareGroupState && key <= protocol.KeyReadShareGroupStateSummary
}
