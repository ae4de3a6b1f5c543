package api_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/wire"
)

// requiredActions lists the permissions that Apache Kafka requires for each API. Resources of other
// types that a request names need no permission.
var requiredActions = map[int16][]api.Action{
	protocol.KeyProduce:                               {{api.OperationWrite, api.ResourceTopic, ""}},
	protocol.KeyFetch:                                 {{api.OperationRead, api.ResourceTopic, ""}},
	protocol.KeyListOffsets:                           {{api.OperationDescribe, api.ResourceTopic, ""}},
	protocol.KeyMetadata:                              {{api.OperationDescribe, api.ResourceTopic, ""}},
	protocol.KeyOffsetCommit:                          {{api.OperationRead, api.ResourceGroup, ""}, {api.OperationRead, api.ResourceTopic, ""}},
	protocol.KeyOffsetFetch:                           {{api.OperationDescribe, api.ResourceGroup, ""}, {api.OperationDescribe, api.ResourceTopic, ""}},
	protocol.KeyFindCoordinator:                       {{api.OperationDescribe, api.ResourceGroup, ""}},
	protocol.KeyJoinGroup:                             {{api.OperationRead, api.ResourceGroup, ""}},
	protocol.KeyHeartbeat:                             {{api.OperationRead, api.ResourceGroup, ""}},
	protocol.KeyLeaveGroup:                            {{api.OperationRead, api.ResourceGroup, ""}},
	protocol.KeySyncGroup:                             {{api.OperationRead, api.ResourceGroup, ""}},
	protocol.KeyDescribeGroups:                        {{api.OperationDescribe, api.ResourceGroup, ""}},
	protocol.KeyListGroups:                            {},
	protocol.KeyApiVersions:                           {},
	protocol.KeySaslHandshake:                         {},
	protocol.KeySaslAuthenticate:                      {},
	protocol.KeyAlterUserScramCredentials:             {{api.OperationAlter, api.ResourceCluster, ""}},
	protocol.KeyCreateTopics:                          {{api.OperationCreate, api.ResourceTopic, ""}},
	protocol.KeyDeleteTopics:                          {{api.OperationDelete, api.ResourceTopic, ""}},
	protocol.KeyDeleteRecords:                         {{api.OperationDelete, api.ResourceTopic, ""}},
	protocol.KeyInitProducerId:                        {{api.OperationWrite, api.ResourceTransactionalID, ""}},
	protocol.KeyOffsetForLeaderEpoch:                  {{api.OperationDescribe, api.ResourceTopic, ""}},
	protocol.KeyAddPartitionsToTxn:                    {{api.OperationWrite, api.ResourceTransactionalID, ""}, {api.OperationWrite, api.ResourceTopic, ""}},
	protocol.KeyAddOffsetsToTxn:                       {{api.OperationWrite, api.ResourceTransactionalID, ""}, {api.OperationRead, api.ResourceGroup, ""}},
	protocol.KeyEndTxn:                                {{api.OperationWrite, api.ResourceTransactionalID, ""}},
	protocol.KeyWriteTxnMarkers:                       {{api.OperationClusterAction, api.ResourceCluster, ""}},
	protocol.KeyTxnOffsetCommit:                       {{api.OperationWrite, api.ResourceTransactionalID, ""}, {api.OperationRead, api.ResourceGroup, ""}, {api.OperationRead, api.ResourceTopic, ""}},
	protocol.KeyDescribeAcls:                          {{api.OperationDescribe, api.ResourceCluster, ""}},
	protocol.KeyCreateAcls:                            {{api.OperationAlter, api.ResourceCluster, ""}},
	protocol.KeyDeleteAcls:                            {{api.OperationAlter, api.ResourceCluster, ""}},
	protocol.KeyDescribeConfigs:                       {{api.OperationDescribeConfigs, api.ResourceTopic, ""}},
	protocol.KeyAlterConfigs:                          {{api.OperationAlterConfigs, api.ResourceTopic, ""}},
	protocol.KeyAlterReplicaLogDirs:                   {{api.OperationAlter, api.ResourceCluster, ""}},
	protocol.KeyCreateDelegationToken:                 {}, // the scenario access-tokens checks the rules for tokens
	protocol.KeyRenewDelegationToken:                  {},
	protocol.KeyExpireDelegationToken:                 {},
	protocol.KeyDescribeDelegationToken:               {},
	protocol.KeyDescribeLogDirs:                       {{api.OperationDescribe, api.ResourceCluster, ""}},
	protocol.KeyCreatePartitions:                      {{api.OperationAlter, api.ResourceTopic, ""}},
	protocol.KeyDeleteGroups:                          {{api.OperationDelete, api.ResourceGroup, ""}},
	protocol.KeyElectLeaders:                          {{api.OperationAlter, api.ResourceCluster, ""}},
	protocol.KeyIncrementalAlterConfigs:               {{api.OperationAlterConfigs, api.ResourceTopic, ""}},
	protocol.KeyAlterPartitionReassignments:           {{api.OperationAlter, api.ResourceCluster, ""}},
	protocol.KeyListPartitionReassignments:            {{api.OperationDescribe, api.ResourceCluster, ""}},
	protocol.KeyOffsetDelete:                          {{api.OperationDelete, api.ResourceGroup, ""}, {api.OperationRead, api.ResourceTopic, ""}},
	protocol.KeyAlterClientQuotas:                     {{api.OperationAlterConfigs, api.ResourceCluster, ""}},
	protocol.KeyDescribeClientQuotas:                  {{api.OperationDescribeConfigs, api.ResourceCluster, ""}},
	protocol.KeyDescribeUserScramCredentials:          {{api.OperationDescribe, api.ResourceCluster, ""}},
	protocol.KeyDescribeQuorum:                        {{api.OperationDescribe, api.ResourceCluster, ""}},
	protocol.KeyUpdateFeatures:                        {{api.OperationAlter, api.ResourceCluster, ""}},
	protocol.KeyDescribeCluster:                       {},
	protocol.KeyDescribeProducers:                     {{api.OperationRead, api.ResourceTopic, ""}},
	protocol.KeyDescribeTransactions:                  {{api.OperationDescribe, api.ResourceTransactionalID, ""}},
	protocol.KeyListTransactions:                      {},
	protocol.KeyConsumerGroupHeartbeat:                {{api.OperationRead, api.ResourceGroup, ""}, {api.OperationDescribe, api.ResourceTopic, ""}},
	protocol.KeyConsumerGroupDescribe:                 {{api.OperationDescribe, api.ResourceGroup, ""}, {api.OperationDescribe, api.ResourceTopic, ""}},
	protocol.KeyListConfigResources:                   {{api.OperationDescribeConfigs, api.ResourceCluster, ""}},
	protocol.KeyDescribeTopicPartitions:               {{api.OperationDescribe, api.ResourceTopic, ""}},
	protocol.KeyShareFetch:                            {{api.OperationRead, api.ResourceGroup, ""}, {api.OperationRead, api.ResourceTopic, ""}},
	protocol.KeyShareAcknowledge:                      {{api.OperationRead, api.ResourceGroup, ""}, {api.OperationRead, api.ResourceTopic, ""}},
	protocol.KeyInitializeShareGroupState:             {{api.OperationClusterAction, api.ResourceCluster, ""}},
	protocol.KeyReadShareGroupState:                   {{api.OperationClusterAction, api.ResourceCluster, ""}},
	protocol.KeyWriteShareGroupState:                  {{api.OperationClusterAction, api.ResourceCluster, ""}},
	protocol.KeyDeleteShareGroupState:                 {{api.OperationClusterAction, api.ResourceCluster, ""}},
	protocol.KeyReadShareGroupStateSummary:            {{api.OperationClusterAction, api.ResourceCluster, ""}},
	protocol.KeyUnregisterController:                  {{api.OperationAlter, api.ResourceCluster, ""}},
	protocol.KeyUnregisterBroker:                      {{api.OperationAlter, api.ResourceCluster, ""}},
	protocol.KeyAddRaftVoter:                          {{api.OperationAlter, api.ResourceCluster, ""}},
	protocol.KeyRemoveRaftVoter:                       {{api.OperationAlter, api.ResourceCluster, ""}},
	protocol.KeyShareGroupHeartbeat:                   {{api.OperationRead, api.ResourceGroup, ""}, {api.OperationDescribe, api.ResourceTopic, ""}},
	protocol.KeyShareGroupDescribe:                    {{api.OperationDescribe, api.ResourceGroup, ""}, {api.OperationDescribe, api.ResourceTopic, ""}},
	protocol.KeyDescribeShareGroupOffsets:             {{api.OperationDescribe, api.ResourceGroup, ""}, {api.OperationDescribe, api.ResourceTopic, ""}},
	protocol.KeyAlterShareGroupOffsets:                {{api.OperationRead, api.ResourceGroup, ""}, {api.OperationRead, api.ResourceTopic, ""}},
	protocol.KeyDeleteShareGroupOffsets:               {{api.OperationDelete, api.ResourceGroup, ""}, {api.OperationRead, api.ResourceTopic, ""}},
	protocol.KeyStreamsGroupHeartbeat:                 {{api.OperationRead, api.ResourceGroup, ""}, {api.OperationDescribe, api.ResourceTopic, ""}},
	protocol.KeyStreamsGroupTopologyDescriptionUpdate: {{api.OperationRead, api.ResourceGroup, ""}},
	protocol.KeyStreamsGroupDescribe:                  {{api.OperationDescribe, api.ResourceGroup, ""}, {api.OperationDescribe, api.ResourceTopic, ""}},
}

