package topicrestore_test

import (
	"context"
	"fmt"
	"hash/crc32"
	"maps"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/backup"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/cli/clitest"
	"barnabas/cmd/internal/topic"
	"barnabas/net/brokertest"
)

// site is a broker with the topic "orders", and its backup.
type site struct {
	*brokertest.Broker
	t       *testing.T
	client  *kgo.Client
	admin   *kadm.Client
	backups string
}

func newSite(t *testing.T, partitions int32, configs ...string) *site {
	t.Parallel()
	return startSite(t, nil, partitions, configs...)
}

func startSite(t *testing.T, brokerConfigs []string, partitions int32, configs ...string) *site {
	s := &site{t: t, backups: t.TempDir(), Broker: brokertest.Start(t, append(brokerConfigs,
		"offsets.topic.num.partitions=2", "transaction.state.log.num.partitions=1", "share.coordinator.state.topic.num.partitions=1",
		"group.initial.rebalance.delay.ms=0", "log.retention.check.interval.ms=10", "log.initial.task.delay.ms=0")...)}
	s.client = s.connect()
	s.admin = kadm.NewClient(s.client)
	s.create("orders", partitions, configs...)
	return s
}

func (s *site) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) connect(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(s.Address()), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DefaultProduceTopic("orders"),
		kgo.MetadataMinAge(10 * time.Millisecond), kgo.ProducerLinger(0), kgo.ProducerBatchMaxBytes(8 << 20),
	}, options...)...)
	s.check(err)
	s.t.Cleanup(client.Close)
	return client
}

func (s *site) create(name string, partitions int32, configs ...string) {
	args := []string{"topic", "create", name, "-p", fmt.Sprint(partitions)}
	for _, config := range configs {
		args = append(args, "-c", config)
	}
	s.run(args...).expect(0)
}

func (s *site) produce(client *kgo.Client, records ...*kgo.Record) {
	s.t.Helper()
	s.check(client.ProduceSync(s.t.Context(), records...).FirstErr())
}

// write produces one batch with these values to partition 0.
func (s *site) write(client *kgo.Client, values ...string) {
	s.t.Helper()
	var records []*kgo.Record
	for _, value := range values {
		records = append(records, kgo.StringRecord(value))
	}
	s.produce(client, records...)
}

// writeBatches produces records to each partition, of which a restore needs one batch each.
func (s *site) writeBatches(partitions int32, count int) {
	for partition := range partitions {
		for i := range count {
			s.produce(s.client, &kgo.Record{Partition: partition, Key: fmt.Append(nil, i), Value: make([]byte, 300<<10)})
		}
	}
}

func (s *site) commit(group string, partition int32, offset int64) {
	s.t.Helper()
	s.check(s.admin.CommitAllOffsets(s.t.Context(), group, kadm.Offsets{
		"orders": {partition: {Topic: "orders", Partition: partition, At: offset, LeaderEpoch: -1, Metadata: "note"}},
	}))
}

func (s *site) backUp() { s.run("backup", "--to", s.backups).expect(0) }

// lose backs the cluster up and deletes the topic. It returns the records that were in it.
func (s *site) lose() []string {
	records := s.read("orders")
	s.backUp()
	s.run("topic", "delete", "orders", "--yes").expect(0)
	return records
}

// result is the outcome of a command.
type result struct {
	t      *testing.T
	code   int
	output string
}

func (s *site) harness() *clitest.Harness {
	h := clitest.New(backup.Command(), topic.Command())
	h.Dial = cli.DialTCP
	return h
}

func (s *site) runIn(h *clitest.Harness, args ...string) result {
	code := h.Run(append(slices.Clone(args), "-b", s.Address()))
	return result{s.t, code, h.Out.String() + h.Err.String()}
}

func (s *site) run(args ...string) result { return s.runIn(s.harness(), args...) }

func (s *site) restoreIn(h *clitest.Harness, flags ...string) result {
	return s.runIn(h, append([]string{"topic", "restore", "orders", "--from", s.backups}, flags...)...)
}

func (s *site) restore(flags ...string) result { return s.restoreIn(s.harness(), flags...) }

