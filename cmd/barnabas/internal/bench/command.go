package bench

import (
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/client"
	"barnabas/cmd/barnabas/internal/configs"
	"barnabas/cmd/barnabas/internal/records"
	"barnabas/core/config"
)

const help = `produce (the default) sends records, e2e also reads them, consume reads what it has written before. It makes a topic of its
own and deletes it afterwards.

With --rate there is a fixed schedule, and a latency begins when a record was due, whether or not its producer got round to
it: a broker that stalls does not hide the records that had to wait. Without --rate a latency is mostly waiting in the
producer's own buffer; --outstanding 1 sends one record at a time, and a latency is the way there and back.

A load generator on the broker's own machine takes part of what it measures. With --prepared it takes little: batches are made
before the run and sent again and again, and of what is read only their headers are looked at. --server-pid tells what the broker
used meanwhile (Linux). Throughput and latencies are of the time after the warm-up; consume has none.

Exit codes: 0 done, 1 failed, or a record was not acknowledged or not read, 2 wrong usage.
`

const commandPath = "barnabas bench"

// preparedGCPercent is the GOGC value for --prepared. The live heap is tiny and every fetch
// response is a new allocation, so by default the client would collect after every second response
// and be slower than the broker.
const preparedGCPercent = 400

// commandFlags are the flags of "barnabas bench".
type commandFlags struct {
	client.ClusterFlags
	partitions, replicas, recordBytes int
	producers, consumers              int
	outstanding                       int
	rate                              float64
	duration, warmup, linger          time.Duration
	prefill                           int64
	acks, codec, payload              string
	batchBytes                        int32
	serverPID                         int
	shareGroup                        string
	config                            []string
	keep, prepared                    bool
}

func prepare(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f commandFlags
	f.Register(p, flags)
	flags.IntVar(&f.partitions, "partitions", 4, "partitions of the topic")
	flags.IntVar(&f.replicas, "replication-factor", 1, "replicas of each")
	flags.StringArrayVarP(&f.config, "config", "c", nil, "a setting of the topic as `key=value`, may be repeated")
	flags.IntVar(&f.recordBytes, "record-bytes", 1024, "bytes of each value")
	flags.StringVar(&f.payload, "payload", "random", "random values, or text, which compresses well")
	flags.IntVar(&f.producers, "producers", 1, "clients that send")
	flags.IntVar(&f.consumers, "consumers", 1, "clients that read")
	flags.Float64Var(&f.rate, "rate", 0, "records a second of all producers together, on a fixed schedule; 0: as fast as they may")
	flags.IntVar(&f.outstanding, "outstanding", 10_000, "records a producer may have sent and not acknowledged")
	cli.DurationVar(flags, &f.duration, "duration", 10*time.Second, "how long to measure; consume ends earlier when all is read")
	cli.DurationVar(flags, &f.warmup, "warmup", time.Second, "how long to run before that")
	cli.DurationVar(flags, &f.linger, "linger", 5*time.Millisecond, "how long a producer waits for more records before a batch leaves")
	flags.Int64Var(&f.prefill, "prefill-bytes", 256<<20, "bytes of values to write before consuming")
	flags.StringVar(&f.shareGroup, "share", "", "consume as a share `GROUP` with as many members as --consumers; the group is made, and deleted afterwards")
	flags.StringVar(&f.acks, "acks", "all", "who has to have a record before it is acknowledged: all, 1 (the leader), 0 (nobody)")
	flags.StringVarP(&f.codec, "compression", "z", "none", "none, gzip, snappy, lz4 or zstd")
	flags.Int32Var(&f.batchBytes, "batch-bytes", 1_000_000, "the largest batch to send, in bytes")
	flags.IntVar(&f.serverPID, "server-pid", 0, "the broker's process, to say what it used")
	flags.BoolVar(&f.prepared, "prepared", false, "make batches before the run, and don't look at records that are read, so that the client uses little CPU")
	flags.BoolVar(&f.keep, "keep", false, "do not delete the topic")
	return func() int {
		mode := Produce
		if flags.NArg() > 0 {
			mode = Mode(flags.Arg(0))
		}
		if err := errors.Join(f.validate(mode), rejectExtraModes(flags)); err != nil {
			return p.FailUsage(commandPath, err)
		}
		return runCommand(p, f, mode)
	}
}

func rejectExtraModes(flags *pflag.FlagSet) error {
	if flags.NArg() > 1 {
		return cli.Usagef("one mode at a time")
	}
	return nil
}

func (f *commandFlags) validate(mode Mode) error {
	for _, x := range []struct {
		flag        string
		n           int
		least, most int
	}{
		{"partitions", f.partitions, 1, 100_000},
		{"replication-factor", f.replicas, 1, 1<<15 - 1},
		{"record-bytes", f.recordBytes, 8, int(f.batchBytes)},
		{"producers", f.producers, 1, 10_000},
		{"consumers", f.consumers, 1, 10_000},
		{"outstanding", f.outstanding, 1, 1 << 30},
		{"server-pid", f.serverPID, 0, 1<<31 - 1},
	} {
		if x.n < x.least || x.n > x.most {
			return cli.Usagef("--%s %d is out of bounds: take %d to %d", x.flag, x.n, x.least, x.most)
		}
	}
	if f.duration <= 0 || f.warmup < 0 || !(f.rate >= 0 && f.rate <= 1e9) || f.prefill < 1 {
		return cli.Usagef("--duration and --prefill-bytes are more than 0, --warmup and --rate no less")
	}
	if modes := []string{"produce", "consume", "e2e"}; !slices.Contains(modes, string(mode)) {
		return cli.Usagef("there is no bench %q; the nearest is %s %s", mode, commandPath, config.Nearest(string(mode), modes))
	}
	if f.shareGroup != "" && (mode != Consume || f.prepared) {
		return cli.Usagef("--share is for consume, and goes without --prepared")
	}
	if f.prepared && mode == EndToEnd {
		return cli.Usagef("--prepared is for produce and consume: in e2e each record says when it was sent")
	}
	return errors.Join(cli.OneOf("payload", f.payload, "random", "text"), f.Load())
}

