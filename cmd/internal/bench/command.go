package bench

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/configs"
	"barnabas/cmd/internal/gctune"
	"barnabas/cmd/internal/records"
	"barnabas/core/config"
)

const help = `Modes: produce (the default) sends records, e2e also consumes them, and consume reads records that
it wrote beforehand. The command creates its own topic and deletes it afterwards.

With --rate, records are sent on a fixed schedule and latency is measured from each record's
scheduled time, so a broker stall does not hide the records that it delayed. Without --rate,
latency is mostly time in the producer's buffer. --outstanding 1 sends one record at a time and
measures the round trip.

A load generator on the broker's machine competes with the broker for CPU. --prepared minimizes
that: batches are built once and resent, and only the headers of fetched batches are parsed.
--server-pid reports the broker's CPU and memory use (Linux). Throughput and latency exclude the
warm-up; consume has no warm-up.

Exit codes: 0 success, 1 failure or a record was not acknowledged or consumed, 2 usage error.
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
	flags.IntVar(&f.partitions, "partitions", 4, "number of partitions")
	flags.IntVar(&f.replicas, "replication-factor", 1, "replicas per partition")
	flags.StringArrayVarP(&f.config, "config", "c", nil, "topic config as `key=value` (repeatable)")
	flags.IntVar(&f.recordBytes, "record-bytes", 1024, "size of each value in bytes")
	flags.StringVar(&f.payload, "payload", "random", "`kind` of values: random, or text, which compresses well")
	flags.IntVar(&f.producers, "producers", 1, "number of producers")
	flags.IntVar(&f.consumers, "consumers", 1, "number of consumers")
	flags.Float64Var(&f.rate, "rate", 0, "total records per second, on a fixed schedule (default: unlimited)")
	flags.IntVar(&f.outstanding, "outstanding", 10_000, "maximum unacknowledged records per producer")
	cli.DurationVar(flags, &f.duration, "duration", 10*time.Second, "how long to measure; consume stops earlier once it has read everything")
	cli.DurationVar(flags, &f.warmup, "warmup", time.Second, "how long to run before measuring")
	cli.DurationVar(flags, &f.linger, "linger", 5*time.Millisecond, "how long a producer waits to fill a batch")
	flags.Int64Var(&f.prefill, "prefill-bytes", 256<<20, "value bytes to write before consuming")
	flags.StringVar(&f.shareGroup, "share", "", "consume with a temporary share `GROUP` of --consumers members")
	flags.StringVar(&f.acks, "acks", "all", "required `acks`: all, 1 (the leader) or 0 (none)")
	flags.StringVarP(&f.codec, "compression", "z", "none", "compression `codec`: none, gzip, snappy, lz4 or zstd")
	flags.Int32Var(&f.batchBytes, "batch-bytes", 1_000_000, "maximum batch size in bytes")
	flags.IntVar(&f.serverPID, "server-pid", 0, "`PID` of the broker, to report its CPU and memory use")
	flags.BoolVar(&f.prepared, "prepared", false, "use pre-built batches and skip decoding, so that the client needs little CPU")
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
		return cli.Usagef("specify at most one mode")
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
			return cli.Usagef("--%s %d is out of range: must be %d to %d", x.flag, x.n, x.least, x.most)
		}
	}
	if f.duration <= 0 || f.warmup < 0 || !(f.rate >= 0 && f.rate <= 1e9) || f.prefill < 1 {
		return cli.Usagef("--duration and --prefill-bytes must be positive; --warmup and --rate must not be negative")
	}
	if modes := []string{"produce", "consume", "e2e"}; !slices.Contains(modes, string(mode)) {
		return cli.Usagef("unknown mode %q; did you mean %s %s?", mode, commandPath, config.Nearest(string(mode), modes))
	}
	if f.shareGroup != "" && (mode != Consume || f.prepared) {
		return cli.Usagef("--share requires the consume mode and cannot be used with --prepared")
	}
	if f.prepared && mode == EndToEnd {
		return cli.Usagef("--prepared cannot be used with e2e, where each record carries its send time")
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
			gctune.Follow(func(_, _ uint64) int { return preparedGCPercent })
		}
	}
	result, err := Run(s.Ctx, plan)
	progress.Clear()
	if s.Ctx.Err() != nil {
		err = records.ErrInterrupted
	}
	if err != nil {
		return p.Fail(commandPath, fmt.Errorf("the run was aborted: %w", err))
	}
	summary.setResult(result)
	code := p.Print(summary.format(f.JSON()))
	if result.FirstError != nil || result.Errors > 0 {
		err := fmt.Errorf("%d records of the measurement window were not delivered", result.Errors)
		if result.FirstError != nil {
			err = fmt.Errorf("%w; first error: %s", err, records.DescribeProduceError(topic, result.FirstError))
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
		p.Logf("warning: could not delete topic %s: %v", topic, err)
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
		Short:       "generate load and measure throughput and latency",
		Usage:       "[produce|consume|e2e] [flags]",
		Long:        help,
		AcceptsArgs: true,
		Prepare:     prepare,
	}
}
