package records

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/client"
	"barnabas/cmd/barnabas/internal/text"
)

func consumeHelp() string {
	return `  barnabas consume orders                          print all records, and wait for more
  barnabas consume orders -o -1h -e                print those of the last hour, and end
  barnabas consume orders --group billing          read as one of the group billing, and go on where it was
  barnabas consume jobs --share workers            take records from a queue: each goes to one member of the share group workers
  barnabas consume 'orders-.*' --pattern           read every topic whose whole name matches this regular expression

With --pattern, topics that are made later are read as well, unless -e is given. Internal topics have to be named one by one.

Where to begin (-o) counts for each partition:
  start    the first record there is
  end      after the last one
  N        offset N
  -N       N records before the end
  @TIME    the first record of that time or later: -1h (an hour ago; @ may be left away), 2006-01-02 (in UTC),
           2006-01-02T15:04:05Z, or ms since 1970

Members of a group (-g) share the partitions of its topics. Each partition is read on from where the group was; -o counts only for those
that it has not read yet. How far the group has read is written down every 5 seconds, and at the end: barnabas group shows and changes it.

Members of a share group (--share) take records of the same partitions. A record is done when it was printed; one whose member dies before
comes back, and goes to another. A group that is new begins with the first record there is, and with -o end after the last one. With -e a
member ends when nothing comes for 5 seconds.

In a format (-f):
` + text.VerbsHelp() + `
It waits for more records until it is interrupted, unless -e or -n says when to end. Records of one partition come in their order,
and those of several partitions in any. With --output json each record is an object on a line of its own. Keys and values that are no
valid UTF-8 are in key_base64 and value_base64.

Exit codes: 0 done, or interrupted, 1 failed, 2 wrong usage.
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
}

const consumePath = "barnabas consume"

func prepareConsume(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f consumeFlags
	f.Register(p, flags)
	flags.StringVarP(&f.offset, "offset", "o", "start", "where to begin: start, end, `N`, -N or @TIME, see below")
	flags.StringVarP(&f.group, "group", "g", "", "read as a member of this `GROUP`, see below")
	flags.StringVar(&f.shareGroup, "share", "", "take records as a member of this share `GROUP`, see below")
	flags.IntVarP(&f.count, "count", "n", 0, "end after so many `records`")
	flags.BoolVarP(&f.exitAtEnd, "exit", "e", false, "end when all is read that was there at the beginning")
	flags.StringVarP(&f.format, "format", "f", "", "how to print a record, see below (default %s\\n)")
	flags.StringVarP(&f.keySeparator, "key-separator", "K", "", "print the key and this `TEXT` before the value (\\t: a tab)")
	flags.StringVarP(&f.nullText, "null", "Z", "", "`TEXT` to print for a null key or value")
	flags.Int32SliceVarP(&f.partitions, "partition", "p", nil, "only this `partition`, or several with commas between")
	flags.BoolVar(&f.pattern, "pattern", false, "read every topic whose name matches, see below")
	flags.BoolVar(&f.readCommitted, "read-committed", false, "leave out records of transactions that are open or were aborted")
	return func() int {
		switch {
		// an empty argument is probably an unset shell variable
		case flags.NArg() == 0 || slices.Contains(flags.Args(), ""):
			return p.FailUsage(consumePath, cli.Usagef("name one topic or several"))
		case !f.pattern && slices.ContainsFunc(flags.Args(), client.LooksLikePattern):
			return p.FailUsage(consumePath, cli.Usagef("no topic has a name as one of %q; for every topic whose name matches add --pattern", flags.Args()))
		case flags.Changed("group") && f.group == "":
			return p.FailUsage(consumePath, cli.Usagef("--group names no group"))
		case flags.Changed("share") && (f.shareGroup == "" || f.group != "" || len(f.partitions) > 0):
			return p.FailUsage(consumePath, cli.Usagef("--share names one share group, and goes without --group and --partition"))
		case f.group != "" && len(f.partitions) > 0:
			return p.FailUsage(consumePath, cli.Usagef("a group shares its partitions out by itself: leave --partition away"))
		case flags.Changed("count") && f.count < 1:
			return p.FailUsage(consumePath, cli.Usagef("--count %d is out of bounds: take 1 or more", f.count))
		case f.format == "json": // rpk's spelling of --output json
			return p.FailUsage(consumePath, cli.Usagef("--format json would print that word for every record; for JSON write --output json"))
		case flags.Changed("format") && (f.JSON() || f.keySeparator != ""):
			return p.FailUsage(consumePath, cli.Usagef("--format says all by itself: leave --output json and --key-separator away"))
		}
		return consume(p, f, flags.Args())
	}
}

// formatter returns the function that appends a record in the selected format.
func (f *consumeFlags) formatter() (func(b []byte, r *kgo.Record) []byte, error) {
	if f.JSON() {
		return text.AppendJSON, nil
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
		return nil, cli.Usagef("--%s: %v", flag, err)
	}
	return compiled.Append, nil
}

// selection converts the flags and topic arguments to a Selection.
func (f *consumeFlags) selection(topics []string) (*client.Selection, error) {
	w := &client.Selection{Topics: slices.Compact(slices.Sorted(slices.Values(topics))), Partitions: f.partitions, ReadCommitted: f.readCommitted}
	var err error
	if w.From, err = client.ParsePosition(f.offset); err != nil || !f.pattern {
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

func consume(p *cli.Program, f consumeFlags, topics []string) int {
	formatRecord, err := f.formatter()
	w, errSelection := f.selection(topics)
	if err = errors.Join(f.Load(), err, errSelection); err != nil {
		return p.FailUsage(consumePath, err)
	}
	level := kgo.ReadUncommitted()
	if f.readCommitted {
		level = kgo.ReadCommitted()
	}
	tracker := &brokerTracker{}
	options := []kgo.Opt{kgo.KeepControlRecords(), kgo.FetchIsolationLevel(level), kgo.FetchMaxWait(pollTimeout), kgo.WithHooks(tracker)}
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
	ranges, err := w.Resolve(s, p.Logf)
	if err != nil {
		return p.Fail(consumePath, err)
	}
	c := &consumer{
		Session: s, flags: &f, formatRecord: formatRecord, out: p.NewOutput(), progress: p.NewProgress("records"),
		connectivity: connectivity{p: p, tracker: tracker, leaderOf: s.Leader, assignment: m},
	}
	switch {
	case f.shareGroup != "":
		if err = c.initShareStart(w.From); err == nil || c.Ctx.Err() != nil { // an interrupt is not an error
			err = c.runShareGroup()
		}
	case f.group != "":
		err = c.runGroup(m, ranges)
	default:
		c.setEndOffsets(ranges)
		s.AddConsumePartitions(ranges.StartOffsets())
		m.setAssigned(ranges.Partitions(), true)
		if !f.exitAtEnd && len(f.partitions) == 0 {
			c.discovery = newPartitionDiscovery(s, w, ranges, m)
			go c.discovery.run()
		}
		err = c.runStandalone()
	}
	c.progress.Clear()
	c.out.Flush()
	if err = errors.Join(err, c.out.Err); err != nil {
		return p.Fail(consumePath, err)
	}
	return cli.ExitOK
}