func runCommand(p *cli.Program, f commandFlags, mode Mode) int {
	producerFlags := records.ProduceFlags{
		ClusterFlags: f.ClusterFlags, Codec: f.codec, Acks: f.acks, BatchBytes: f.batchBytes, Linger: f.linger, Partition: 0,
	}
	topic := "barnabas-bench-" + strconv.Itoa(os.Getpid()) + "-" + strconv.FormatInt(time.Now().UnixMilli(), 36)
	options, err := producerFlags.Options(topic)
	topicConfigs, errConfigs := configs.ParseTopicConfigs(f.config)
	if err = errors.Join(err, errConfigs); err != nil {
		return p.FailUsage(commandPath, err)
	}
	if f.serverPID > 0 {
		if _, err := ReadProcessUsage(f.serverPID); err != nil {
			return p.Fail(commandPath, err)
		}
	}
	s, err := f.OpenSession()
	if err != nil {
		return p.Fail(commandPath, err)
	}
	defer s.Close()
	created, err := s.Admin.CreateTopic(s.Ctx, int32(f.partitions), int16(f.replicas), topicConfigs, topic)
	if err != nil {
		return p.Fail(commandPath, fmt.Errorf("topic %s: %w", topic, client.BrokerError(err, created.ErrMessage)))
	}
	if !f.keep {
		defer deleteTopic(p, s, topic)
	}
	if f.shareGroup != "" {
		if err := createShareGroup(s, f.shareGroup); err != nil {
			return p.Fail(commandPath, fmt.Errorf("group %s: %w", f.shareGroup, err))
		}
		defer deleteShareGroup(p, s, f.shareGroup)
	}
	summary := report{Mode: string(mode), flags: &f, Durability: describeDurability(&f.ClusterFlags)}
	progress := p.NewProgress("records")
	plan := Plan{
		Mode: mode, Topic: topic, Partitions: f.partitions, RecordBytes: f.recordBytes, Compressible: f.payload == "text",
		Producers: f.producers, Consumers: f.consumers, Outstanding: f.outstanding, Rate: f.rate, Duration: f.duration, Warmup: f.warmup, PrefillBytes: f.prefill, ShareGroup: f.shareGroup,
		NewProducer: func(more ...kgo.Opt) (*kgo.Client, error) {
			return f.NewClient(append(more, options...)...)
		},
		NewConsumer:   func(more ...kgo.Opt) (*kgo.Client, error) { return f.NewClient(more...) },
		Progress:      func(n int64, what string) { progress.Show(fmt.Sprintf("%d records %s", n, what)) },
		OnWindowStart: func() { summary.server.begin(f.serverPID) },
		OnWindowEnd:   func() { summary.server.end(f.serverPID) },
	}
	if f.prepared {
		plan.Prepared = &Prepared{BatchBytes: int(f.batchBytes), Codec: records.Codecs[f.codec], Acks: acksValues[f.acks]}
		if os.Getenv("GOGC") == "" {
			defer debug.SetGCPercent(debug.SetGCPercent(preparedGCPercent))
		}
	}
	result, err := Run(s.Ctx, plan)
	progress.Clear()
	if s.Ctx.Err() != nil {
		err = records.ErrInterrupted
	}
	if err != nil {
		return p.Fail(commandPath, fmt.Errorf("it was cut short: %w", err))
	}
	summary.setResult(result)
	code := p.Print(summary.format(f.JSON()))
	if result.FirstError != nil || result.Errors > 0 {
		err := fmt.Errorf("%d records of the window did not arrive", result.Errors)
		if result.FirstError != nil {
			err = fmt.Errorf("%w; the first error: %s", err, records.DescribeProduceError(result.FirstError))
		}
		return p.Fail(commandPath, err)
	}
	return code
}

// acksValues maps --acks to the value in a produce request.
var acksValues = map[string]int16{"all": -1, "-1": -1, "1": 1, "0": 0}

// deleteTopic deletes the benchmark's topic, even after an interrupt.
func deleteTopic(p *cli.Program, s *client.Session, topic string) {
	ctx, cancel := client.CleanupContext(s.Ctx)
	defer cancel()
	if _, err := s.Admin.DeleteTopic(ctx, topic); err != nil {
		p.Logf("warning: topic %s is left: %v", topic, err)
	}
}

// describeDurability returns the first broker's durability config, or "" if it is unknown.
func describeDurability(f *client.ClusterFlags) string {
	a, err := f.Connect()
	if err != nil {
		return ""
	}
	defer a.Close()
	image, err := a.Metadata([]string{})
	if err != nil || len(image.Brokers) == 0 {
		return ""
	}
	durability, _, _ := a.Durability(image.Brokers[0].NodeId) // empty after an error
	return durability
}

// Command returns the "bench" command.
func Command() *cli.Command {
	return &cli.Command{
		Name:        "bench",
		Short:       "put a load on a broker, and measure it",
		Usage:       "[produce|consume|e2e] [flags]",
		Long:        help,
		AcceptsArgs: true,
		Prepare:     prepare,
	}
}
