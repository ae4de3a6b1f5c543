package console

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/net/brokertest"
)

func TestViewClusterAndTopic(t *testing.T) {
	t.Parallel()
	f := newFixture(t, "")
	f.createTopic("console-shop", 2)
	var produced struct{ Partition, Offset int }
	r := f.call("records", `{"topic": "console-shop", "partition": 1, "key": "k", "value": null, "headers": [["h", "v"]]}`, &produced)
	if r.Error != "" || produced.Partition != 1 || produced.Offset != 0 {
		t.Fatalf("produce: %+v, %+v", r, produced)
	}
	page := await[recordsView](f, "records?name=console-shop", nil)
	if got := page.Records; len(got) != 1 || got[0].Key.Text != "k" || got[0].Value != nil || got[0].Headers[0][1].Text != "v" {
		t.Errorf("records: got %+v, want the tombstone", got)
	}

	producer := f.client(kgo.TransactionalID("console-checkout"))
	f.must(producer.BeginTransaction())
	f.must(producer.ProduceSync(t.Context(), &kgo.Record{Topic: "console-shop", Partition: 1, Value: []byte("open")}).FirstErr())
	ours := func(s openTransactions) []transactionView {
		return slices.DeleteFunc(s.Transactions, func(x transactionView) bool { return x.ID != "console-checkout" })
	}
	open := ours(await[openTransactions](f, "transactions", nil))
	if len(open) != 1 || !slices.Equal(open[0].Partitions["console-shop"], []int32{1}) {
		t.Errorf("open transactions: got %+v", open)
	}
	p := await[topicDetail](f, "topic?name=console-shop", nil).Partitions[1]
	if p.Start != 0 || p.End != 2 || p.LastStable != 1 || p.Bytes <= 0 || p.Replicas[0] != (replicaView{Broker: p.Leader, IsInSync: true}) {
		t.Errorf("partition: got %+v, want offsets 0, 2 and 1", p)
	}
	f.must(producer.EndTransaction(t.Context(), kgo.TryAbort))
	await(f, "transactions", func(s openTransactions) bool { return len(ours(s)) == 0 })
	for query, want := range map[string]int{"": 2, "&committed=true": 1} {
		if got := await[recordsView](f, "records?name=console-shop"+query, nil).Records; len(got) != want {
			t.Errorf("records%s after the abort: got %d, want %d", query, len(got), want)
		}
	}

	configs := await[map[string][]configView](f, "configs?name=console-shop", nil)["configs"]
	if !slices.ContainsFunc(configs, func(c configView) bool { return c.Name == "retention.ms" && c.IsOverride && *c.Value == "86400000" }) {
		t.Errorf("configs lack the override: %+v", configs)
	}
	v := await[clusterView](f, "cluster", nil)
	if b := v.Brokers[0]; len(v.Brokers) != 1 || b.Error != "" || b.Disk.LogBytes <= 0 || v.Quorum.Controller != b.ID || len(v.Quorum.Voters) != 1 {
		t.Errorf("cluster: got broker %+v, quorum %+v", b, v.Quorum)
	}
	if !slices.ContainsFunc(v.Events, func(e event) bool { return e.Kind == kindTopic }) {
		t.Errorf("no event for the new topic: %+v", v.Events)
	}
}

func TestTieredTopic(t *testing.T) {
	t.Parallel()
	store := filepath.Join(t.TempDir(), "store")
	f := newFixture(t, brokertest.Start(t, "remote.log.storage.system.enable=true", "remote.log.storage.url=file://"+store,
		"remote.log.manager.task.interval.ms=10").Address())
	f.createTopic("plain", 1)
	if p := await[topicDetail](f, "topic?name=plain", nil).Partitions[0]; p.Tiered != nil {
		t.Errorf("a topic without tiered storage has %+v", p.Tiered)
	}
	_, err := f.admin().CreateTopic(t.Context(), 1, 1, map[string]*string{"remote.storage.enable": new("true"), "local.retention.ms": new("1")}, "tiered")
	f.must(err)
	produceUntil := func(isWanted func(*tieredView) bool) tieredView {
		f.must(f.client().ProduceSync(t.Context(), &kgo.Record{Topic: "tiered"}).FirstErr())
		return *await(f, "topic?name=tiered", func(d topicDetail) bool {
			return d.Partitions[0].Tiered != nil && isWanted(d.Partitions[0].Tiered)
		}).Partitions[0].Tiered
	}
	if v := produceUntil(func(v *tieredView) bool { return v.LocalStart == 1 }); v.TieredEnd != 1 || v.RemoteBytes <= 0 || v.LagBytes != 0 {
		t.Errorf("after the upload: got %+v", v)
	}
	f.must(os.RemoveAll(store))
	f.must(os.WriteFile(store, nil, 0o600))
	if v := produceUntil(func(v *tieredView) bool { return v.UploadError != "" }); v.TieredEnd != 1 || v.LagBytes <= 0 {
		t.Errorf("with a broken store: got %+v", v)
	}
}

