package workload

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func forbidConfigs(prefix string) lie {
	return on(func(x *exchange, request *kmsg.CreateTopicsRequest) bool {
		topic := request.Topics[0]
		for _, config := range topic.Configs {
			if strings.HasPrefix(config.Name, prefix) {
				x.response = &kmsg.CreateTopicsResponse{Version: request.Version, Topics: []kmsg.CreateTopicsResponseTopic{
					{Topic: topic.Topic, ErrorCode: kerr.PolicyViolation.Code},
				}}
			}
		}
		return x.response != nil
	})
}

func denyProducerIDs(isTransactional bool, err *kerr.Error) lie {
	return on(func(x *exchange, request *kmsg.InitProducerIDRequest) bool {
		if isTransactional == (request.TransactionalID != nil) {
			x.response = &kmsg.InitProducerIDResponse{Version: request.Version, ErrorCode: err.Code}
		}
		return x.response != nil
	})
}

func withoutAPI(key kmsg.Key) lie {
	return on(func(x *exchange, _ *kmsg.ApiVersionsRequest) bool {
		response := x.forward().(*kmsg.ApiVersionsResponse)
		response.ApiKeys = slices.DeleteFunc(response.ApiKeys, func(k kmsg.ApiVersionsResponseApiKey) bool { return k.ApiKey == key.Int16() })
		return true
	})
}

// rejectRetries lets the first commit of each transactional ID take effect, but rejects its retry.
func rejectRetries() lie {
	isRetry := map[string]bool{}
	return on(func(x *exchange, request *kmsg.EndTxnRequest) bool {
		id := request.TransactionalID
		wasRetry, hasStruck := isRetry[id]
		response := x.forward().(*kmsg.EndTxnResponse)
		switch {
		case wasRetry:
			isRetry[id], response.ErrorCode = false, kerr.InvalidTxnState.Code
		case request.Commit && !hasStruck:
			isRetry[id], response.ErrorCode = true, kerr.NotCoordinator.Code
		}
		return wasRetry
	})
}

func TestCorrectClustersPassWithWhatTheyOffer(t *testing.T) {
	type cluster struct {
		workload string
		lie      lie
		omitted  string
	}
	addHeader := func(_ *batch, r *record) { r.Headers = append(r.Headers, kmsg.Header{Key: "trace"}) }
	useAppendTime := func(_ *exchange, request *kmsg.CreateTopicsRequest) bool {
		config := kmsg.CreateTopicsRequestTopicConfig{Name: "message.timestamp.type", Value: new("LogAppendTime")}
		request.Topics[0].Configs = append(request.Topics[0].Configs, config)
		return true
	}
	runProxied(t, map[string]cluster{
		"retention-policy":    {Producers, forbidConfigs("retention."), ""},
		"no-configs":          {Compaction, forbidConfigs(""), "compaction"},
		"no-create-topics":    {Compaction, withoutAPI(kmsg.CreateTopics), "compaction"},
		"no-producer-ids":     {Compaction, withoutAPI(kmsg.InitProducerID), "compaction idempotence"},
		"denied-idempotence":  {Compaction, denyProducerIDs(false, kerr.ClusterAuthorizationFailed), "compaction idempotence"},
		"denied-transactions": {ExactlyOnce, denyProducerIDs(true, kerr.TransactionalIDAuthorizationFailed), "exactly-once transactions"},
		"denied-commits":      {ClassicGroups, ignoreCommits(kerr.GroupAuthorizationFailed.Code), "classic-groups"},
		"added-header":        {Producers, editRecords(Producers, addHeader), ""},
		"append-time":         {Producers, on(useAppendTime), ""},
		"rejected-retry":      {Transactions, rejectRetries(), ""},
	}, func(t *testing.T, c cluster, p *proxy, r *Recorder) {
		r.Workloads = []string{c.workload}
		p.setLie(c.lie)
		must(t, r.Prepare(t.Context()))
		omitted := slices.AppendSeq(slices.Sorted(maps.Keys(r.Omitted)), maps.Keys(r.OmittedChecks))
		if strings.Join(omitted, " ") != c.omitted {
			t.Errorf("omitted: got %v and %v, want %q", r.Omitted, r.OmittedChecks, c.omitted)
		}
		r.Start(t.Context())
		awaitState(t, r, "progress", func() bool { return r.progressed[r.Workloads[len(r.Workloads)-1]] })
		recording := r.Finish(t.Context())
		if found := describeViolations(t, recording); found != "" || len(recording.Doubts)+len(recording.Stalls) > 0 {
			t.Errorf("doubts: %q, stalls: %q, findings:\n%s", recording.Doubts, recording.Stalls, found)
		}
		must(t, p.requireStrike(t.Context()))
	})
}

func TestOnlyAForeignRetentionExcusesADeletion(t *testing.T) {
	runProxied(t, map[string]lie{"own": nil, "foreign": forbidConfigs(retentionBytes)}, func(t *testing.T, l lie, p *proxy, r *Recorder) {
		p.setLie(l)
		must(t, r.Prepare(t.Context()))
		var offsets kadm.Offsets
		offsets.AddOffset(r.name(Producers), 0, 1, -1)
		_, err := kadm.NewClient(r.admin).DeleteRecords(t.Context(), offsets)
		must(t, err)
		r.Start(t.Context())
		if got, want := r.Finish(t.Context()).HasExpired, l != nil; got != want {
			t.Errorf("HasExpired: got %t, want %t", got, want)
		}
	})
}
