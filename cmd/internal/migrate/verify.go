package migrate

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

const verifyHelp = `Checks that a consumer gets from the target everything that it can still get from the source, and
changes nothing. Stop the source's clients first, and let MirrorMaker 2 catch up.

Topics   The target has each topic, with its name, partition count and effective configs.
         Replication throttles are ignored, and built-in defaults that differ are a warning.
ACLs     The target has each ACL, and no additional one that denies.
Records  Each partition has the source's committed records in order, with the same key, value,
         headers and timestamp. Offsets may differ. The target may also have duplicates, and
         records that the source has removed. In a compacted topic, each key has the same latest
         record. One difference is reported per partition.
Groups   From its offset on the target, each group reads every record that it has not read on the
         source. Reading records again is a warning.

Any other difference is an error, and what the command cannot see or align is inconclusive. --accept
turns a KIND of finding into a warning:

retention.ms     The target has deleted the oldest records for their age. No group may need them.
retention.bytes  The same for the partition's size, or the target is about to delete them.
compaction       The target lacks superseded records that are older than min.compaction.lag.ms, or
                 tombstones that are older than delete.retention.ms.
timestamps       A target with LogAppendTime has replaced the timestamps.
extra-records    The target has other records besides the source's.
acls             The target lacks an ACL, or may deny what the source allows.
hidden-topics    The user may not describe all names that --topics selects.

A source partition that is written during the comparison, or has an open transaction, is an error.
Memory use is bounded: a compacted partition with more than 500,000 keys that is not an exact copy needs
up to 82 bytes per record of each cluster in TMPDIR. With --accept compaction, the order of its keys is
compared only within parts of that size.

A REGEX must match a whole name. --output json prints one object per finding, and then the summary.

Exit codes: 0 the target has everything, 6 the clusters differ, 1 inconclusive or something could not
be read, 2 usage error.
`

// verifier compares the source with the target.
type verifier struct {
	report
	source, target       cluster
	topics, groups       nameFilter
	ignoredConfigs       []string
	hasDefaultExclusions bool // --exclude-topics is not given

	partitions           []*partition
	topicCount           int
	groupCount, aclCount int
	records, recordsRead atomic.Int64 // of the source; read from either cluster
	expired              atomic.Int64 // records of the source that the target's retention has deleted
	maxKeys              int          // see compareKeys
}

// nameFilter selects the names that match include and not exclude.
type nameFilter struct{ include, exclude string }

// compile returns the predicate. noun is the plural in the names of the flags.
func (f nameFilter) compile(noun string) (func(string) bool, error) {
	var both [2]*regexp.Regexp
	for i, flag := range [][2]string{{noun, f.include}, {"exclude-" + noun, f.exclude}} {
		if _, err := regexp.Compile(flag[1]); err != nil {
			return nil, cli.Usagef("--%s: %v", flag[0], err)
		}
		var err error
		if both[i], err = regexp.Compile("^(?s:" + flag[1] + ")$"); err != nil {
			return nil, cli.Usagef("--%s: %v", flag[0], err)
		}
	}
	return func(name string) bool { return both[0].MatchString(name) && !both[1].MatchString(name) }, nil
}