// requiredActionsIn returns the required permissions for one version of an API.
func requiredActionsIn(key, version int16) []api.Action {
	if key == protocol.KeyAddPartitionsToTxn && version >= 4 { // these versions are inter-broker
		return []api.Action{{api.OperationClusterAction, api.ResourceCluster, ""}}
	}
	return requiredActions[key]
}

var authorizationErrors = map[api.Resource]protocol.Error{
	api.ResourceTopic: protocol.ErrTopicAuthorizationFailed, api.ResourceGroup: protocol.ErrGroupAuthorizationFailed,
	api.ResourceCluster: protocol.ErrClusterAuthorizationFailed, api.ResourceTransactionalID: protocol.ErrTransactionalIdAuthorizationFailed,
}

// authorizationTarget is a broker that receives requests from a client with known permissions.
type authorizationTarget interface {
	// requestWith sends a request as a client that may perform the actions on resources of any
	// name, except on the resource without if that is not nil.
	requestWith(actions []api.Action, without *api.NamedResource, m protocol.Message, version int16) protocol.Message
	// prepare creates the state that a request with this key needs, as a super user.
	prepare(key int16)
}

// checkAuthorization checks the whole API table. Each request, in each version, must be served to a
// client with exactly the permissions that Apache Kafka requires. If a permission is missing, the
// affected part must get Kafka's error code in the same field as in Kafka, and the rest of the
// request must be handled as the API's spec says.
func checkAuthorization(t *testing.T, a authorizationTarget, led, other protocol.UUID) {
	for _, row := range api.Table() {
		described, _ := protocol.APIByKey(row.Key)
		if _, known := requiredActions[row.Key]; !known {
			t.Errorf("%s is missing from requiredActions", described.Name)
		}
		for version := described.Min; version <= described.Max; version++ {
			actions := requiredActionsIn(row.Key, version)
			send := func(actions []api.Action, without *api.NamedResource) protocol.Message {
				a.prepare(row.Key)
				return a.requestWith(actions, without, requestWithTwoResources(row.Key, version, led, other), version)
			}
			for _, code := range codesIn(send(actions, nil)) {
				for _, rejection := range authorizationErrors {
					if code == rejection {
						t.Errorf("%s version %d with Kafka's required permissions: %s", described.Name, version, code)
					}
				}
			}
			for _, action := range actions {
				if action.Resource != api.ResourceCluster {
					continue
				}
				codes := codesIn(send(nil, nil))
				if lacksErrorField := row.Key == protocol.KeyDescribeLogDirs && version < 3; !lacksErrorField && !hasOnlyCode(protocol.ErrClusterAuthorizationFailed, codes) {
					t.Errorf("%s version %d without a cluster permission: %v", described.Name, version, codes)
				}
			}
			resources := resourcesIn(&row, requestWithTwoResources(row.Key, version, led, other))
			for i := range resources {
				if !slices.ContainsFunc(actions, func(action api.Action) bool { return action.Resource == resources[i].Resource }) {
					continue
				}
				checkRejected(t, &row, version, send(actions, &resources[i]), resources, resources[i], authorizationErrors[resources[i].Resource])
			}
		}
	}
}

