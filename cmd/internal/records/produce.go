package records

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/placement"
	"barnabas/cmd/internal/text"
	"barnabas/net/registry/serde"
)

const produceHelp = `  echo 'two teapots' | barnabas produce orders     produce one record
  barnabas produce stock -K : -f stock.txt         produce lines such as teapot:10, with key teapot
  barnabas produce copy --input json -f dump       reload the output of consume --output json
  barnabas produce orders --schema-registry URL    encode JSON with the schema of orders-value

Each line of stdin or --file becomes the value of a record. With -K, the text before the first
separator is the key, and a line without the separator has no key. A trailing \r is removed unless
--raw is given. A leading byte-order mark is removed too, and UTF-16 with a mark is converted to
UTF-8. The value ` + text.Tombstone + ` is null, unless -Z or --raw is given. All other bytes are sent
unchanged.

Keys are hashed as by Java's producer, unless --partitioner names another client. kafka-go means its
Hash balancer, and librdkafka includes kcat and Confluent's clients. Without that flag or -p, a
compacted topic is read first, so that each key goes to the partition that holds it. New keys then
follow the partitioner that fits all others, also if partitions were added since.

With --input json, each line is an object such as {"key":"teapot","value":"10"}. It needs value or
value_base64, and may have key or key_base64, headers and timestamp. Its partition is used only with
--keep-partitions, and its topic and offset never. Blank lines are skipped. A key or value that is an
object, an array or a number stands for its JSON text. The command stops at a timestamp that the
topic's retention has already passed. To copy between topics, prefer barnabas topic copy.

With --schema-registry, values are JSON, and are encoded with the latest Avro, Protobuf or JSON
schema of the subject TOPIC-value. --value-schema selects another one, and --key-schema encodes the
keys too; "topic" then means TOPIC-key. A line that does not match fails alone. Nulls stay null, and
blank lines are skipped. A schema with rules, such as for encryption, is rejected.

An Avro union's value needs its type, as in {"Created":{"id":1}}, only if it fits several. Logical
types can be text (12.34, "2026-01-31", "2026-01-31T23:59:00Z") or their underlying types. A string
is read as a decimal's bytes only if it is fully escaped, as consume prints it, if it has a control
character, or with --logical-types raw. A quoted "1.5" can be either, so it needs raw or text.

` + registryConfigHelp + `
Only the connection configs are read from --command-config. A warning names the others.

For each line, the command prints TOPIC[PARTITION]@OFFSET, or with --output json an object that
includes the line number. -q suppresses this.

For a line that is not acknowledged, it prints the line number and the error to stderr. The record
may have been stored anyway, unless the error says otherwise.

The first Ctrl-C or SIGTERM sends the lines already read and then exits. A second one exits
immediately.

Exit codes: 0 all records were acknowledged, 1 at least one was not, 2 usage error.
`

// ProduceFlags are the flags of "barnabas produce". Package bench configures its producers with
// them too.
type ProduceFlags struct {
	client.ClusterFlags
	keySeparator, nullText, Codec, Acks, file  string
	headers                                    []string
	Partition                                  int32
	BatchBytes                                 int32
	Linger                                     time.Duration
	quiet, hasNullText, raw                    bool
	input                                      string
	keepPartitions, newTimestamps, allowExpiry bool
	partitioner                                string
	placement                                  *placement.Keys // set by Options
	encoder                                    recordEncoder
	allowsLargeRecords                         bool // a record that exceeds BatchBytes is sent alone
}

const producePath = "barnabas produce"

func prepareProduce(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f ProduceFlags
	f.Register(p, flags)
	flags.StringVarP(&f.keySeparator, "key-separator", "K", "", "`TEXT` between key and value on a line; \\t is a tab")
	flags.StringVarP(&f.file, "file", "f", "-", "read lines from this `file`; - for stdin")
	flags.StringVar(&f.input, "input", "text", "input `format`: text or json")
	flags.BoolVar(&f.keepPartitions, "keep-partitions", false, "with --input json, produce each record to the partition that it names")
	flags.BoolVar(&f.newTimestamps, "new-timestamps", false, "with --input json, give each record the current time")
	flags.BoolVar(&f.allowExpiry, "allow-expiry", false, "with --input json, send records that retention may delete at once")
	flags.StringVar(&f.partitioner, "partitioner", "", "hash keys as this `client` does: "+strings.Join(placement.Partitioners(), ", "))
	flags.StringArrayVarP(&f.headers, "header", "H", nil, "header for every record: `name=value` (repeatable)")
	flags.Int32VarP(&f.Partition, "partition", "p", -1, "produce to this partition (default: by key; keyless batches rotate)")
	flags.StringVarP(&f.Codec, "compression", "z", "none", "compression `codec`: none, gzip, snappy, lz4 or zstd")
	flags.StringVarP(&f.Acks, "acks", "a", "all", "required `acks`: all (the ISR), 1 (the leader) or 0 (none)")
	flags.StringVarP(&f.nullText, "null", "Z", "", "`TEXT` that denotes a null key or value, such as for a tombstone")
	cli.AllowEmpty(flags, "null")
	cli.DurationVar(flags, &f.Linger, "linger", 5*time.Millisecond, "how long to wait for more lines before sending a batch")
	flags.Int32Var(&f.BatchBytes, "batch-bytes", 1_000_000,
		"maximum batch size in bytes, which also limits the record size (with --input json, only if given)")
	flags.BoolVar(&f.raw, "raw", false, "treat the input as bytes: keep a trailing \\r and a byte-order mark")
	flags.BoolVarP(&f.quiet, "quiet", "q", false, "do not print the offsets")
	f.encoder.register(flags)
	return func() int {
		f.hasNullText = flags.Changed("null")
		f.allowsLargeRecords = f.isJSONInput() && !flags.Changed("batch-bytes")
		if err := errors.Join(checkNullText(flags, f.nullText), f.checkInput(), f.checkPartitioner(flags)); err != nil {
			return p.FailUsage(producePath, err)
		}
		if flags.NArg() != 1 || flags.Arg(0) == "" { // an empty argument is probably an unset shell variable
			return p.FailUsage(producePath, cli.Usagef("specify exactly one topic"))
		}
		if err := f.encoder.parseFlags(flags, flags.Arg(0)); err != nil {
			return p.FailUsage(producePath, err)
		}
		return produce(p, f, flags.Arg(0))
	}
}

