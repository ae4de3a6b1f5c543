package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/barnabas/internal/text"
)

const produceHelp = `  echo 'two teapots' | barnabas produce orders     send one record
  barnabas produce stock -K : -f stock.txt         send lines such as teapot:10, with the key teapot

Every line of stdin, or of --file, is the value of a record. With -K, the text before the first separator is its key, and a line
without a separator has no key. A \r at the end of a line, as on Windows, is left out; --raw keeps it.

For each line, stdout shows where the record went, as TOPIC[PARTITION]@OFFSET. With --output json that is an object with the number of
the line. -q turns it off.

If a line is not acknowledged, stderr has its number and the reason. The record may be stored all the same, unless the reason says
that it is not.

The first Ctrl-C or SIGTERM sends the lines that were read, and ends. A second one ends at once.

Exit codes: 0 all were acknowledged, 1 at least one was not, 2 wrong usage.
`

// produceFlags are what barnabas produce is given.
type produceFlags struct {
	clusterFlags
	separator, null, codec, acks, file string
	headers                            []string
	partition                          int32
	batchBytes                         int32
	linger                             time.Duration
	quiet, isNull, raw                 bool
}

const producePath = "barnabas produce"

func prepareProduce(p *program, flags *pflag.FlagSet) func() int {
	var f produceFlags
	f.declare(p, flags)
	flags.StringVarP(&f.separator, "key-separator", "K", "", "what stands between key and value on a line, `TEXT` (\\t: a tab)")
	flags.StringVarP(&f.file, "file", "f", "-", "read lines from this `file` instead of stdin (-)")
	flags.StringArrayVarP(&f.headers, "header", "H", nil, "a header for every record, `name=value`, may be repeated")
	flags.Int32VarP(&f.partition, "partition", "p", -1, "send all to this `partition` (default: by key; without one each batch goes to the next)")
	flags.StringVarP(&f.codec, "compression", "z", "none", "none, gzip, snappy, lz4 or zstd")
	flags.StringVarP(&f.acks, "acks", "a", "all", "how many replicas must have a record before it is acknowledged: all (in sync), 1 (the leader), 0 (none)")
	flags.StringVarP(&f.null, "null", "Z", "", "`TEXT` that stands for a null key or value, so that records can be deleted by their key")
	spanVar(flags, &f.linger, "linger", 5*time.Millisecond, "how `long` to wait for more lines before a batch leaves")
	flags.Int32Var(&f.batchBytes, "batch-bytes", 1_000_000, "the largest batch to send, and so the largest record, in `bytes`")
	flags.BoolVar(&f.raw, "raw", false, "lines are bytes that end with \\n alone: keep a \\r before it, and a byte-order mark")
	flags.BoolVarP(&f.quiet, "quiet", "q", false, "do not print where records went")
	return func() int {
		f.isNull = flags.Changed("null")
		if flags.NArg() != 1 || flags.Arg(0) == "" { // an empty word is a variable of a script that is not set
			return p.misused(producePath, usagef("name one topic"))
		}
		return p.produce(f, flags.Arg(0))
	}
}

