package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/text"
)

func consumeHelp() string {
	return `  barnabas consume orders                    print all records, and wait for more
  barnabas consume orders -o -1h -e          print the last hour's records, and exit
  barnabas consume stock --key cup --latest  print the current value of one key
  barnabas consume orders --group billing    consume in group billing, from its committed offsets
  barnabas consume jobs --share workers      consume in share group workers, as from a queue
  barnabas consume 'orders-.*' --pattern     consume every topic whose whole name matches

With --pattern, topics that are created later are consumed too, unless -e is given. Internal topics
must be named explicitly.

--offset and --until apply to each partition. --until stops before its position, or at the end:

  start    the earliest offset
  end      the latest offset
  N        offset N
  -N       N records before the end
  @TIME    the first record at or after TIME: -1h (an hour ago; the @ is optional),
           2006-01-02 (UTC), 2006-01-02T15:04:05Z, or Unix milliseconds

Only committed records are printed. An open transaction hides the rest of its partition, which is
reported. A null value is printed as ` + text.Tombstone + `, unless -Z is given or --format has its size.

--key searches all selected partitions, so it finds a key whatever partitioner wrote it. Type binary
keys with \xHH, and with --schema-registry as JSON.

The members of a consumer group (-g) divide the partitions and resume from the committed offsets;
--offset applies only to partitions without one. Offsets are committed every 5 seconds and on exit.
See barnabas group to inspect or reset them. A record counts as consumed once it is printed, so a
pipe into produce can lose records: copy or replay them with barnabas topic copy.

Besides the connection configs, only isolation.level is read from --command-config. A warning names
the others.

The members of a share group (--share) read the same partitions, and each record goes to one
member. A record is acknowledged once it is printed, and is redelivered if its member dies first. A
new share group starts at the earliest offset, or at the latest with -o end. With -e, a member
exits after 5 seconds without records.

With --schema-registry URL, Avro, Protobuf and JSON Schema keys and values are printed as JSON. An
Avro union's value is wrapped in its type, as in {"int":1}. With --logical-types text, decimals,
dates, times and UUIDs are printed as people write them. A record that cannot be decoded is reported,
printed as stored, and makes the exit code 1. If the registry is unavailable, the command stops before that record.

These are the text forms of logical types. produce reads them too, with any UTC offset:

  decimal, confluent.type.Decimal                12.34
  date, google.type.Date                         "2026-01-31"
  time-millis, time-micros                       "23:59:00.123"
  timestamp-*, google.protobuf.Timestamp         "2026-01-31T23:59:00.123Z"
  local-timestamp-*, Debezium's Avro timestamps  "2026-01-31T23:59:00.123"
  uuid                                           "00010203-0405-0607-0809-0a0b0c0d0e0f"

Keys without a schema stay as they are. A binary number can look like a schema id, so a key that
cannot be decoded is reported only if the subject TOPIC-key exists, or with --decode key.

` + registryConfigHelp + `
Verbs of --format:

` + text.VerbsHelp() + `
The command waits for more records until it is interrupted, unless -e, -n, --until, --latest or
--timeout is given. Records are ordered within a partition, but not across partitions. --output json
prints one object per record, with keys and values that are not valid UTF-8 in key_base64 and
value_base64.

Exit codes: 0 success or interrupted, 1 failure, 2 usage error. It is a failure if --latest finds no
record, or if --timeout passes before the count or the end is reached.
`
}

// consumeFlags are the flags of "barnabas consume".
type consumeFlags struct {
	client.ClusterFlags
	offset, format, keySeparator, nullText string
	group, shareGroup                      string
	partitions                             []int32
	count                                  int
	exitAtEnd, readCommitted, pattern      bool
	hasIsolationFlag, hasNullText, latest  bool
	until                                  string
	keys                                   []string
	timeout                                time.Duration
	registryURL, decode, logicalTypes      string
	schemaContext                          string
}

const consumePath = "barnabas consume"