// resourcesIn returns the resources of a request from requestWithTwoResources. Topics that are
// named by ID are assumed to be in the same order.
func resourcesIn(row *api.Spec, m protocol.Message) (resources []api.NamedResource) {
	names := []string{"led", "other"}
	row.Resources(m, func(resource api.NamedResource) {
		if resource.Resource == api.ResourceTopic && resource.Name == "" {
			resource.Name, names = names[0], names[1:]
		}
		resources = append(resources, resource)
	})
	return resources
}

// simulatedTarget is the authorizationTarget for a harness's broker.
type simulatedTarget struct {
	*harness
	led, other protocol.UUID
}

func (r simulatedTarget) requestWith(actions []api.Action, without *api.NamedResource, m protocol.Message, version int16) protocol.Message {
	r.authorizer = func(_ *wire.Request, action api.Action) bool {
		if without != nil && action.Resource == without.Resource && action.Name == without.Name {
			return false
		}
		action.Name = ""
		return slices.Contains(actions, action)
	}
	return r.harness.request(m, version)
}

func (r simulatedTarget) prepare(key int16) {
	r.authorizer = nil
	r.harness.prepare(key, r.led, r.other)
}

func TestEveryRequestRequiresKafkasPermissions(t *testing.T) {
	r, led, other := newResourceHarness(t, nil)
	checkAuthorization(t, simulatedTarget{r, led, other}, led, other)
}

