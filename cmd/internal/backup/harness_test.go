package backup_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/access"
	"barnabas/cmd/internal/backup"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/cli/clitest"
	"barnabas/cmd/internal/cluster"
	"barnabas/cmd/internal/doctor"
	"barnabas/cmd/internal/restore"
	"barnabas/cmd/internal/topic"
	"barnabas/net/brokertest"
)

const smallJournal = "journal.segment.bytes=4194304"

type dialer = func(address string, timeout time.Duration) (net.Conn, error)

// result is the outcome of a command.
type result struct {
	code           int
	stdout, stderr string

	Point       string `json:"point"`
	Bytes       int64  `json:"bytes"`
	CopiedBytes int64  `json:"copied_bytes"`
}

func runWith(dial dialer, args ...string) result {
	h := clitest.New(backup.Command(), restore.Command(), topic.Command(), doctor.RecoverDirectoryCommand(),
		access.UserCommand(), access.ACLCommand(), access.QuotaCommand(), cluster.Command())
	h.Dial, h.Environ = dial, s3Keys
	r := result{code: h.Run(args), stdout: h.Out.String(), stderr: h.Err.String()}
	_ = json.Unmarshal([]byte(r.stdout), &r) // only some commands print JSON
	return r
}

func run(args ...string) result { return runWith(cli.DialTCP, args...) }

// expect requires the exit code, and each text in the output.
func (r result) expect(t testing.TB, code int, texts ...string) result {
	t.Helper()
	if r.code != code {
		t.Fatalf("exit code: got %d, want %d\n%s%s", r.code, code, r.stdout, r.stderr)
	}
	for _, text := range texts {
		if !strings.Contains(r.stdout+r.stderr, text) {
			t.Fatalf("the output lacks %q:\n%s%s", text, r.stdout, r.stderr)
		}
	}
	return r
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startRestored restores a point, and starts a broker on it.
func startRestored(t *testing.T, target, point string, configs ...string) *brokertest.Broker {
	t.Helper()
	data := t.TempDir()
	run("restore", "--from", target, "--point", point, "--data", data, "--set", smallJournal).expect(t, 0)
	return brokertest.Start(t, append(configs, "log.dirs="+data)...)
}

func connect(t testing.TB, b *brokertest.Broker, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(b.Address()))...)
	check(t, err)
	t.Cleanup(client.Close)
	return client
}

// readCommitted returns the committed records of a topic, whose partitions must end with a record or
// a marker. It waits for the open transactions.
func readCommitted(t *testing.T, b *brokertest.Broker, topic string) (records []*kgo.Record) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	client := connect(t, b, kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
	ends, err := kadm.NewClient(client).ListEndOffsets(ctx, topic)
	check(t, err)
	check(t, ends.Error())
	reached := map[int32]int64{}
	for index, end := range ends[topic] {
		for reached[index] < end.Offset {
			fetches := client.PollFetches(ctx)
			check(t, fetches.Err())
			for _, r := range fetches.Records() {
				reached[r.Partition] = r.Offset + 1
				if !r.Attrs.IsControl() {
					records = append(records, r)
				}
			}
		}
	}
	return records
}

// table has the offset and the value of each key's last record.
type table map[string]string

func (tb table) apply(offset int64, key, value []byte) {
	tb[string(key)] = fmt.Sprintf("%.12s@%d", value, offset)
	if value == nil {
		delete(tb, string(key))
	}
}

func readTable(t *testing.T, b *brokertest.Broker, topic string) table {
	t.Helper()
	tb := table{}
	for _, r := range readCommitted(t, b, topic) {
		tb.apply(r.Offset, r.Key, r.Value)
	}
	return tb
}