// Options validates the flags and returns the client options.
func (f *ProduceFlags) Options(topic string) ([]kgo.Opt, error) {
	if err := f.Load(); err != nil {
		return nil, err
	}
	if f.Partition < -1 {
		return nil, cli.Usagef("--partition %d is out of range: must be at least 0, or -1 for any", f.Partition)
	}
	if f.BatchBytes < minBatchBytes || f.BatchBytes > 1<<30 {
		return nil, cli.Usagef("--batch-bytes %d is out of range: must be %d to %d", f.BatchBytes, minBatchBytes, 1<<30)
	}
	options := []kgo.Opt{
		kgo.DefaultProduceTopic(topic), kgo.AllowAutoTopicCreation(), kgo.ProducerLinger(f.Linger),
		kgo.ProducerBatchMaxBytes(f.maxRecordBytes()), kgo.BrokerMaxWriteBytes(max(100<<20, 2*min(f.BatchBytes, 1<<29))),
		kgo.RecordDeliveryTimeout(client.RetryTimeout), kgo.AllowIdempotentProduceCancellation(),
	}
	if f.isJSONInput() { // franz-go would measure the timeout from the record's timestamp; see sender.send
		options = append(options, kgo.RecordDeliveryTimeout(0))
	}
	f.placement = placement.New(f.partitioner)
	options = append(options, kgo.RecordPartitioner(f.newPartitioner()))
	if err := cli.OneOf("compression", f.Codec, "none", "gzip", "snappy", "lz4", "zstd"); err != nil {
		return nil, err
	}
	options = append(options, kgo.ProducerBatchCompression(Codecs[f.Codec]))
	switch f.Acks {
	case "all", "-1":
	case "1":
		options = append(options, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	case "0":
		options = append(options, kgo.RequiredAcks(kgo.NoAck()), kgo.DisableIdempotentWrite())
	default:
		return nil, cli.OneOf("acks", f.Acks, "all", "1", "0")
	}
	return options, nil
}

// maxReloadedBytes fits into a request of the default socket.request.max.bytes.
const maxReloadedBytes = 96 << 20

// maxRecordBytes returns the size of the largest record that is sent. A dump may have any record that
// its topic accepted, so the broker decides about those.
func (f *ProduceFlags) maxRecordBytes() int32 {
	if f.allowsLargeRecords {
		return maxReloadedBytes
	}
	return f.BatchBytes
}

// Codecs maps the values of --compression to codecs.
var Codecs = map[string]kgo.CompressionCodec{
	"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
	"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
}

// newLineReader returns a reader that splits input into records as the flags specify.
func (f *ProduceFlags) newLineReader(input io.Reader) (*text.LineReader, error) {
	l := text.NewLineReader(input)
	l.MaxBytes, l.Text = int(f.BatchBytes), !f.raw
	l.ReadsTombstones = !f.raw && !f.hasNullText && !f.isJSONInput()
	if f.isJSONInput() || f.encoder.url != "" {
		l.MaxBytes = int(min(maxJSONExpansion*int64(f.maxRecordBytes()), 1<<30))
	}
	if f.hasNullText {
		l.Null = &f.nullText
	}
	var err error
	if l.Separator, err = text.Unescape(f.keySeparator); err != nil {
		return nil, cli.Usagef("--key-separator: %v", err)
	}
	return l, nil
}

// pendingRecord is an input line whose acknowledgement is awaited.
type pendingRecord struct {
	line   int
	record *kgo.Record
	err    error
	done   chan struct{} // closed when record and err are final
}

func produce(p *cli.Program, f ProduceFlags, topic string) int {
	options, err := f.Options(topic)
	if err != nil {
		return p.FailUsage(producePath, err)
	}
	var registry *serde.Client
	if f.encoder.url != "" {
		if registry, err = f.OpenSchemaRegistry(f.encoder.url); err != nil {
			return p.FailUsage(producePath, err)
		}
		defer registry.Close()
	}
	f.WarnIgnoredConfigs(
		client.FlagConfig{Name: "acks", Flag: "--acks", Value: f.Acks},
		client.FlagConfig{Name: "compression.type", Flag: "--compression", Value: f.Codec},
		client.FlagConfig{Name: "linger.ms", Flag: "--linger", Value: fmt.Sprint(f.Linger.Milliseconds())},
		client.FlagConfig{Name: "batch.size", Flag: "--batch-bytes", Value: fmt.Sprint(f.BatchBytes)})
	warnOfHeaderLists(p, f.headers)
	headers, err := text.ParseHeaders(f.headers)
	if err != nil {
		return p.FailUsage(producePath, cli.Usagef("--header: %v", err))
	}
	input := &interruptibleReader{source: p.Stdin}
	lines, err := f.newLineReader(input)
	if err != nil {
		return p.FailUsage(producePath, err)
	}
	if f.file != "-" {
		file, err := os.Open(f.file)
		if err != nil {
			return p.Fail(producePath, err)
		}
		defer file.Close()
		input.source = file
	}
	s, err := f.OpenSession(options...)
	if err != nil {
		return p.Fail(producePath, err)
	}
	defer s.Close()
	if err := f.encoder.fetchSchemas(s.Ctx, p, registry); err != nil {
		return p.Fail(producePath, err)
	}
	target := describeTarget(s, topic, f.isJSONInput() && !f.newTimestamps && !f.allowExpiry)
	producer, err := newSender(&f, s, &target, options)
	if err != nil {
		return p.Fail(producePath, err)
	}
	defer producer.close()
	input.stopped = s.Ctx.Done()

	signal.Ignore(syscall.SIGPIPE) // keep producing if the reader of stdout exits
	inFlight := make(chan *pendingRecord, 10_000)
	var readError error
	go func() {
		defer close(inFlight)
		defer producer.raw.flush()
		readError = f.sendAll(producer, lines, headers, f.newGuard(p, s, &target), inFlight)
	}()
	code := reportAcks(p, &f, topic, inFlight)
	if errors.As(readError, new(*stopError)) {
		return p.Fail(producePath, readError)
	}
	if readError != nil && (!errors.Is(readError, ErrInterrupted) || isRegularFile(input.source)) {
		return p.Fail(producePath, fmt.Errorf("could not read all input: %w", readError))
	}
	return code
}

// sendAll produces every input line and queues it on inFlight, in input order.
func (f *ProduceFlags) sendAll(
	producer *sender, lines *text.LineReader, headers []kgo.RecordHeader, guard func(*kgo.Record) error, inFlight chan<- *pendingRecord,
) error {
	for {
		record, number, err := lines.Next()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case errors.Is(err, text.ErrTooLong):
			err = fmt.Errorf("%w: raise --batch-bytes, up to the topic's max.message.bytes", err)
		case err != nil:
			return err
		case (f.isJSONInput() || f.encoder.value.selector != nil) && isBlank(record):
			continue
		case f.isJSONInput():
			record, err = f.parseJSON(record.Value)
		}
		if err == nil {
			err = f.encoder.encode(record)
		}
		if err == nil {
			if err := guard(record); err != nil {
				return &stopError{number, err}
			}
		}
		if err == nil && record.Key != nil {
			err = checkPlacement(f.placement, record.Key)
		}
		pending := &pendingRecord{line: number, record: record, err: err, done: make(chan struct{})}
		inFlight <- pending
		if err != nil {
			close(pending.done)
			continue
		}
		record.Headers = append(record.Headers, headers...)
		if !f.keepPartitions {
			record.Partition = max(f.Partition, 0)
		}
		producer.send(record, func(record *kgo.Record, err error) {
			pending.record, pending.err = record, err
			close(pending.done)
		})
	}
}

// stopError is why the command stopped at a line. Skipping only that line would store the records
// out of order if the user sent it later.
type stopError struct {
	line  int
	cause error
}

func (e *stopError) Error() string {
	return fmt.Sprintf("line %d and the rest of the input were not sent: %v", e.line, e.cause)
}

// newGuard returns the check that precedes each record. It fails if the topic would not keep the
// record, or if the partitions of the keys cannot be found.
func (f *ProduceFlags) newGuard(p *cli.Program, s *client.Session, target *targetTopic) func(*kgo.Record) error {
	checkExpiry, needsPlacement := target.expiryCheck(), f.partitioner == "" && !f.choosesPartitions()
	return func(r *kgo.Record) error {
		if !r.Timestamp.IsZero() && !f.allowExpiry {
			if err := checkExpiry(r.Timestamp); err != nil {
				return err
			}
		}
		if r.Key == nil || !needsPlacement {
			return nil
		}
		needsPlacement = false
		return loadPlacement(f.placement, p, s, target)
	}
}

// isBlank reports whether a line has only whitespace. With an empty --null, that is a tombstone.
func isBlank(r *kgo.Record) bool {
	return r.Key == nil && r.Value != nil && len(bytes.TrimSpace(r.Value)) == 0
}