// options are the client's, and what is wrong with the flags.
func (f *produceFlags) options(topic string) ([]kgo.Opt, error) {
	if err := f.check(); err != nil {
		return nil, err
	}
	if f.partition < -1 {
		return nil, usagef("--partition %d is out of bounds: take 0 or more, or -1 for any", f.partition)
	}
	if f.batchBytes < batchBytesLeast || f.batchBytes > 1<<30 {
		return nil, usagef("--batch-bytes %d is out of bounds: take %d to %d", f.batchBytes, batchBytesLeast, 1<<30)
	}
	options := []kgo.Opt{
		kgo.DefaultProduceTopic(topic), kgo.AllowAutoTopicCreation(), kgo.ProducerLinger(f.linger),
		kgo.ProducerBatchMaxBytes(f.batchBytes), kgo.BrokerMaxWriteBytes(max(100<<20, 2*f.batchBytes)),
		kgo.RecordDeliveryTimeout(clientPatience), kgo.AllowIdempotentProduceCancellation(),
	}
	if f.partition >= 0 {
		options = append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	} else {
		options = append(options, kgo.RecordPartitioner(inTurn{kgo.StickyKeyPartitioner(nil)}))
	}
	if err := oneOf("compression", f.codec, "none", "gzip", "snappy", "lz4", "zstd"); err != nil {
		return nil, err
	}
	options = append(options, kgo.ProducerBatchCompression(codecsByName[f.codec]))
	switch f.acks {
	case "all", "-1":
	case "1":
		options = append(options, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	case "0":
		options = append(options, kgo.RequiredAcks(kgo.NoAck()), kgo.DisableIdempotentWrite())
	default:
		return nil, oneOf("acks", f.acks, "all", "1", "0")
	}
	return options, nil
}

// codecsByName are what records may be compressed with, by name.
var codecsByName = map[string]kgo.CompressionCodec{
	"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
	"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
}

// lines cuts what is to be sent.
func (f *produceFlags) lines(input io.Reader) (*text.Lines, error) {
	l := text.NewLines(input)
	l.BytesMax, l.Text = int(f.batchBytes), !f.raw
	if f.isNull {
		l.Null = &f.null
	}
	var err error
	if l.Separator, err = text.Unescape(f.separator); err != nil {
		return nil, usagef("--key-separator: %v", err)
	}
	return l, nil
}

// sending is a line on its way.
type sending struct {
	number int
	record *kgo.Record
	err    error
	done   chan struct{} // closed when record and err are final
}

func (p *program) produce(f produceFlags, topic string) int {
	options, err := f.options(topic)
	if err != nil {
		return p.misused(producePath, err)
	}
	headers, err := text.Headers(f.headers)
	if err != nil {
		return p.misused(producePath, usagef("--header: %v", err))
	}
	input := &stoppable{from: p.stdin}
	lines, err := f.lines(input)
	if err != nil {
		return p.misused(producePath, err)
	}
	if f.file != "-" {
		file, err := os.Open(f.file)
		if err != nil {
			return p.failed(producePath, err)
		}
		defer file.Close()
		input.from = file
	}
	s, err := f.open(options...)
	if err != nil {
		return p.failed(producePath, err)
	}
	defer s.close()
	to, err := newSender(&f, s, topic, options)
	if err != nil {
		return p.failed(producePath, err)
	}
	defer to.release()
	input.stopped = s.ctx.Done()

	signal.Ignore(syscall.SIGPIPE) // who reads where records went may leave, and they still go there
	order := make(chan *sending, 10_000)
	var readError error
	go func() {
		defer close(order)
		readError = sendAll(to, lines, headers, f.partition, order)
	}()
	code := p.showSent(&f, order)
	if readError != nil && (!errors.Is(readError, errStopped) || isWhole(input.from)) {
		return p.failed(producePath, fmt.Errorf("not all was read: %w", readError))
	}
	return code
}

// sendAll sends lines until there are no more. What is sent goes into order.
func sendAll(to *sender, lines *text.Lines, headers []kgo.RecordHeader, partition int32, order chan<- *sending) error {
	for {
		record, number, err := lines.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		on := &sending{number: number, record: record, done: make(chan struct{})}
		if errors.Is(err, text.ErrTooLong) {
			on.err = fmt.Errorf("%w: allow larger ones with --batch-bytes, if the topic's max.message.bytes does", err)
			close(on.done)
			order <- on
			continue
		}
		if err != nil {
			return err
		}
		record.Headers, record.Partition = headers, max(partition, 0)
		order <- on
		to.send(record, func(record *kgo.Record, err error) {
			on.record, on.err = record, err
			close(on.done)
		})
	}
}
