package admin

// This file has the rejections of requests that a broker serves without the controller, and of broker
// configs that it verifies before it forwards them.

import (
	"fmt"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

func checkBadLookups(r *scenario.Run) {
	find := func(kind scenario.Kind, key string) protocol.Message {
		return &protocol.FindCoordinatorRequest{KeyType: int8(kind), CoordinatorKeys: []string{key}}
	}
	id := r.TopicID(existingTopic)
	expectNoChange(r, protocol.ErrInvalidRequest, find(scenario.TransactionCoordinator, ""), find(3, "key"),
		find(scenario.ShareCoordinator, "group"), find(scenario.ShareCoordinator, fmt.Sprintf("group:%v:-1", id)),
		find(scenario.ShareCoordinator, "group:short:0"), protocoltest.DescribeConfigs(64, "name"))

	const exact, anyName = 0, 2
	filter := func(parts ...protocol.ComponentData) protocol.Message {
		return &protocol.DescribeClientQuotasRequest{Components: parts}
	}
	user, ip := protocol.ComponentData{EntityType: "user", MatchType: anyName}, protocol.ComponentData{EntityType: "ip", MatchType: anyName}
	expectNoChange(r, protocol.ErrInvalidRequest, filter(user, user), filter(user, ip),
		filter(protocol.ComponentData{EntityType: "user", MatchType: 3}), filter(protocol.ComponentData{EntityType: "user", MatchType: exact}))
	expectNoChange(r, protocol.ErrUnsupportedVersion, filter(protocol.ComponentData{EntityType: "team", MatchType: anyName}),
		&protocol.ListConfigResourcesRequest{ResourceTypes: []int8{64}})
	expectNoChange(r, protocol.ErrRebootstrapRequired,
		&protocol.ApiVersionsRequest{ClientSoftwareName: "a", ClientSoftwareVersion: "1", ClusterId: protocol.String("other"), NodeId: 1})
}

func checkBadWrites(r *scenario.Run) {
	const internal, compacted = "__consumer_offsets", "compacted"
	r.MakeTopic(compacted, 1, "cleanup.policy", "compact")
	expectNoChange(r, protocol.ErrPolicyViolation, protocoltest.DeleteRecords(compacted, 0, 0, time.Second))
	expectNoChange(r, protocol.ErrInvalidTopicException,
		protocoltest.DeleteRecords(internal, 0, 0, time.Second), r.ProduceRequest(internal, 0, r.Values("value").Bytes()))
	scenario.Same(r, "end offset of "+internal, r.Offset(internal, 0, scenario.End, false), 0)

	withoutEpoch := protocoltest.InitProducerID("id", time.Minute)
	withoutEpoch.ProducerId = 1
	shareFetch := func(group, member string) *protocol.ShareFetchRequest {
		return &protocol.ShareFetchRequest{GroupId: protocol.String(group), MemberId: protocol.String(member), MaxRecords: 1}
	}
	renewal := shareFetch("group", "member")
	renewal.IsRenewAck = true
	expectNoChange(r, protocol.ErrInvalidRequest, withoutEpoch, renewal, shareFetch("group", ""))
	expectNoChange(r, protocol.ErrInvalidGroupId, shareFetch("", "member"), &protocol.HeartbeatRequest{MemberId: "member"},
		protocoltest.JoinGroup("", "", time.Minute, time.Minute, "range", []byte{}), &protocol.DeleteShareGroupOffsetsRequest{})
}

// checkBadBrokerConfigs sets security configs that would be stored without being enforced.
func checkBadBrokerConfigs(r *scenario.Run) {
	set := func(broker, name, value string) protocol.Message {
		return protocoltest.IncrementalAlterConfigs(scenario.BrokerSettings, broker, name, value)
	}
	listener := clientListener(r)
	expectNoChange(r, protocol.ErrInvalidRequest, set("1", listener+"ssl.principal.mapping.rules", "DEFAULT"))
	expectNoChange(r, protocol.ErrInvalidConfig,
		set("1", "principal.builder.class", "my.Builder"),
		set("1", listener+"ssl.keystore.password", "${env:PASSWORD}"),
		set("1", listener+"ssl.keystore.location", "-----BEGIN PRIVATE KEY-----"),
		set("1", "listener.name."+strings.ToUpper(strings.TrimPrefix(listener, "listener.name."))+"ssl.client.auth", "required"),
		set("1", listener+"ssl.client.auth", "always"),
		set("1", "listener.name.missing.ssl.client.auth", "required"),
		set("", listener+"ssl.client.auth", "required"),
		set("1", "cordoned.log.dirs", "*,data"),
		set("1", "cordoned.log.dirs", "elsewhere"),
		protocoltest.IncrementalAlterConfigs(scenario.GroupSettings, "group", "share.lock.duration", "1"),
		protocoltest.IncrementalAlterConfigs(scenario.GroupSettings, "group", "streams.rack.aware.assignment.tags", "zone,zone"))
}

// clientListener returns the prefix of the configs for the first listener of broker 1.
func clientListener(r *scenario.Run) string {
	return "listener.name." + strings.ToLower(r.Image().Brokers.At(1).EndPoints[0].Name) + "."
}