func prepareConsume(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f consumeFlags
	f.Register(p, flags)
	flags.StringVarP(&f.offset, "offset", "o", "start", "start `position`: start, end, N, -N or @TIME")
	flags.StringVar(&f.until, "until", "", "exit before this `position`, as for --offset")
	flags.StringArrayVar(&f.keys, "key", nil, "print only the records with this `KEY` (repeatable)")
	flags.BoolVar(&f.latest, "latest", false, "print only the last record of each --key, and exit")
	cli.DurationVar(flags, &f.timeout, "timeout", 0, "exit after this long")
	flags.StringVarP(&f.group, "group", "g", "", "consume as a member of this consumer `GROUP`")
	flags.StringVar(&f.shareGroup, "share", "", "consume as a member of this share `GROUP`")
	flags.IntVarP(&f.count, "count", "n", 0, "exit after this many records")
	flags.BoolVarP(&f.exitAtEnd, "exit", "e", false, "exit at the end offsets that the partitions had at startup")
	flags.StringVarP(&f.format, "format", "f", "", "record `format` (default: %s\\n)")
	flags.StringVarP(&f.keySeparator, "key-separator", "K", "", "print the key and this `TEXT` before the value; \\t is a tab")
	flags.StringVarP(&f.nullText, "null", "Z", "", "`TEXT` to print for a null key or value")
	cli.AllowEmpty(flags, "null")
	flags.Int32SliceVarP(&f.partitions, "partition", "p", nil, "comma-separated `partitions` to consume (default: all)")
	flags.BoolVar(&f.pattern, "pattern", false, "treat each TOPIC as a regular expression")
	flags.BoolVar(&f.readCommitted, "read-committed", true, "skip open and aborted transactions; =false prints their records")
	registerSchemaRegistry(flags, &f.registryURL, "decode to JSON")
	flags.StringVar(&f.decode, "decode", "both", "`fields` to decode with --schema-registry: key, value or both")
	flags.StringVar(&f.schemaContext, "schema-context", "", "registry `context` of the schema ids, such as .prod, or . for the default context")
	flags.StringVar(&f.logicalTypes, "logical-types", "raw", "`form` of decimals, dates, times and UUIDs: raw or text")
	return func() int {
		f.hasIsolationFlag, f.hasNullText = flags.Changed("read-committed"), flags.Changed("null")
		f.exitAtEnd = f.exitAtEnd || f.latest || f.until != ""
		err := errors.Join(checkNullText(flags, f.nullText), f.checkSelection(flags),
			checkSchemaRegistry(flags, f.registryURL, "decode", "logical-types", "schema-context"),
			cli.OneOf("decode", f.decode, "key", "value", "both"), cli.OneOf("logical-types", f.logicalTypes, "raw", "text"))
		if err != nil {
			return p.FailUsage(consumePath, err)
		}
		switch {
		// an empty argument is probably an unset shell variable
		case flags.NArg() == 0 || slices.Contains(flags.Args(), ""):
			return p.FailUsage(consumePath, cli.Usagef("specify at least one topic"))
		case !f.pattern && slices.ContainsFunc(flags.Args(), client.LooksLikePattern):
			return p.FailUsage(consumePath, cli.Usagef("%q contains an invalid topic name; add --pattern to match a regular expression", flags.Args()))
		case f.shareGroup != "" && (f.group != "" || len(f.partitions) > 0):
			return p.FailUsage(consumePath, cli.Usagef("--share cannot be used with --group or --partition"))
		case f.group != "" && len(f.partitions) > 0:
			return p.FailUsage(consumePath, cli.Usagef("--partition cannot be used with --group, which assigns the partitions"))
		case flags.Changed("count") && f.count < 1:
			return p.FailUsage(consumePath, cli.Usagef("--count %d is out of range: must be at least 1", f.count))
		case f.format == "json": // rpk's spelling of --output json
			return p.FailUsage(consumePath, cli.Usagef("--format json would print the word json for every record; use --output json"))
		case flags.Changed("format") && (f.JSON() || f.keySeparator != ""):
			return p.FailUsage(consumePath, cli.Usagef("--format cannot be used with --output json or --key-separator"))
		}
		return consume(p, f, flags.Args())
	}
}

// checkSelection rejects the flags that select records where they cannot apply.
func (f *consumeFlags) checkSelection(flags *pflag.FlagSet) error {
	switch {
	case f.until != "" && f.shareGroup != "":
		return cli.Usagef("--until cannot be used with --share")
	case f.latest && (len(f.keys) == 0 || f.count > 0):
		return cli.Usagef("--latest needs --key and cannot be used with --count; to start at the end, use --offset end")
	case len(f.keys) > 0 && (f.group != "" || f.shareGroup != ""):
		return cli.Usagef("--key cannot be used with --group or --share, because the group would lose the other records")
	case flags.Changed("timeout") && f.timeout <= 0:
		return cli.Usagef("--timeout %v is out of range: must be positive", f.timeout)
	}
	return nil
}