// An idempotent producer needs IdempotentWrite on the cluster or Write on any topic.
func TestAProducerIDNeedsARight(t *testing.T) {
	r := newHarness(t)
	for _, has := range []api.Action{
		{}, {api.OperationIdempotentWrite, api.ResourceCluster, api.ClusterName}, {api.OperationWrite, api.ResourceAnyTopic, ""},
	} {
		r.authorizer = func(_ *wire.Request, action api.Action) bool { return action == has }
		want := protocol.ErrNone
		if has.Operation == 0 {
			want = protocol.ErrClusterAuthorizationFailed
		}
		r.checkEveryVersion(fmt.Sprint(has), protocol.KeyInitProducerId, 0, want, func(version int16) protocol.Message {
			return minimalRequest(protocol.KeyInitProducerId, version)
		})
	}
}

// denyTopic returns an authorizer that denies the cluster and the named topic, and allows
// everything else.
func denyTopic(name string) api.Authorizer {
	return func(_ *wire.Request, action api.Action) bool {
		return action.Resource != api.ResourceCluster && (action.Resource != api.ResourceTopic || action.Name != name)
	}
}

// One topic is denied, and the rest of the request is served. Listings omit the topic.
func TestTheRestIsServed(t *testing.T) {
	r := newHarness(t)
	r.authorizer = denyTopic("secret")
	two := protocoltest.CreateTopics(time.Minute, protocoltest.Topic("secret", 1, 1), protocoltest.Topic("open", 1, 1))
	created := map[string]protocol.Error{}
	for _, row := range r.request(two, 7).(*protocol.CreateTopicsResponse).Topics {
		created[row.Name] = row.ErrorCode
	}
	if len(created) != 2 || created["secret"] != protocol.ErrTopicAuthorizationFailed || created["open"] != protocol.ErrNone {
		t.Errorf("created: %v", created)
	}
	r.authorizer = nil
	two.Topics = two.Topics[:1]
	r.request(two, 7)
	names := func() (all []string) {
		m := protocol.NewMetadataRequest()
		m.Topics = nil
		for _, row := range r.request(m, 13).(*protocol.MetadataResponse).Topics {
			all = append(all, row.Name.Value)
		}
		slices.Sort(all)
		return all
	}
	if all := names(); !slices.Equal(all, []string{"open", "secret"}) {
		t.Errorf("topics: %q", all)
	}
	r.authorizer = denyTopic("secret")
	if all := names(); !slices.Equal(all, []string{"open"}) {
		t.Errorf("the client sees %q", all)
	}
	both := listOffsets("secret", -1)
	both.Topics = append(both.Topics, listOffsets("open", -1).Topics...)
	response := r.request(both, 7).(*protocol.ListOffsetsResponse)
	if a, b := response.Topics[0].Partitions[0].ErrorCode, response.Topics[1].Partitions[0].ErrorCode; a != protocol.ErrTopicAuthorizationFailed || b != protocol.ErrNone {
		t.Errorf("the offsets: %s and %s", a, b)
	}
}

// If Read is revoked while a fetch is parked, the client does not receive a record that arrives
// afterward.
func TestParkedFetchIsAuthorizedAgain(t *testing.T) {
	r := newScriptedHarness(t)
	waiting := fetch("led", 0, 12)
	waiting.MaxWaitMs, waiting.MinBytes = 10_000, 1
	q := r.send(waiting, 12)
	r.advance(100_000_000)
	if q.done {
		t.Fatal("the fetch did not wait")
	}
	r.authorizer = func(_ *wire.Request, action api.Action) bool { return action.Operation != api.OperationRead }
	r.mustProduce("led", batch("x"))
	r.waitUntil("the response", func() bool { return q.done })
	row := q.response.(*protocol.FetchResponse).Responses[0].Partitions[0]
	if row.ErrorCode != protocol.ErrTopicAuthorizationFailed || row.Records.Len() > 0 {
		t.Errorf("%s, and %d bytes", row.ErrorCode, row.Records.Len())
	}
}
