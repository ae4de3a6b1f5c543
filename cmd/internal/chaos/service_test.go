package chaos

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sr"
)

// serve runs a service of the given shape. With a directory as its argument, it counts its
// processes there, and misbehaves once the baselines are over.
func serve(shape string, arguments []string) {
	earlier := 0
	for len(arguments) > 0 && os.IsExist(os.Mkdir(filepath.Join(arguments[0], strconv.Itoa(earlier)), 0o700)) {
		earlier++
	}
	if shape == "lossy-shutdown" || shape == "lossy-revocation" || shape == "buffering" {
		serveBuffered(shape)
		return
	}
	if shape == "fenced" || shape == "unfenced" {
		serveTransactions(shape == "fenced")
		return
	}
	if shape == "latest" {
		serveFromTheEnd()
		return
	}
	if shape == "standby" { // the active instance holds the port
		lock, err := net.Listen("tcp", os.Getenv("LOCK"))
		for ; err != nil; lock, err = net.Listen("tcp", os.Getenv("LOCK")) {
			sleep(context.Background(), pollInterval)
		}
		defer lock.Close()
	}
	if address := os.Getenv("DATABASE"); address != "" {
		database, _ := net.Dial("tcp", address)
		defer database.Close()
	}
	if shape == "retry" {
		joined := make(chan struct{})
		onJoin := sync.OnceFunc(func() { close(joined) })
		go consume(shape, "retrier", []string{"retry"}, func(*kgo.Record) []string {
			if earlier > 0 {
				select {}
			}
			return []string{"invoices"}
		}, kgo.OnPartitionsAssigned(func(context.Context, *kgo.Client, map[string][]int32) { onJoin() }))
		<-joined
	}
	consume(shape, "billing", []string{"orders", "refunds"}, func(r *kgo.Record) []string {
		n, _ := strconv.Atoi(strings.TrimPrefix(string(r.Key), "record-"))
		switch {
		case shape == "lossy" && n == 20 && earlier > 0, shape == "lossy-later" && n == 20 && earlier > 1,
			shape == "filter" && n%2 == earlier:
			return nil
		case shape == "inbox" && os.Mkdir(filepath.Join(arguments[0], string(r.Key)), 0o700) != nil:
			return nil
		case shape == "deduplicating" && os.Mkdir(filepath.Join(os.Getenv(stateDirEnv), string(r.Key)), 0o700) != nil:
			return nil
		case shape == "fan-out" && (n != 20 || earlier < 2):
			return []string{"invoices", "invoices"}
		case shape == "holding" && n == 40 && earlier > 0:
			return []string{heldTopic}
		case shape == "sink":
			appendLine(filepath.Join(os.Getenv(stateDirEnv), "ledger"), r.Key)
			return nil
		case shape == "avro" && r.Value[0] != 0:
			panic("the input is not encoded")
		case shape == "retry" && n == 20:
			return []string{"retry"}
		case r.Topic == "refunds":
			return []string{"credits"}
		}
		return []string{"invoices"}
	})
}

// serveFromTheEnd starts at the end of each partition. The second instance joins late, and the first is
// then slow to find its offsets again.
func serveFromTheEnd() {
	const delay = 2 * time.Second
	isFirst, assignments := os.Getenv("BARNABAS_INSTANCE") == instanceName(1), 0
	if !isFirst {
		sleep(context.Background(), delay)
	}
	type offsets = map[string]map[int32]kgo.Offset
	consume("latest", "billing", []string{"orders"}, func(*kgo.Record) []string { return []string{"invoices"} },
		kgo.Balancers(kgo.RangeBalancer()), kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()),
		kgo.HeartbeatInterval(pollInterval), kgo.AdjustFetchOffsetsFn(func(ctx context.Context, o offsets) (offsets, error) {
			if assignments++; isFirst && assignments == 2 {
				sleep(ctx, delay)
			}
			return o, nil
		}))
}

// heldTopic stands for an invoice that is written long after its commit.
const heldTopic = "held"

// consume copies each record to the topics that route returns, and then commits it.
func consume(shape, group string, topics []string, route func(*kgo.Record) []string, options ...kgo.Opt) {
	ctx := context.Background()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")...),
		kgo.ConsumeTopics(topics...), kgo.ConsumerGroup(group), kgo.DisableAutoCommit(), kgo.ProducerLinger(0),
		kgo.MetadataMinAge(50*time.Millisecond), kgo.AllowAutoTopicCreation(), kgo.FetchMaxWait(500*time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 50 * time.Millisecond }))...)
	for hasCommitted := false; err == nil; {
		var outputs []*kgo.Record
		var workers sync.WaitGroup
		for r := range client.PollFetches(ctx).RecordsAll() {
			if shape == "pool" {
				workers.Add(1)
				client.Produce(ctx, &kgo.Record{Topic: "invoices", Key: r.Key}, func(*kgo.Record, error) {
					defer workers.Done()
					_ = client.CommitRecords(ctx, r) // is repeated below
				})
				continue
			}
			for n, topic := range route(r) {
				if topic == heldTopic {
					time.AfterFunc(8*quietPeriod, func() { client.Produce(ctx, &kgo.Record{Topic: "invoices", Key: r.Key}, nil) })
					continue
				}
				outputs = append(outputs, &kgo.Record{Topic: topic, Key: r.Key, Value: []byte(string(r.Value) + strings.Repeat(" ", n))})
			}
		}
		workers.Wait()
		if shape == "early" {
			_ = client.CommitUncommittedOffsets(ctx) // is repeated below
		}
		err = client.ProduceSync(ctx, outputs...).FirstErr()
		if err != nil && shape == "stopping" {
			select {}
		}
		if errors.Is(err, kerr.UnknownServerError) && strings.HasSuffix(shape, "dead-letters") {
			for at, r := range outputs {
				outputs[at] = &kgo.Record{Topic: "dead", Value: fmt.Appendf(nil, `{"failed":%s}`, r.Value)}
				if shape == "encoded-dead-letters" {
					outputs[at].Value = fmt.Appendf(nil, "%x", r.Value)
				}
			}
			err = client.ProduceSync(ctx, outputs...).FirstErr()
		}
		if file := map[string]string{"spooling": "spool", "logging": "service.log"}[shape]; err != nil && file != "" {
			for _, r := range outputs {
				appendLine(filepath.Join(os.Getenv(stateDirEnv), file), fmt.Appendf(nil, "%v: %s", err, r.Value))
			}
			err = nil
		}
		if shape == "lagging" && hasCommitted {
			continue
		}
		hasCommitted = true
		if err == nil || shape == "careless" {
			err = client.CommitUncommittedOffsets(ctx)
		}
	}
	fmt.Println(err)
	os.Exit(1)
}