func prepareVerify(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas migrate verify"
	var source, target client.ClusterFlags
	source.RegisterNamed(p, flags, "source")
	target.RegisterNamed(p, flags, "target")
	v := &verifier{maxKeys: defaultMaxKeys}
	flags.StringVar(&v.topics.include, "topics", ".*", "`REGEX` of the topics to compare")
	flags.StringVar(&v.topics.exclude, "exclude-topics", defaultExcludedTopics, "`REGEX` of the topics to skip")
	flags.StringVar(&v.groups.include, "groups", ".*", "`REGEX` of the groups to compare")
	flags.StringVar(&v.groups.exclude, "exclude-groups", defaultExcludedGroups, "`REGEX` of the groups to skip")
	cli.AllowEmpty(flags, "exclude-topics", "exclude-groups")
	flags.StringSliceVar(&v.ignoredConfigs, "ignore-config", nil, "topic config `NAME` that may differ (repeatable)")
	flags.StringSliceVar(&v.accepted, "accept", nil, "`KIND` of finding that is only a warning (repeatable)")
	output := flags.String("output", "table", "output `format`: table or json")
	return func() int {
		v.hasDefaultExclusions = !flags.Changed("exclude-topics")
		isTopic, topicsErr := v.topics.compile("topics")
		isGroup, groupsErr := v.groups.compile("groups")
		err := errors.Join(source.Load(), target.Load(), topicsErr, groupsErr, cli.OneOf("output", *output, "table", "json"))
		for _, k := range v.accepted {
			err = errors.Join(err, cli.OneOf("accept", k, kinds...))
		}
		if err != nil {
			return p.FailUsage(path, err)
		}
		if v.source, err = open(&source, "source"); err != nil {
			return p.Fail(path, err)
		}
		defer v.source.session.Close()
		if v.target, err = open(&target, "target"); err != nil {
			return p.Fail(path, err)
		}
		defer v.target.session.Close()
		progress := p.NewProgress("")
		err = v.run(progress, isTopic, isGroup)
		progress.Clear()
		return v.print(p, path, *output == "json", v.summarize(), err)
	}
}

func open(f *client.ClusterFlags, role string) (cluster, error) {
	s, err := f.OpenSession()
	if err != nil { // the advice in the error names the flags of commands that have one cluster
		ownFlags := strings.NewReplacer("with -b", "with --"+role, "--command-config", "--"+role+"-config")
		return cluster{}, fmt.Errorf("%s: %s", role, ownFlags.Replace(err.Error()))
	}
	return cluster{s, role}, nil
}

func (v *verifier) run(progress *cli.Progress, isTopic, isGroup func(string) bool) error {
	progress.Show("comparing topics, configs and ACLs")
	source, err := v.source.session.Admin.Metadata(v.source.session.Ctx)
	if err != nil {
		return v.source.explain("list the topics", err)
	}
	target, err := v.target.session.Admin.Metadata(v.target.session.Ctx)
	if err != nil {
		return v.target.explain("list the topics", err)
	}
	if source.Cluster == target.Cluster && slices.ContainsFunc(source.Brokers, func(a kadm.BrokerDetail) bool {
		return slices.ContainsFunc(target.Brokers, func(b kadm.BrokerDetail) bool { return a.Host == b.Host && a.Port == b.Port })
	}) {
		return errors.New("--source and --target are the same cluster")
	}
	v.reportUnmatched("topic", v.topics, source.Topics.Names())
	topics, err := v.compareTopics(source.Topics, target.Topics, isTopic)
	if err != nil {
		return err
	}
	if err := v.compareAccess(isTopic); err != nil {
		return err
	}
	if len(topics) == 0 { // kadm would take that for all topics
		return nil
	}
	progress.Show("reading the offsets")
	if err := v.loadGroups(isGroup); err != nil {
		return err
	}
	if err := v.loadRanges(); err != nil {
		return err
	}
	if err := v.comparePartitions(progress); err != nil {
		return err
	}
	if err := v.checkTargetStarts(); err != nil {
		return err
	}
	return v.checkIdle()
}

// summarize counts what was compared, and adds a finding for the partitions that were not.
func (v *verifier) summarize() summary {
	records, expired, partitions := v.records.Load(), v.expired.Load(), 0
	for _, p := range v.partitions {
		if p.isCompared {
			partitions++
		} else {
			v.warnf("partition", p.String(), "not compared, because the command stopped early")
		}
	}
	s := summary{
		Text: fmt.Sprintf("compared %s, %s, %s, %s and %s",
			cli.Pluralize(v.topicCount, "topic"), cli.Pluralize(partitions, "partition"), cli.Pluralize(int(records), "record"),
			cli.Pluralize(v.groupCount, "group"), cli.Pluralize(v.aclCount, "ACL")),
		Counts: map[string]int64{
			"topics": int64(v.topicCount), "partitions": int64(partitions), "records": records,
			"groups": int64(v.groupCount), "acls": int64(v.aclCount), "expired_records": expired,
		},
	}
	if expired > 0 {
		s.Text += ", but not " + cli.Pluralize(int(expired), "expired record")
	}
	return s
}
