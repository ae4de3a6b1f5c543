package adminchange_test

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"barnabas/core/api"
	"barnabas/core/internal/adminchange"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// exempt lists the APIs that make no administrative change, by reason.
var exempt = map[string]string{
	"only reads": "Fetch OffsetFetch FindCoordinator ApiVersions OffsetForLeaderEpoch ConsumerGroupDescribe " +
		"ShareGroupDescribe StreamsGroupDescribe ListOffsets DescribeGroups ListGroups DescribeAcls DescribeConfigs " +
		"DescribeLogDirs DescribeDelegationToken ListPartitionReassignments DescribeClientQuotas " +
		"DescribeUserScramCredentials DescribeQuorum DescribeProducers DescribeTransactions ListTransactions " +
		"ListConfigResources DescribeTopicPartitions DescribeShareGroupOffsets",
	"the work of producers and consumers": "Produce JoinGroup Heartbeat SyncGroup AddPartitionsToTxn AddOffsetsToTxn " +
		"EndTxn TxnOffsetCommit ConsumerGroupHeartbeat ShareGroupHeartbeat ShareFetch ShareAcknowledge",
	"creates topics with a CreateTopics of the client": "Metadata StreamsGroupHeartbeat",
	"authentication": "SaslHandshake SaslAuthenticate",
	"has no effect":  "AlterReplicaLogDirs StreamsGroupTopologyDescriptionUpdate",
	"between nodes": "AlterPartition BrokerRegistration BrokerHeartbeat AllocateProducerIds InitializeShareGroupState " +
		"ReadShareGroupState WriteShareGroupState DeleteShareGroupState ReadShareGroupStateSummary",
}

const secret = "hunter2"

// fill gives each list of a message one element, and puts the secret into all bytes and config values.
func fill(v reflect.Value, field string) {
	text := map[string]string{"Value": secret, "CommittedMetadata": secret, "MemberId": ""}
	if _, ok := text[field]; !ok {
		text[field] = "name"
	}
	switch p := v.Addr().Interface().(type) {
	case *[]byte:
		*p = []byte(secret)
	case *string:
		*p = text[field]
	case *protocol.NullString:
		*p = protocol.String(text[field])
	case **protocol.BackupQuery:
		*p = &protocol.BackupQuery{ExportsMetadata: true}
	case *int32:
		if *p == 0 {
			*p = 1
		}
	default:
		if v.Kind() == reflect.Slice {
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
			fill(v.Index(0), field)
		}
		for i := 0; v.Kind() == reflect.Struct && i < v.NumField(); i++ {
			if v.Field(i).CanSet() {
				fill(v.Field(i), v.Type().Field(i).Name)
			}
		}
	}
}

func filled(m protocol.Message) protocol.Message {
	fill(reflect.ValueOf(m).Elem(), "")
	return m
}

func TestEveryRequestIsClassified(t *testing.T) {
	for _, spec := range api.NewSpecs() {
		if spec == nil {
			continue
		}
		described, _ := protocol.APIByKey(spec.Key)
		name, request := described.Name, filled(protocol.NewRequest(spec.Key))
		changesOf := func(response protocol.Message) []adminchange.Change {
			changes := adminchange.AtBroker(request, response, &metadata.Image{})
			if spec.DecidedBy == api.ByController {
				changes = append(changes, adminchange.AtController(request, response, "token")...)
			}
			return changes
		}
		isExempt := false
		for _, names := range exempt {
			isExempt = isExempt || slices.Contains(strings.Fields(names), name)
		}
		success := filled(protocol.NewResponse(spec.Key))
		changes := changesOf(success)
		if isExempt != (len(changes) == 0) {
			t.Errorf("%s: got changes %v and exempt %t; either describe its changes or list it in exempt", name, changes, isExempt)
		}
		if isExempt {
			continue
		}
		for _, c := range changes {
			if c.Name == "" || c.Result != protocol.ErrNone || strings.Contains(fmt.Sprint(c), secret) {
				t.Errorf("%s: got %+v, want a name, success and no secret", name, c)
			}
		}
		failures := changesOf(spec.Reject(request, protocol.ErrPolicyViolation))
		hasOtherResult := func(c adminchange.Change) bool { return c.Result != protocol.ErrPolicyViolation }
		if len(failures) == 0 || slices.ContainsFunc(failures, hasOtherResult) {
			t.Errorf("%s, rejected: got %+v, want POLICY_VIOLATION", name, failures)
		}
		if validateOnly := reflect.ValueOf(request).Elem().FieldByName("ValidateOnly"); validateOnly.IsValid() {
			validateOnly.SetBool(true)
			if got := changesOf(success); len(got) > 0 {
				t.Errorf("%s, only validated: got %+v, want no change", name, got)
			}
		}
	}
}

func TestConfigValuesAreRedacted(t *testing.T) {
	for _, c := range []struct {
		config string
		result protocol.Error
		want   string
	}{
		{"ssl.keystore.location", protocol.ErrNone, "set ssl.keystore.location=" + secret},
		{"ssl.keystore.location", protocol.ErrInvalidConfig, "set ssl.keystore.location"},
		{"listener.name.ssl.ssl.key.password", protocol.ErrNone, "set listener.name.ssl.ssl.key.password=[hidden]"},
	} {
		request := &protocol.IncrementalAlterConfigsRequest{Resources: []protocol.IncrementalAlterConfigsResource{{
			ResourceType: metadata.ResourceBroker,
			Configs:      []protocol.IncrementalAlterableConfig{{Name: c.config, Value: protocol.String(secret)}},
		}}}
		response := api.NewSpecs().Of(request).Reject(request, c.result)
		if got := adminchange.AtController(request, response, "")[0].Detail; got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
