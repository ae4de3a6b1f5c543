package admin

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

// Each request of the rejections scenario has exactly one defect. The random walks of the other
// scenarios rarely produce a given defect alone, so one check could stand in for another.

func rejectionsSetup(*scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 1, NoRandomization: true}.With(
		"authorizer.class.name", config.StandardAuthorizer, "super.users", "User:ANONYMOUS",
		"journal.segment.bytes", "1048576", "journal.max.bytes", "67108864") // for the longest config
}

const existingTopic = "orders"

// maxNewPartitions is Kafka's limit for one request.
const maxNewPartitions = 10_000

func playRejections(r *scenario.Run) {
	r.MakeTopic(existingTopic, 1)
	r.Coordinator(scenario.GroupCoordinator, "group")
	r.Coordinator(scenario.TransactionCoordinator, "id")
	r.Coordinator(scenario.ShareCoordinator, fmt.Sprintf("group:%v:0", r.TopicID(existingTopic)))
	for _, check := range scenario.Shuffled(r, []func(*scenario.Run){
		checkBadTopics, checkBadPartitions, checkBadConfigs, checkBadQuotas, checkBadACLs, checkBadClusterChanges,
		checkBadLookups, checkBadWrites, checkBadBrokerConfigs,
	}) {
		check(r)
	}
}

// expectNoChange sends each request, which must return the code and leave the metadata log as it is.
func expectNoChange(r *scenario.Run, code protocol.Error, requests ...protocol.Message) {
	for i, request := range requests {
		r.Step("send %T, case %d of those that must return %v", request, i, code)
		end := r.Image().End
		r.Expect(scenario.CallController[protocol.Message](r, request, scenario.Latest), code)
		scenario.Same(r, "end offset of the metadata", r.Image().End, end)
	}
}

func checkBadTopics(r *scenario.Run) {
	type topic = protocol.CreatableTopic
	create := protocoltest.CreateTopic
	assigned := func(edit func(*topic)) protocol.Message {
		request := protocoltest.CreateAssignedTopic("new", [][]int32{{1}, {1}})
		edit(&request.Topics[0])
		return request
	}
	expectNoChange(r, protocol.ErrInvalidTopicException, create("__cluster_metadata", 1, 1), create("a b", 1, 1))
	expectNoChange(r, protocol.ErrInvalidPartitions, create("new", 0, 1), create("new", maxNewPartitions+1, 1))
	expectNoChange(r, protocol.ErrInvalidReplicationFactor, create("new", 1, 0), create("new", 1, 2))
	expectNoChange(r, protocol.ErrInvalidRequest,
		assigned(func(t *topic) { t.NumPartitions = 2 }),
		assigned(func(t *topic) { t.ReplicationFactor = 1 }),
		&protocol.DeleteTopicsRequest{TimeoutMs: timeoutMs, Topics: []protocol.DeleteTopicState{
			{Name: protocol.String(existingTopic)}, {TopicId: r.TopicID(existingTopic)},
		}})
	for _, index := range []int32{-1, 0, 2} {
		expectNoChange(r, protocol.ErrInvalidReplicaAssignment, assigned(func(t *topic) { t.Assignments[1].PartitionIndex = index }))
	}
	for _, replicas := range [][]int32{{}, {1, 1}, {1, 9}} {
		expectNoChange(r, protocol.ErrInvalidReplicaAssignment, protocoltest.CreateAssignedTopic("new", [][]int32{replicas}),
			protocoltest.Reassign(existingTopic, 0, replicas, time.Second))
	}
	withNull := create("new", 1, 1, "leader.replication.throttled.replicas", "*")
	withNull.Topics[0].Configs[0].Value = protocol.NullString{}
	expectNoChange(r, protocol.ErrInvalidConfig, withNull,
		create("new", 1, 1, "no.such.config", "1"), create("new", 1, 1, "retention.ms", "soon"),
		create("new", 1, 1, "min.compaction.lag.ms", "9", "max.compaction.lag.ms", "1"),
		create("new", 1, 1, "remote.storage.enable", "true"))
	tooMany := protocoltest.CreateTopics(time.Second, protocoltest.Topic("a", 1, 1), protocoltest.Topic("b", maxNewPartitions, 1))
	tooMany.ValidateOnly = true
	expectNoChange(r, protocol.ErrPolicyViolation, tooMany)
}