// serveBuffered holds each poll's records back until the next poll, and abandons them in a rebalance
// and in its slow shutdown. The lossy shapes commit them in one of those.
func serveBuffered(shape string) {
	ctx := context.Background()
	running, stop := signal.NotifyContext(ctx, syscall.SIGTERM, os.Interrupt)
	defer stop()
	var mu sync.Mutex
	var held []*kgo.Record
	abandon := func(client *kgo.Client, commits bool) {
		mu.Lock()
		defer mu.Unlock()
		if commits {
			_ = client.CommitRecords(ctx, held...)
		}
		held = nil
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")...),
		kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("billing"), kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(),
		kgo.Balancers(kgo.RangeBalancer()), kgo.HeartbeatInterval(300*time.Millisecond), kgo.ProducerLinger(0),
		kgo.OnPartitionsRevoked(func(_ context.Context, client *kgo.Client, _ map[string][]int32) {
			abandon(client, shape == "lossy-revocation")
		}))
	if err != nil {
		panic(err)
	}
	defer client.CloseAllowingRebalance()
	for ; ; client.AllowRebalance() {
		limited, cancel := context.WithTimeout(running, 3*quietPeriod)
		polled := client.PollFetches(limited).Records()
		cancel()
		if running.Err() != nil {
			sleep(ctx, 3*defaultFaultDuration)
			abandon(client, shape == "lossy-shutdown")
			return
		}
		mu.Lock()
		for _, r := range held {
			client.Produce(ctx, &kgo.Record{Topic: "invoices", Key: r.Key}, nil)
		}
		_ = client.Flush(ctx)
		_ = client.CommitRecords(ctx, held...)
		held = polled
		mu.Unlock()
	}
}

// serveTransactions commits the offsets of each poll in the transaction of its outputs, and exits
// after any error. Only a fenced service sends its generation with the offsets.
func serveTransactions(isFenced bool) {
	ctx, id := context.Background(), os.Getenv("BARNABAS_INSTANCE")
	check := func(err error) {
		if err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")...),
		kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("billing"), kgo.TransactionalID(id), kgo.BlockRebalanceOnPoll(),
		kgo.Balancers(kgo.RangeBalancer()), kgo.HeartbeatInterval(300*time.Millisecond), kgo.SessionTimeout(5*time.Minute),
		kgo.FetchMaxWait(500*time.Millisecond), kgo.AlwaysRetryEOF())
	check(err)
	_, _, err = client.ProducerID(ctx) // aborts the transaction of a predecessor
	check(err)
	for ; ; client.AllowRebalance() {
		fetches := client.PollFetches(ctx)
		request := kmsg.NewPtrTxnOffsetCommitRequest()
		request.TransactionalID, request.Group = id, "billing"
		if isFenced {
			request.MemberID, request.Generation = client.GroupMetadata()
		}
		topic := kmsg.TxnOffsetCommitRequestTopic{Topic: "orders"}
		var outputs []*kgo.Record
		fetches.EachTopic(func(t kgo.FetchTopic) { topic.TopicID = t.TopicID })
		fetches.EachPartition(func(p kgo.FetchTopicPartition) {
			if n := len(p.Records); n > 0 {
				topic.Partitions = append(topic.Partitions,
					kmsg.TxnOffsetCommitRequestTopicPartition{Partition: p.Partition, Offset: p.Records[n-1].Offset + 1, LeaderEpoch: -1})
			}
			p.EachRecord(func(r *kgo.Record) { outputs = append(outputs, &kgo.Record{Topic: "invoices", Key: r.Key}) })
		})
		if len(outputs) == 0 {
			continue
		}
		check(client.BeginTransaction())
		check(client.ProduceSync(ctx, outputs...).FirstErr())
		request.ProducerID, request.ProducerEpoch, err = client.ProducerID(ctx)
		check(err)
		request.Topics = append(request.Topics, topic)
		response, err := request.RequestWith(ctx, client)
		check(err)
		for _, p := range response.Topics[0].Partitions {
			check(kerr.ErrorForCode(p.ErrorCode))
		}
		check(client.EndTransaction(ctx, kgo.TryCommit))
	}
}

func appendLine(path string, line []byte) {
	file, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		panic(err)
	}
	defer file.Close()
	_, _ = fmt.Fprintf(file, "%s\r\n", line)
}

func registerSchema() error {
	const order = `{"type":"record","name":"Order","fields":[{"name":"id","type":"string"},{"name":"number","type":"long"}]}`
	client, err := sr.NewClient(sr.URLs(os.Getenv("SCHEMA_REGISTRY_URL")))
	if err == nil {
		_, err = client.CreateSchema(context.Background(), "orders-value", sr.Schema{Schema: order})
	}
	return err
}