// Paging in either direction yields every record once, in timestamp order.
func TestViewRecordPages(t *testing.T) {
	t.Parallel()
	const total = 230
	f := newFixture(t, "")
	f.createTopic("console-pages", 12)
	base := time.Now().Add(-time.Hour).Truncate(time.Second)
	var records []*kgo.Record
	for i := range total { // most records are in partition 0
		records = append(records, &kgo.Record{
			Topic: "console-pages", Partition: int32(max(0, i%40-28)), Value: []byte(strconv.Itoa(i)),
			Timestamp: base.Add(time.Duration(i) * time.Second),
		})
	}
	f.must(f.client().ProduceSync(t.Context(), records...).FirstErr())
	read := func(query string) (page recordsView, values []int) {
		page = await[recordsView](f, "records?name=console-pages&"+query, nil)
		for _, r := range page.Records {
			n, _ := strconv.Atoi(r.Value.Text)
			values = append(values, n)
		}
		return page, values
	}
	page, forward := read("from=start")
	var more []int
	for page.HasNewer {
		page, more = read("after=" + page.Newer)
		forward = append(forward, more...)
	}
	page, backward := read("")
	newest := page.Newer
	for page.HasOlder {
		page, more = read("before=" + page.Older)
		backward = append(more, backward...)
	}
	if len(forward) != total || !slices.IsSorted(forward) || !slices.Equal(forward, backward) || len(slices.Compact(forward)) != total {
		t.Errorf("forward: %v\nbackward: %v", forward, backward)
	}
	for query, want := range map[string]int{
		fmt.Sprint("from=@", base.Add(100*time.Second).UnixMilli()): 100, "partition=0&from=30": 41, "partition=1&from=-1": 229,
	} {
		if _, got := read(query); len(got) == 0 || got[0] != want {
			t.Errorf("%s: got %v, want %d first", query, got, want)
		}
	}
	for _, query := range []string{"tail=" + newest, "from=100000", fmt.Sprint("from=@", time.Now().UnixMilli())} {
		if _, got := read(query); got != nil {
			t.Errorf("%s: got %v, want nothing", query, got)
		}
	}
	if page, got := read("partition=0&tail=0:0"); int(page.Skipped)+len(got) != 174 || len(got) != pageRecords {
		t.Errorf("tail: got %d records and %d skipped, want %d of 174", len(got), page.Skipped, pageRecords)
	}
	for query, want := range map[string]string{"partition=12": "no partition 12", "from=soon": "invalid position", "after=x": "invalid cursor"} {
		if r := f.call("records?name=console-pages&"+query, "", nil); !strings.Contains(r.Error, want) {
			t.Errorf("%s: got error %q, want %q", query, r.Error, want)
		}
	}
}