// load reads --command-config. Its isolation.level applies unless a flag overrides it, or the
// command joins a share group, whose isolation level is a group config.
func (f *consumeFlags) load() error {
	if err := f.Load(); err != nil || f.hasIsolationFlag {
		return err
	}
	if f.shareGroup != "" {
		f.readCommitted = false
		return nil
	}
	switch level := f.Security.Properties["isolation.level"]; strings.ToLower(level) {
	case "read_committed", "":
	case "read_uncommitted":
		f.readCommitted = false
	default:
		return cli.Usagef("--command-config: isolation.level=%q is not one of read_committed, read_uncommitted", level)
	}
	return nil
}

// formatter returns the function that appends a record in the selected format.
func (f *consumeFlags) formatter() (_ func(b []byte, r *kgo.Record) []byte, printsTimestamp bool, _ error) {
	if f.JSON() {
		return text.AppendJSON, true, nil
	}
	format, flag := f.format, "format"
	switch {
	case format != "":
	case f.keySeparator != "":
		format, flag = `%k`+strings.ReplaceAll(f.keySeparator, "%", "%%")+`%s\n`, "key-separator"
	default:
		format = `%s\n`
	}
	compiled, err := text.NewFormat(format, f.nullText)
	if err != nil {
		return nil, false, cli.Usagef("--%s: %v", flag, err)
	}
	if !f.hasNullText {
		compiled.MarkTombstones()
	}
	return compiled.Append, compiled.PrintsTimestamp(), nil
}

// selection converts the flags and topic arguments to a Selection.
func (f *consumeFlags) selection(topics []string) (*client.Selection, error) {
	w := &client.Selection{Topics: slices.Compact(slices.Sorted(slices.Values(topics))), Partitions: f.partitions, ReadCommitted: f.readCommitted}
	var err error
	if w.From, err = client.ParsePosition(f.offset); err != nil {
		return w, err
	}
	if w.Until, err = f.parseUntil(w.From); err != nil || !f.pattern {
		return w, err
	}
	for _, topic := range w.Topics {
		expression, err := regexp.Compile(`\A(?:` + topic + `)\z`)
		if err != nil {
			_, err = regexp.Compile(topic) // report the pattern as the user wrote it
			return nil, cli.Usagef("--pattern: %v", err)
		}
		w.Patterns = append(w.Patterns, expression)
	}
	return w, nil
}

// parseUntil returns nil without --until.
func (f *consumeFlags) parseUntil(from client.Position) (*client.Position, error) {
	if f.until == "" {
		return nil, nil
	}
	until, err := client.ParsePosition(f.until)
	isReversed := until.Value < from.Value
	if from.Kind == client.BeforeEnd {
		isReversed = until.Value > from.Value
	}
	switch {
	case err != nil:
		return nil, cli.Usagef("%s", strings.Replace(err.Error(), "--offset", "--until", 1))
	case until.Kind == from.Kind && isReversed:
		return nil, cli.Usagef("--until %s is before --offset %s", f.until, f.offset)
	}
	return &until, nil
}

// offsetResets are the values of auto.offset.reset that equal a position.
var offsetResets = map[client.PositionKind]string{client.AtStart: "earliest", client.AtEnd: "latest"}

// pollBudgetBytes is the memory after which a poll decodes no further compressed batch.
const pollBudgetBytes = 128 << 20