// expect requires the exit code, and each text in the output.
func (r result) expect(code int, texts ...string) {
	r.t.Helper()
	if r.code != code {
		r.t.Fatalf("exit code: got %d, want %d\n%s", r.code, code, r.output)
	}
	for _, text := range texts {
		if !strings.Contains(r.output, text) {
			r.t.Fatalf("the output lacks %q:\n%s", text, r.output)
		}
	}
}

// interceptedConn calls a function before each request, and fails if that returns false.
type interceptedConn struct {
	net.Conn
	allows func(key kmsg.Key) bool
}

func (c interceptedConn) Write(p []byte) (int, error) {
	if !c.allows(kmsg.Key(p[5])) { // after the size, and the key's high byte
		return 0, net.ErrClosed
	}
	return c.Conn.Write(p)
}

// intercepted returns a program that calls allows before each request.
func (s *site) intercepted(allows func(key kmsg.Key) bool) *clitest.Harness {
	h := s.harness()
	h.Dial = func(address string, timeout time.Duration) (net.Conn, error) {
		conn, err := cli.DialTCP(address, timeout)
		return interceptedConn{conn, allows}, err
	}
	return h
}

// consume returns all records of a topic by partition, including aborted ones.
func (s *site) consume(name string) (records []*kgo.Record) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*time.Minute)
	defer cancel()
	client := s.connect(kgo.ConsumeTopics(name), kgo.KeepControlRecords())
	defer client.Close()
	starts, err := kadm.NewClient(client).ListStartOffsets(ctx, name)
	s.check(err)
	ends, err := kadm.NewClient(client).ListEndOffsets(ctx, name)
	s.check(err)
	s.check(ends.Error())
	reached := map[int32]int64{}
	for index, end := range ends[name] {
		for max(reached[index], starts[name][index].Offset) < end.Offset {
			fetches := client.PollFetches(ctx)
			s.check(fetches.Err())
			for _, r := range fetches.Records() {
				reached[r.Partition] = r.Offset + 1
				if !r.Attrs.IsControl() {
					records = append(records, r)
				}
			}
		}
	}
	slices.SortStableFunc(records, func(a, b *kgo.Record) int { return int(a.Partition - b.Partition) })
	return records
}

// read describes everything that a restore keeps of each record.
func (s *site) read(name string) (lines []string) {
	for _, r := range s.consume(name) {
		lines = append(lines, fmt.Sprintf("%d %#v %t/%d/%x %#v %d",
			r.Partition, r.Key, r.Value == nil, len(r.Value), crc32.ChecksumIEEE(r.Value), r.Headers, r.Timestamp.UnixMilli()))
	}
	return lines
}

func (s *site) expectRecords(name string, want []string) {
	s.t.Helper()
	if got := s.read(name); !slices.Equal(got, want) {
		s.t.Fatalf("records of %s: got %d, want %d\ngot  %.2000s\nwant %.2000s", name, len(got), len(want), fmt.Sprint(got), fmt.Sprint(want))
	}
}

func (s *site) expectValues(name string, want ...string) {
	s.t.Helper()
	var got []string
	for _, r := range s.consume(name) {
		got = append(got, string(r.Value))
	}
	if !slices.Equal(got, want) {
		s.t.Fatalf("values of %s: got %q, want %q", name, got, want)
	}
}

// expectConfigs requires exactly these overrides.
func (s *site) expectConfigs(name string, want ...string) {
	s.t.Helper()
	described, err := s.admin.DescribeTopicConfigs(s.t.Context(), name)
	s.check(err)
	var got []string
	for _, c := range described[0].Configs {
		if c.Source == kmsg.ConfigSourceDynamicTopicConfig {
			got = append(got, c.Key+"="+c.MaybeValue())
		}
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		s.t.Fatalf("configs of %s: got %q, want %q", name, got, want)
	}
}

func (s *site) expectOffsets(group, name string, want map[int32]int64) {
	s.t.Helper()
	offsets, err := kadm.NewClient(s.connect()).FetchOffsets(s.t.Context(), group)
	s.check(err)
	got := map[int32]int64{}
	for partition, o := range offsets[name] {
		got[partition] = o.At
	}
	if !maps.Equal(got, want) {
		s.t.Fatalf("offsets of group %s in %s: got %v, want %v", group, name, got, want)
	}
}

func (s *site) expectNoTopic(name string) {
	s.t.Helper()
	s.run("topic", "describe", name).expect(1, "does not exist")
}