func checkBadPartitions(r *scenario.Run) {
	grow := func(topic string, total int32) protocol.Message {
		return protocoltest.CreatePartitions(topic, total, time.Second)
	}
	expectNoChange(r, protocol.ErrInvalidPartitions, grow(existingTopic, 0), grow(existingTopic, 1), grow("__consumer_offsets", 9))
	expectNoChange(r, protocol.ErrPolicyViolation, grow(existingTopic, maxNewPartitions+2))
	for _, topic := range []string{existingTopic, "unknown"} {
		expectNoChange(r, protocol.ErrUnknownTopicOrPartition, protocoltest.Reassign(topic, 1, []int32{1}, time.Second),
			protocoltest.ElectLeader(protocoltest.Preferred, topic, 1, time.Second))
	}
	twice := protocoltest.Reassign(existingTopic, 0, []int32{1}, time.Second)
	twice.Topics = slices.Repeat(twice.Topics, 2)
	expectNoChange(r, protocol.ErrInvalidRequest, twice, protocoltest.ElectAllLeaders(2))
}

func checkBadConfigs(r *scenario.Run) {
	const (
		topic, broker, group, metrics = scenario.TopicSettings, scenario.BrokerSettings, scenario.GroupSettings, 16
		shareState, list              = "__share_group_state", "leader.replication.throttled.replicas"
	)
	set := protocoltest.IncrementalAlterConfigs
	withNull, unknownOperation := set(topic, existingTopic, list, "*"), set(topic, existingTopic, list, "*")
	withNull.Resources[0].Configs[0].Value = protocol.NullString{}
	unknownOperation.Resources[0].Configs[0].ConfigOperation = 4
	expectNoChange(r, protocol.ErrInvalidRequest, withNull, unknownOperation,
		set(topic, "", "retention.ms", "1"), set(group, "", "consumer.session.timeout.ms", "50000"),
		set(metrics, "", "interval.ms", "1000"), set(topic, existingTopic, "retention.ms", "1", "retention.ms", "1"),
		set(broker, "01", "log.retention.ms", "1"), set(broker, "9", "log.retention.ms", "1"),
		set(broker, "", "cordoned.log.dirs", "*"), set(broker, "1", "metadata.log.dir", "other"))
	expectNoChange(r, protocol.ErrInvalidConfig,
		set(topic, shareState, "cleanup.policy", "compact"), set(topic, shareState, "retention.ms", "1"),
		set(topic, shareState, "retention.ms", ""), set(broker, "1", "min.insync.replicas", "1"),
		set(topic, existingTopic, "min.compaction.lag.ms", "9", "max.compaction.lag.ms", "1"),
		set(topic, existingTopic, "min.compaction.lag.ms", "9", "max.compaction.lag.ms", "1", "retention.ms", "9"))
	harmless := set(topic, shareState, "segment.ms", "60000")
	harmless.ValidateOnly = true
	expectNoChange(r, protocol.ErrNone, harmless, set(broker, "1", "min.insync.replicas", ""))
	appended := set(topic, existingTopic, list, "1:1,2:1")
	appended.Resources[0].Configs[0].ConfigOperation = 2
	r.Set(topic, existingTopic, list, strings.Repeat("0:1,", math.MaxInt16/4)+"0:1")
	expectNoChange(r, protocol.ErrInvalidConfig, appended)
	longLists := slices.Repeat([]string{list, strings.Repeat("0:1,", 8000) + "0:1"}, 17)
	expectNoChange(r, protocol.ErrPolicyViolation, set(topic, existingTopic, longLists...), protocoltest.CreateTopic("new", 1, 1, longLists...))
}

