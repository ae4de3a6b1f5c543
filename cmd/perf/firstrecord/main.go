// Command firstrecord starts a broker, and measures the time until a consumer group has received a
// record that was produced to a new topic. It then kills the broker, and prints three times in
// milliseconds: until the record was acknowledged, until it was consumed, and the broker's CPU
// time.
//
//	firstrecord HOST:PORT COMMAND [ARGUMENT...]
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/fuzz/harness"
)

const timeout = 2 * time.Minute

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: firstrecord HOST:PORT COMMAND [ARGUMENT...]")
		os.Exit(2)
	}
	if err := run(os.Args[1], exec.Command(os.Args[2], os.Args[3:]...)); err != nil {
		fmt.Fprintln(os.Stderr, "firstrecord:", err)
		os.Exit(1)
	}
}

func run(address string, command *exec.Cmd) error {
	dir, err := os.MkdirTemp("", "firstrecord-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	ctx, fail := context.WithCancelCause(context.Background())
	defer time.AfterFunc(timeout, func() { fail(context.DeadlineExceeded) }).Stop()
	start := time.Now()
	broker, err := harness.Start(command, harness.Options{Name: "the broker", LogFile: filepath.Join(dir, "log"), Fail: fail})
	if err != nil {
		return err
	}
	produced, consumed, err := roundTrip(ctx, address)
	broker.Kill()
	if err = cmp.Or(context.Cause(ctx), err); err != nil {
		return fmt.Errorf("%w; the broker's output:\n%s", err, broker.Log())
	}
	fmt.Println(produced.Sub(start).Milliseconds(), consumed.Sub(start).Milliseconds(), broker.Usage().CPU.Milliseconds())
	return nil
}

// roundTrip returns when a record was acknowledged and when it was consumed. The client retries
// quickly, so that its backoff does not count against a broker.
func roundTrip(ctx context.Context, address string) (produced, consumed time.Time, err error) {
	err = harness.Poll(ctx, 2*time.Millisecond, timeout, func() error {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
	if err != nil {
		return produced, consumed, err
	}
	client, err := kgo.NewClient(
		kgo.SeedBrokers(address), kgo.AllowAutoTopicCreation(), kgo.ConsumerGroup("first"), kgo.ProducerLinger(0),
		kgo.RetryBackoffFn(func(int) time.Duration { return 10 * time.Millisecond }), kgo.MetadataMinAge(10*time.Millisecond),
		kgo.UnknownTopicRetries(-1), kgo.RequestRetries(10_000),
	)
	if err != nil {
		return produced, consumed, err
	}
	defer client.Close()
	if err := client.ProduceSync(ctx, &kgo.Record{Topic: "first", Value: []byte("record")}).FirstErr(); err != nil {
		return produced, consumed, err
	}
	produced = time.Now()
	client.AddConsumeTopics("first")
	for ctx.Err() == nil {
		if records := client.PollFetches(ctx).Records(); len(records) > 0 {
			if string(records[0].Value) != "record" {
				err = errors.New("consumed another record")
			}
			return produced, time.Now(), err
		}
	}
	return produced, consumed, ctx.Err()
}
