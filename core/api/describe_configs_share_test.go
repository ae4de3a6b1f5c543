package api_test

import (
	"strings"
	"testing"
	"time"

	"barnabas/core/api"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/share"
	"barnabas/core/wire"
)

// sharePartitionsOf requests SharePartitionsKey in the oldest version, which limits string lengths.
func (r *harness) sharePartitionsOf(group string) (all []api.SharePartitionStats, code protocol.Error) {
	r.t.Helper()
	m := protocoltest.DescribeConfigs(metadata.ResourceGroup, group, api.SharePartitionsKey)
	result := r.request(m, 1).(*protocol.DescribeConfigsResponse).Results[0]
	if result.ErrorCode != protocol.ErrNone && len(result.Configs) == 0 {
		return nil, result.ErrorCode
	}
	for _, entry := range result.Configs[1:] {
		p, err := api.ParseSharePartition(group, entry.Value.Value)
		if err != nil {
			r.t.Fatal(err)
		}
		all = append(all, p)
	}
	return all, result.ErrorCode
}

func TestDescribeConfigsReportsSharePartitions(t *testing.T) {
	r := newShareHarness(t, 0)
	member := "a \"b\"\n\xff"
	a := r.newShareConsumer(member)
	r.mustProduce("led", batch("0", "1", "2"))
	a.wantPoll("0-2×1")
	a.wantPoll("1-1×2", "accept 0", "release 1")
	r.advance(time.Second)
	all, _ := r.sharePartitionsOf("workers")
	if len(all) != 1 || len(all[0].Stuck) != 1 {
		t.Fatalf("got %+v, want one partition with one range", all)
	}
	if p := all[0]; p.Topic != "led" || p.Start != 1 || p.End != 3 || p.Open != 2 || p.Locked != 2 || p.TriesMax != 5 {
		t.Errorf("partition: %+v", p)
	}
	s := all[0].Stuck[0]
	if s.First != 1 || s.Last != 1 || s.Tries != 2 || s.Member != member || s.Held < time.Second || s.Why != share.Released {
		t.Errorf("range: %+v", s)
	}
	if all, code := r.sharePartitionsOf("others"); len(all) > 0 || code != protocol.ErrNone {
		t.Errorf("another group: %+v, %v", all, code)
	}

	r.authorizer = func(_ *wire.Request, a api.Action) bool { return a.Operation == api.OperationDescribe }
	if all, code := r.sharePartitionsOf("workers"); len(all) != 1 {
		t.Errorf("with only Describe: %+v, %v", all, code)
	}
	m := protocoltest.DescribeConfigs(metadata.ResourceGroup, "workers", api.SharePartitionsKey, "share.auto.offset.reset")
	if code := codeIn(r.request(m, 4)); code != protocol.ErrGroupAuthorizationFailed {
		t.Errorf("a config along with the key, with only Describe: %v", code)
	}
	r.authorizer = denyTopic("led")
	if all, code := r.sharePartitionsOf("workers"); len(all) > 0 || code != protocol.ErrNone {
		t.Errorf("with the topic denied: %+v, %v", all, code)
	}
	r.authorizer = func(_ *wire.Request, a api.Action) bool { return a.Resource != api.ResourceGroup }
	if all, code := r.sharePartitionsOf("workers"); len(all) > 0 || code != protocol.ErrGroupAuthorizationFailed {
		t.Errorf("with the group denied: %+v, %v", all, code)
	}
}

func TestSharePartitionsTruncateMemberIDs(t *testing.T) {
	r := newShareHarness(t, 0)
	a := r.newShareConsumer(strings.Repeat("\x00", 10_000))
	r.mustProduce("led", batch("0"))
	a.wantPoll("0-0×1")
	a.wantPoll("0-0×2", "release 0")
	if all, _ := r.sharePartitionsOf("workers"); len(all[0].Stuck[0].Member) != 128 {
		t.Errorf("member ID length: got %d, want 128", len(all[0].Stuck[0].Member))
	}
}