func checkBadQuotas(r *scenario.Run) {
	const connections, bytes = "connection_creation_rate", "producer_byte_rate"
	// entity has alternating types and names.
	validate := func(key string, value float64, entity ...string) protocol.Message {
		entry := protocol.AlterClientQuotasRequestEntryData{Ops: []protocol.OpData{{Key: key, Value: value}}}
		for pair := range slices.Chunk(entity, 2) {
			entry.Entity = append(entry.Entity,
				protocol.AlterClientQuotasRequestEntityData{EntityType: pair[0], EntityName: protocol.String(pair[1])})
		}
		return &protocol.AlterClientQuotasRequest{Entries: []protocol.AlterClientQuotasRequestEntryData{entry}, ValidateOnly: true}
	}
	for _, host := range []string{"192.0.2.1", "::1", "[::1]", "client-1.example"} {
		expectNoChange(r, protocol.ErrNone, validate(connections, math.MaxInt32, "ip", host))
	}
	for _, host := range []string{"192.0.2", "a b", "[192.0.2.1]", "[::11", "1::1]"} {
		expectNoChange(r, protocol.ErrInvalidRequest, validate(connections, 1, "ip", host))
	}
	for _, rate := range []float64{0, 1.5, math.MaxInt32 + 1} {
		expectNoChange(r, protocol.ErrInvalidRequest, validate(connections, rate, "ip", "::1"))
	}
	expectNoChange(r, protocol.ErrInvalidRequest, validate(bytes, 1), validate(bytes, 1, "ip", "::1"),
		validate(bytes, 1, "user", ""), validate(bytes, 1, "user", "a", "user", "b"), validate(bytes, 1, "team", "a"),
		validate(connections, 1, "ip", "::1", "user", "a"), validate(bytes, 0, "user", "a"), validate(bytes, 1.5, "user", "a"))
}

func checkBadACLs(r *scenario.Run) {
	type acl = protocol.AclCreation
	const anything, topic, cluster, literal, read, allow, unknown = 1, 2, 4, 3, 3, 3, 99
	for _, edit := range []func(*acl){
		func(a *acl) { a.ResourceType = anything },
		func(a *acl) { a.ResourceType = unknown },
		func(a *acl) { a.ResourceType = cluster },
		func(a *acl) { a.ResourceName = "" },
		func(a *acl) { a.ResourcePatternType = anything },
		func(a *acl) { a.Operation = anything },
		func(a *acl) { a.Operation = unknown },
		func(a *acl) { a.PermissionType = anything },
		func(a *acl) { a.Host = "" },
		func(a *acl) { a.Host = "192.0.2.0/33" },
		func(a *acl) { a.Principal = "alice" },
	} {
		a := acl{
			ResourceType: topic, ResourceName: existingTopic, ResourcePatternType: literal,
			Principal: "User:alice", Host: "*", Operation: read, PermissionType: allow,
		}
		edit(&a)
		expectNoChange(r, protocol.ErrInvalidRequest, &protocol.CreateAclsRequest{Creations: []acl{a}})
	}
	expectNoChange(r, protocol.ErrUnacceptableCredential,
		&protocol.AlterUserScramCredentialsRequest{Deletions: []protocol.ScramCredentialDeletion{{Mechanism: 1}}},
		&protocol.AlterUserScramCredentialsRequest{Upsertions: []protocol.ScramCredentialUpsertion{
			{Name: "alice", Mechanism: 1, Iterations: 4096, Salt: []byte("salt"), SaltedPassword: []byte{}},
		}})
}

func checkBadClusterChanges(r *scenario.Run) {
	for _, upgradeType := range []int8{0, 4} {
		update := protocol.FeatureUpdateKey{Feature: "transaction.version", MaxVersionLevel: 1, UpgradeType: upgradeType}
		expectNoChange(r, protocol.ErrInvalidUpdateVersion,
			&protocol.UpdateFeaturesRequest{TimeoutMs: timeoutMs, FeatureUpdates: []protocol.FeatureUpdateKey{update}})
	}
	for _, code := range []protocol.Error{protocol.ErrInvalidUpdateVersion, protocol.ErrNone} { // version 0 has only a flag
		update := protocol.FeatureUpdateKey{Feature: "transaction.version", MaxVersionLevel: 1, UpgradeType: 1}
		update.AllowDowngrade = code == protocol.ErrNone
		request := &protocol.UpdateFeaturesRequest{TimeoutMs: timeoutMs, FeatureUpdates: []protocol.FeatureUpdateKey{update}}
		r.Expect(scenario.CallController[protocol.Message](r, request, 0), code)
	}
	expectNoChange(r, protocol.ErrBrokerIdNotRegistered, &protocol.UnregisterBrokerRequest{BrokerId: 9})
	expectNoChange(r, protocol.ErrInvalidRequest, &protocol.UnregisterControllerRequest{ControllerId: r.Controller()})
}
