package main

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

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
` + text.Verbs() + `
It waits for more records until it is interrupted, unless -e or -n says when to end. Records of one partition come in their order,
and those of several partitions in any. With --output json each record is an object on a line of its own. Keys and values that are no
valid UTF-8 are in key_base64 and value_base64.

Exit codes: 0 done, or interrupted, 1 failed, 2 wrong usage.
`
}

// consumeFlags are what barnabas consume is given.
type consumeFlags struct {
	clusterFlags
	offset, format, separator, null string
	group, share                    string
	partitions                      []int32
	count                           int
	exit, committed, pattern        bool
}

const consumePath = "barnabas consume"

func prepareConsume(p *program, flags *pflag.FlagSet) func() int {
	var f consumeFlags
	f.declare(p, flags)
	flags.StringVarP(&f.offset, "offset", "o", "start", "where to begin: start, end, `N`, -N or @TIME, see below")
	flags.StringVarP(&f.group, "group", "g", "", "read as a member of this `GROUP`, see below")
	flags.StringVar(&f.share, "share", "", "take records as a member of this share `GROUP`, see below")
	flags.IntVarP(&f.count, "count", "n", 0, "end after so many `records`")
	flags.BoolVarP(&f.exit, "exit", "e", false, "end when all is read that was there at the beginning")
	flags.StringVarP(&f.format, "format", "f", "", "how to print a record, see below (default %s\\n)")
	flags.StringVarP(&f.separator, "key-separator", "K", "", "print the key and this `TEXT` before the value (\\t: a tab)")
	flags.StringVarP(&f.null, "null", "Z", "", "`TEXT` to print for a null key or value")
	flags.Int32SliceVarP(&f.partitions, "partition", "p", nil, "only this `partition`, or several with commas between")
	flags.BoolVar(&f.pattern, "pattern", false, "read every topic whose name matches, see below")
	flags.BoolVar(&f.committed, "read-committed", false, "leave out records of transactions that are open or were aborted")
	return func() int {
		switch {
		case flags.NArg() == 0 || slices.Contains(flags.Args(), ""): // an empty word is a variable of a script that is not set
			return p.misused(consumePath, usagef("name one topic or several"))
		case !f.pattern && slices.ContainsFunc(flags.Args(), isPattern):
			return p.misused(consumePath, usagef("no topic has a name as one of %q; for every topic whose name matches add --pattern", flags.Args()))
		case flags.Changed("group") && f.group == "":
			return p.misused(consumePath, usagef("--group names no group"))
		case flags.Changed("share") && (f.share == "" || f.group != "" || len(f.partitions) > 0):
			return p.misused(consumePath, usagef("--share names one share group, and goes without --group and --partition"))
		case f.group != "" && len(f.partitions) > 0:
			return p.misused(consumePath, usagef("a group shares its partitions out by itself: leave --partition away"))
		case flags.Changed("count") && f.count < 1:
			return p.misused(consumePath, usagef("--count %d is out of bounds: take 1 or more", f.count))
		case f.format == "json": // as rpk has it
			return p.misused(consumePath, usagef("--format json would print that word for every record; for JSON write --output json"))
		case flags.Changed("format") && (f.json() || f.separator != ""):
			return p.misused(consumePath, usagef("--format says all by itself: leave --output json and --key-separator away"))
		}
		return p.consume(f, flags.Args())
	}
}

// appender writes records as the flags want them.
func (f *consumeFlags) appender() (func(b []byte, r *kgo.Record) []byte, error) {
	if f.json() {
		return text.AppendJSON, nil
	}
	format, flag := f.format, "format"
	switch {
	case format != "":
	case f.separator != "":
		format, flag = `%k`+strings.ReplaceAll(f.separator, "%", "%%")+`%s\n`, "key-separator"
	default:
		format = `%s\n`
	}
	compiled, err := text.NewFormat(format, f.null)
	if err != nil {
		return nil, usagef("--%s: %v", flag, err)
	}
	return compiled.Append, nil
}

// where says what to read, as the flags and the topics want it.
func (f *consumeFlags) where(topics []string) (*where, error) {
	w := &where{topics: slices.Compact(slices.Sorted(slices.Values(topics))), partitions: f.partitions, committed: f.committed}
	var err error
	if w.begin, err = parseBegin(f.offset); err != nil || !f.pattern {
		return w, err
	}
	for _, topic := range w.topics {
		expression, err := regexp.Compile(`\A(?:` + topic + `)\z`)
		if err != nil {
			_, err = regexp.Compile(topic) // its error shows what the user wrote
			return nil, usagef("--pattern: %v", err)
		}
		w.patterns = append(w.patterns, expression)
	}
	return w, nil
}

func (p *program) consume(f consumeFlags, topics []string) int {
	show, err := f.appender()
	w, errWhere := f.where(topics)
	if err = errors.Join(f.check(), err, errWhere); err != nil {
		return p.misused(consumePath, err)
	}
	level := kgo.ReadUncommitted()
	if f.committed {
		level = kgo.ReadCommitted()
	}
	heard := &hearing{}
	options := []kgo.Opt{kgo.KeepControlRecords(), kgo.FetchIsolationLevel(level), kgo.FetchMaxWait(lookPause), kgo.WithHooks(heard)}
	m := newMembership()
	if f.share != "" {
		more, err := shareOptions(&f, w)
		if err != nil {
			return p.misused(consumePath, err)
		}
		options = append(options, more...)
	} else if f.group == "" {
		options = append(options, kgo.ConsumeResetOffset(kgo.NoResetOffset()))
	} else if more, err := m.options(&f, w); err != nil {
		return p.misused(consumePath, err)
	} else {
		options = append(options, more...)
	}
	s, err := f.open(options...)
	if err != nil {
		return p.failed(consumePath, err)
	}
	defer s.close()
	found, err := w.find(s, p.say)
	if err != nil {
		return p.failed(consumePath, err)
	}
	c := &consumption{
		session: s, flags: &f, show: show, out: p.newOutput(), meter: p.newMeter("records"),
		contact: contact{p: p, heard: heard, leads: s.leader, reads: m},
	}
	switch {
	case f.share != "":
		if err = c.beginShares(w.begin); err == nil || c.ctx.Err() != nil { // an interruption is no error
			err = c.readShared()
		}
	case f.group != "":
		err = c.readInGroup(m, found)
	default:
		c.expect(found)
		s.AddConsumePartitions(found.begins())
		m.change(found.partitions(), true)
		if !f.exit && len(f.partitions) == 0 {
			c.following = newFollowing(s, w, found, m)
			go c.following.run()
		}
		err = c.read()
	}
	c.meter.end()
	c.out.flush()
	if err = errors.Join(err, c.out.err); err != nil {
		return p.failed(consumePath, err)
	}
	return exitDone
}