func consume(p *cli.Program, f consumeFlags, topics []string) int {
	formatRecord, printsTimestamp, err := f.formatter()
	errLoad := f.load()
	w, errSelection := f.selection(topics)
	if err = errors.Join(errLoad, err, errSelection); err != nil {
		return p.FailUsage(consumePath, err)
	}
	var decoder *recordDecoder
	if f.registryURL != "" {
		decoder = &recordDecoder{keys: f.decode != "value", values: f.decode != "key", hasWarned: map[topicSchema]bool{}}
		if decoder.registry, err = f.OpenSchemaRegistry(f.registryURL); err != nil {
			return p.FailUsage(consumePath, err)
		}
		defer decoder.registry.Close()
		decoder.classifier, decoder.options.LogicalTypes = newKeyClassifier(decoder.registry), f.logicalTypes
		decoder.options.Context, decoder.contextWarnings = f.schemaContext, map[[2]string]bool{}
	}
	var filter *keyFilter
	if len(f.keys) > 0 {
		if filter, err = newKeyFilter(&f, decoder); err != nil {
			return p.FailUsage(consumePath, cli.Usagef("--key %v", err))
		}
	}
	level, levelName := kgo.ReadUncommitted(), "read_uncommitted"
	if f.readCommitted {
		level, levelName = kgo.ReadCommitted(), "read_committed"
	}
	f.WarnIgnoredConfigs(
		client.FlagConfig{Name: "group.id", Flag: "--group", Value: cmp.Or(f.group, f.shareGroup)},
		client.FlagConfig{Name: "auto.offset.reset", Flag: "--offset", Value: offsetResets[w.From.Kind]},
		client.FlagConfig{Name: "isolation.level", Flag: "--read-committed", Value: levelName})
	decompressor := &batches.Decompressor{}
	if f.shareGroup == "" { // a share group's records are acquired, so they cannot be fetched again
		decompressor.Budget = pollBudgetBytes
	}
	tracker := &brokerTracker{}
	options := []kgo.Opt{
		kgo.KeepControlRecords(), kgo.FetchIsolationLevel(level), kgo.FetchMaxWait(pollTimeout), kgo.WithHooks(tracker),
		kgo.WithDecompressor(decompressor), kgo.RetryBackoffFn(decompressor.Backoff),
	}
	m := newAssignment()
	if f.shareGroup != "" {
		more, err := shareOptions(&f, w)
		if err != nil {
			return p.FailUsage(consumePath, err)
		}
		options = append(options, more...)
	} else if f.group == "" {
		options = append(options, kgo.ConsumeResetOffset(kgo.NoResetOffset()))
	} else if more, err := m.groupOptions(&f, w); err != nil {
		return p.FailUsage(consumePath, err)
	} else {
		options = append(options, more...)
	}
	s, err := f.OpenSession(options...)
	if err != nil {
		return p.Fail(consumePath, err)
	}
	defer s.Close()
	if f.timeout > 0 {
		var cancel context.CancelFunc
		s.Ctx, cancel = context.WithTimeoutCause(s.Ctx, f.timeout, errTimeout)
		defer cancel()
	}
	ranges, undecided, err := w.Resolve(s, p.Logf)
	if err != nil {
		return p.Fail(consumePath, err)
	}
	c := &consumer{
		session: s, flags: &f, selection: w, formatRecord: formatRecord, out: p.NewOutput(), progress: p.NewProgress("records"),
		connectivity: connectivity{p: p, tracker: tracker, leaderOf: s.Leader, assignment: m}, decompressor: decompressor,
		decoder: decoder, filter: filter,
	}
	if printsTimestamp {
		c.timestamps = &timestampReader{session: s}
	}
	if f.shareGroup == "" {
		c.undecided = undecided
	}
	if f.shareGroup == "" && f.exitAtEnd {
		c.ends = newEndTracker(ranges)
	}
	switch {
	case s.Ctx.Err() != nil: // the ranges may be unknown
	case f.shareGroup != "":
		if err = c.initShareStart(w.From); err == nil || c.session.Ctx.Err() != nil { // an interrupt is not an error
			err = c.runShareGroup()
		}
	case f.group != "":
		err = c.runGroup(m, ranges)
	default:
		s.AddConsumePartitions(ranges.StartOffsets())
		m.setAssigned(ranges.Partitions(), true)
		if !f.exitAtEnd && len(f.partitions) == 0 {
			c.discovery = newPartitionDiscovery(s, w, ranges, m)
			go c.discovery.run()
		}
		err = c.runStandalone()
	}
	if err == nil && c.printErr == nil {
		err = c.finish()
	}
	c.progress.Clear()
	c.out.Flush()
	if err = errors.Join(err, c.out.Err, c.printErr, c.decodeError()); err != nil {
		return p.Fail(consumePath, err)
	}
	return cli.ExitOK
}

// errTimeout is the cause with which --timeout cancels the session's context.
var errTimeout = errors.New("timed out")

// finish runs after the consumer has stopped without an error. It fails if the result is incomplete.
func (c *consumer) finish() error {
	f, isTimedOut := c.flags, errors.Is(context.Cause(c.session.Ctx), errTimeout)
	switch {
	case c.isAtEnd && c.filter != nil:
		return c.finishKeys()
	case c.isAtEnd || c.hasCount():
	case isTimedOut && f.exitAtEnd:
		return fmt.Errorf("timed out after %v, before the end of the selected records", f.timeout)
	case isTimedOut && f.count > 0:
		return fmt.Errorf("timed out after %v, with %d of %d records", f.timeout, c.printed, f.count)
	case f.latest:
		return ErrInterrupted
	}
	return nil
}
