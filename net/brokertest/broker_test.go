package brokertest_test

import (
	"context"
	"errors"
	"fmt"
	"go/parser"
	"go/token"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/brokertest"
)

// client returns a client of the broker that auto-creates topics.
func client(t testing.TB, broker *brokertest.Broker, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	c, err := kgo.NewClient(append([]kgo.Opt{kgo.SeedBrokers(broker.Address()), kgo.AllowAutoTopicCreation()}, options...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func record(value string) *kgo.Record { return &kgo.Record{Topic: "a", Value: []byte(value)} }

func send(t *testing.T, c *kgo.Client, value string) {
	t.Helper()
	if err := c.ProduceSync(t.Context(), record(value)).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

// read returns the first n records of the topic.
func read(t *testing.T, broker *brokertest.Broker, n int) (values []string) {
	t.Helper()
	c := client(t, broker, kgo.ConsumeTopics("a"))
	for len(values) < n {
		fetches := c.PollFetches(t.Context())
		if err := fetches.Err(); err != nil {
			t.Fatal(err)
		}
		for _, r := range fetches.Records() {
			values = append(values, string(r.Value))
		}
	}
	return values
}

func TestAcknowledgedRecordsSurviveEveryKindOfStop(t *testing.T) {
	broker := brokertest.Start(t)
	address := broker.Address()
	c := client(t, broker)
	ends := []func(){broker.Kill, broker.Stop, func() {}, func() { broker.Pause(); broker.Kill() }, func() { broker.Pause(); broker.Stop() }}
	for i, end := range ends {
		send(t, c, fmt.Sprint(i))
		end()
		broker.Restart()
	}
	if got := strings.Join(read(t, broker, len(ends)), " "); got != "0 1 2 3 4" {
		t.Errorf("read %s", got)
	}
	if broker.Address() != address {
		t.Errorf("the broker moved from %s to %s", address, broker.Address())
	}
}

func TestPausedBrokerRespondsWhenItResumes(t *testing.T) {
	broker := brokertest.Start(t)
	c := client(t, broker)
	send(t, c, "before")
	broker.Pause()
	acknowledged := make(chan error, 1)
	c.Produce(t.Context(), record("meanwhile"), func(_ *kgo.Record, err error) { acknowledged <- err })
	if err := c.Flush(expired(t)); err == nil {
		t.Error("a paused broker acknowledged a record")
	}
	select {
	case err := <-acknowledged:
		t.Errorf("a paused broker responded: %v", err)
	default:
	}
	broker.Resume()
	if err := <-acknowledged; err != nil {
		t.Error(err)
	}
}

func TestBrokersKnowNothingOfEachOther(t *testing.T) {
	one, other := brokertest.Start(t), brokertest.Start(t, "auto.create.topics.enable=false")
	send(t, client(t, one), "here")
	err := client(t, other, kgo.UnknownTopicRetries(0)).ProduceSync(t.Context(), record("there")).FirstErr()
	if err == nil {
		t.Error("the config has no effect, or the brokers share topics")
	}
}

// recordingTB records test failures instead of reporting them.
type recordingTB struct {
	testing.TB
	failures []string
}

func (f *recordingTB) Helper() {}

func (f *recordingTB) Errorf(format string, arguments ...any) {
	f.failures = append(f.failures, fmt.Sprintf(format, arguments...))
}

func (f *recordingTB) Fatalf(format string, arguments ...any) {
	f.Errorf(format, arguments...)
	panic(errFatal)
}

func (f *recordingTB) Fatal(arguments ...any) { f.Fatalf("%s", fmt.Sprint(arguments...)) }

var errFatal = errors.New("fatal")

func TestWhatIsWrongFailsTheTest(t *testing.T) {
	for _, c := range []struct {
		does func(t testing.TB)
		want string
	}{
		{func(t testing.TB) { brokertest.Start(t, "num.partitions") }, "num.partitions is not a config; want key=value"},
		{func(t testing.TB) { brokertest.Start(t, "num.partition=3") }, "num.partitions"},
		{func(t testing.TB) { brokertest.Start(t, "log.dirs=/dev/null/x") }, "the broker failed to start"},
		{func(t testing.TB) { b := brokertest.Start(t); b.Kill(); b.Pause() }, "the broker is not running; call Restart first"},
	} {
		f := &recordingTB{TB: t}
		func() {
			defer func() {
				if cause := recover(); cause != nil && cause != any(errFatal) {
					panic(cause)
				}
			}()
			c.does(f)
		}()
		if len(f.failures) != 1 || !strings.Contains(f.failures[0], c.want) {
			t.Errorf("got failures %q, want %q", f.failures, c.want)
		}
	}
}

// TestTheDocumentationIsTheExample checks that the snippet in the package comment matches the test
// that runs it.
func TestTheDocumentationIsTheExample(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "doc.go", nil, parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}
	var snippet []string
	for line := range strings.Lines(file.Doc.Text()) {
		if strings.HasPrefix(line, "\t") || len(snippet) > 0 && line == "\n" {
			snippet = append(snippet, strings.TrimPrefix(line, "\t"))
		} else if len(snippet) > 0 {
			break
		}
	}
	example, err := os.ReadFile("example_test.go")
	if err != nil {
		t.Fatal(err)
	}
	if text := strings.TrimSpace(strings.Join(snippet, "")); len(text) < 100 || !strings.Contains(string(example), text) {
		t.Errorf("the documentation shows\n%s\nwhich is not what example_test.go runs", text)
	}
}

func expired(t *testing.T) context.Context {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	return ctx
}

// BenchmarkStart measures the shortest test: a start, a topic, one record and the cleanup.
func BenchmarkStart(b *testing.B) {
	for b.Loop() {
		broker := brokertest.Start(b)
		c, err := kgo.NewClient(kgo.SeedBrokers(broker.Address()), kgo.ProducerLinger(0))
		if err != nil {
			b.Fatal(err)
		}
		if _, err := kadm.NewClient(c).CreateTopic(b.Context(), 1, 1, nil, "a"); err != nil {
			b.Fatal(err)
		}
		if err := c.ProduceSync(b.Context(), &kgo.Record{Topic: "a"}).FirstErr(); err != nil {
			b.Fatal(err)
		}
		c.Close()
		broker.Kill()
	}
}

// A response is lost and the client retries. The records are stored once, because the producer is
// idempotent.
func TestRequestsFailOnCommand(t *testing.T) {
	broker := brokertest.Start(t)
	c := client(t, broker)
	send(t, c, "first")
	lost := broker.Fail("Produce topic=a lose=answer times=1")
	refused := broker.Fail("Fetch topic=a error=NOT_LEADER_OR_FOLLOWER times=2")
	send(t, c, "second")
	if values := read(t, broker, 2); values[0] != "first" || values[1] != "second" {
		t.Errorf("%q are stored", values)
	}
	if lost() != 1 || refused() != 2 {
		t.Errorf("%d responses were lost and %d fetches rejected", lost(), refused())
	}
}

// After any injected fault the broker recovers with all acknowledged records.
func TestTheBrokerFailsOnCommand(t *testing.T) {
	broker := brokertest.Start(t)
	c := client(t, broker)
	send(t, c, "0")
	for i, words := range []string{"kill", "broker=1 pause", "cut", "disk=fails", "stop"} {
		broker.Fail(words)
		acknowledged := make(chan error, 1)
		c.Produce(t.Context(), record(fmt.Sprint(i+1)), func(_ *kgo.Record, err error) { acknowledged <- err })
		if err := c.Flush(expired(t)); err == nil {
			t.Errorf("%s: a record is acknowledged", words)
		}
		broker.Fail("back")
		if err := <-acknowledged; err != nil {
			t.Errorf("%s: %v", words, err)
		}
	}
	if got := strings.Join(read(t, broker, 6), " "); got != "0 1 2 3 4 5" {
		t.Errorf("read %s", got)
	}
}

// A full disk rejects new files. Existing ones stay writable, and nothing is corrupted.
func TestADiskIsFullOnCommand(t *testing.T) {
	broker := brokertest.Start(t)
	c := client(t, broker)
	send(t, c, "before")
	full := broker.Fail("disk=full")
	// The journal may meet the full disk at any time, and the next record then waits until it is back.
	acknowledged := make(chan error, 1)
	acknowledged <- nil
	for i, tick := 0, time.Tick(time.Millisecond); full() == 0; {
		select {
		case <-tick:
		case err := <-acknowledged:
			if i++; err != nil || i > 100 {
				t.Fatalf("record %d of 900 kB: got error %v, want the disk to be full", i, err)
			}
			large := &kgo.Record{Topic: "b", Value: make([]byte, 900_000)}
			c.Produce(t.Context(), large, func(_ *kgo.Record, err error) { acknowledged <- err })
		}
	}
	broker.Fail("back")
	if err := <-acknowledged; err != nil {
		t.Error(err)
	}
	send(t, c, "after")
	if got := strings.Join(read(t, broker, 2), " "); got != "before after" {
		t.Errorf("read %s", got)
	}
}

func TestTieredStorage(t *testing.T) {
	broker := brokertest.Start(t, "remote.log.storage.system.enable=true", "remote.log.storage.url=file://"+t.TempDir(),
		"remote.log.manager.task.interval.ms=10")
	c := client(t, broker)
	admin := kadm.NewClient(c)
	configs := map[string]*string{"remote.storage.enable": new("true"), "local.retention.ms": new("1")}
	if _, err := admin.CreateTopic(t.Context(), 1, 1, configs, "a"); err != nil {
		t.Fatal(err)
	}
	send(t, c, "evicted")
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	for localStart := int64(0); localStart < 1; {
		starts, err := admin.ListLocalLogStartOffsets(ctx, "a")
		if err != nil {
			t.Fatalf("waiting for the eviction: %v", err)
		}
		localStart = starts["a"][0].Offset
	}
	broker.Kill()
	broker.Restart()
	if got := read(t, broker, 1); got[0] != "evicted" {
		t.Errorf("got %q, want the evicted record", got)
	}
}
