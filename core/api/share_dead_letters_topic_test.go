package api_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

func groupConfigRecord(name, value string) protocol.Record {
	return protocol.Record{Message: &protocol.ConfigRecord{
		ResourceType: metadata.ResourceGroup, ResourceName: "workers", Name: name, Value: protocol.String(value),
	}}
}

// rejectWithNamedTopic makes a group that names the topic dead-workers reject offsets 1 and 2.
func rejectWithNamedTopic(t *testing.T, records []protocol.Record, settings ...string) *harness {
	r := newShareHarness(t, 0, settings...)
	r.publish(append(records, groupConfigRecord("errors.deadletterqueue.topic.name", "dead-workers"),
		protocol.Record{Message: &protocol.FeatureLevelRecord{Name: metadata.FeatureShare, FeatureLevel: 2}})...)
	r.mustProduce("led", batch("a", "bb", "ccc"))
	a := r.newShareConsumer("a")
	a.wantPoll("0-2×1")
	a.wantPoll("", "accept 0", "reject 1-2")
	r.advance(5 * time.Second)
	return r
}

func (r *harness) shareStartOffset() int64 {
	summary := &protocol.ReadShareGroupStateSummaryRequest{GroupId: "workers", Topics: []protocol.ReadStateSummaryData{
		{TopicId: idOf("led"), Partitions: []protocol.ReadShareGroupStateSummaryPartitionData{{LeaderEpoch: -1}}},
	}}
	return r.request(summary, 0).(*protocol.ReadShareGroupStateSummaryResponse).Results[0].Partitions[0].StartOffset
}

func TestNamedDeadLetterTopic(t *testing.T) {
	const prefix, autoCreate = "errors.deadletterqueue.topic.name.prefix", "errors.deadletterqueue.auto.create.topics.enable"
	optedIn := func(more ...protocol.Record) []protocol.Record {
		return append(topic("dead-workers", 1, []int32{1}, []int32{1}, "errors.deadletterqueue.group.enable", "true"), more...)
	}
	headersOnly := []string{"1  0 restamped", "2  0 restamped"}
	for _, c := range []struct {
		name     string
		records  []protocol.Record
		settings []string
		want     []string
		logged   string // why the records wait
	}{
		{name: "only headers", records: optedIn(), settings: []string{prefix, "dead"}, want: headersOnly},
		{
			name: "copy", records: optedIn(groupConfigRecord("errors.deadletterqueue.copy.record.enable", "true")),
			settings: []string{prefix, ""}, want: []string{"1  2 restamped", "2  3 restamped"},
		},
		{name: "overrides the broker's", records: optedIn(), settings: []string{prefix, "", "share.dead.letter.prefix", "other-"}, want: headersOnly},
		{name: "created", settings: []string{prefix, "", autoCreate, "true"}, want: headersOnly},
		{name: "missing", settings: []string{prefix, ""}, logged: "it does not exist"},
		{name: "wrong prefix", records: optedIn(), logged: "must start with"},
		{
			name: "not opted in", records: topic("dead-workers", 1, []int32{1}, []int32{1}), settings: []string{prefix, "", autoCreate, "true"},
			logged: "does not have errors.deadletterqueue.group.enable=true",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := rejectWithNamedTopic(t, c.records, c.settings...)
			if got := r.deadLetters(1000); !slices.Equal(got, c.want) {
				t.Errorf("dead letters: got %q, want %q", got, c.want)
			}
			if c.logged != "" {
				if log := strings.Join(r.logs, "\n"); !strings.Contains(log, c.logged) || r.shareStartOffset() != 1 {
					t.Errorf("start offset: got %d, want 1, and %q in:\n%s", r.shareStartOffset(), c.logged, log)
				}
				r.publish(groupConfigRecord("errors.deadletterqueue.topic.name", ""))
				r.advance(5 * time.Second)
			}
			if got := r.shareStartOffset(); got != 3 {
				t.Errorf("start offset: got %d, want 3", got)
			}
		})
	}
}

func TestNamingADeadLetterTopicRequiresShareVersion2(t *testing.T) {
	r := newHarness(t)
	change := configOp(opSet, "errors.deadletterqueue.topic.name", "dlq.one")
	r.mustAlter(metadata.ResourceGroup, "one", change)
	r.request(&protocol.UpdateFeaturesRequest{
		TimeoutMs: 1000, FeatureUpdates: []protocol.FeatureUpdateKey{{Feature: metadata.FeatureShare, MaxVersionLevel: 1, UpgradeType: 2}},
	}, 1)
	if code, text := r.alterConfigs(alterConfigsRequest(metadata.ResourceGroup, "two", change)); code != "INVALID_CONFIG" || !strings.Contains(text, "share.version=2") {
		t.Errorf("got %s: %s", code, text)
	}
}