// Each group has one member and has consumed one of three records. The next is an hour old.
func TestViewGroups(t *testing.T) {
	t.Parallel()
	const topic = "console-work"
	f := newFixture(t, "")
	f.createTopic(topic, 1)
	for _, age := range []time.Duration{2 * time.Hour, time.Hour, 0} {
		f.must(f.client().ProduceSync(t.Context(), &kgo.Record{Topic: topic, Timestamp: time.Now().Add(-age)}).FirstErr())
	}
	var offsets kadm.Offsets
	offsets.AddOffset(topic, 0, 1, -1)
	consume := func(options ...kgo.Opt) {
		f.client(append(options, kgo.ConsumeTopics(topic), kgo.DisableAutoCommit())...)
	}
	for protocol, join := range map[string]func(group string){
		"classic":  func(group string) { consume(kgo.ConsumerGroup(group)) },
		"consumer": func(group string) { consume(kgo.ConsumerGroup(group), kgo.ServerSideBalancer()) },
		"share":    func(group string) { f.joinShare(group, topic) },
		"streams":  func(group string) { f.joinStreams(group, topic) },
	} {
		name := "console <" + protocol + "> &+"
		if protocol == "share" {
			admin := f.admin()
			f.atCoordinator(name, func(*kgo.Broker) bool { // fails while the share coordinator loads
				altered, err := admin.AlterShareGroupOffsets(t.Context(), name, offsets)
				return errors.Join(err, altered.Error()) == nil
			})
		} else {
			f.must(f.admin().CommitAllOffsets(t.Context(), name, offsets))
		}
		await[any](f, "events", nil)
		join(name)
		g := await(f, "group?name="+url.QueryEscape(name), func(g groupView) bool {
			return len(g.Members) == 1 && slices.Equal(g.Members[0].Assignment[topic], []int32{0}) && g.State == stateStable &&
				g.Records > 0
		})
		if g.Protocol != protocol || g.Records != 2 || g.Seconds < 3600 || g.Seconds > 4200 || g.Partitions[0].Committed != 1 {
			t.Errorf("%s: got %+v, want a lag of 2 records and an hour", protocol, g)
		}
		await(f, "groups", func(v map[string][]groupSummary) bool {
			return slices.ContainsFunc(v["groups"], func(s groupSummary) bool { return s.Name == name && s.Records == 2 && s.MemberCount == 1 })
		})
		await(f, "events", func(v map[string][]event) bool {
			return slices.ContainsFunc(v["events"], func(e event) bool { return e.Text == "Rebalanced 1 group: "+name+" (1 member)" })
		})
	}
}

// atCoordinator calls try with the group's coordinator until it returns true.
func (f *fixture) atCoordinator(group string, try func(*kgo.Broker) bool) {
	c := f.client()
	coordinator := kadm.NewClient(c).FindGroupCoordinators(f.Context(), group)[group]
	f.must(coordinator.Err)
	for deadline := time.Now().Add(time.Minute); !try(c.Broker(int(coordinator.NodeID))); {
		if time.Now().After(deadline) {
			f.Fatalf("group %s: timed out", group)
		}
	}
}

func (f *fixture) joinShare(group, topic string) {
	r := &kmsg.ShareGroupHeartbeatRequest{GroupID: group, MemberID: "member", SubscribedTopicNames: []string{topic}}
	f.atCoordinator(group, func(b *kgo.Broker) bool {
		response, err := r.RequestWith(f.Context(), b)
		f.must(err)
		r.MemberEpoch = response.MemberEpoch
		return response.Assignment != nil && len(response.Assignment.TopicPartitions) > 0
	})
}

func (f *fixture) joinStreams(group, topic string) {
	r := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	r.Group, r.MemberID, r.ProcessID, r.RebalanceTimeoutMillis = group, "thread", new("process"), 60000
	r.ActiveTasks, r.StandbyTasks, r.WarmupTasks = []kmsg.TaskIDs{}, []kmsg.TaskIDs{}, []kmsg.TaskIDs{}
	r.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{
		Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{SubtopologyID: "0", SourceTopics: []string{topic}}},
	}
	f.atCoordinator(group, func(b *kgo.Broker) bool {
		response, err := r.RequestWith(f.Context(), b)
		f.must(err)
		f.must(kerr.ErrorForCode(response.ErrorCode))
		r.MemberEpoch, r.Topology = response.MemberEpoch, nil
		return len(response.ActiveTasks) > 0
	})
}

// The lag of a replica outside the ISR comes from its log end offset.
func TestViewOfALaggingReplica(t *testing.T) {
	t.Parallel()
	f := newFixture(t, "")
	f.createTopic("lagging", 1)
	f.must(f.client().ProduceSync(t.Context(), &kgo.Record{Topic: "lagging"}, &kgo.Record{Topic: "lagging"}).FirstErr())
	c := newConsole(testOptions(t, f.address))
	defer c.brokers.close()
	cluster := c.topology.get()
	f.must(cluster.err)
	// The only broker stands in for a follower whose leader has reached offset 5.
	d := &topicDetail{positions: make(map[replicaID]int64), Partitions: []partitionView{
		{End: 5, Replicas: []replicaView{{Broker: cluster.source.ID}}},
	}}
	c.measureReplicaLag(cluster, "lagging", d, &topicDetail{})
	if r := d.Partitions[0].Replicas[0]; r.Lag != 3 || r.IsBound {
		t.Errorf("got %+v, want an exact lag of 3; warnings %q", r, d.warnings)
	}
}
