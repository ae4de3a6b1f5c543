package main

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/core/config"
)

// command is one thing the program can be told to do. It has either commands below it or something to do.
type command struct {
	name  string
	short string // one line, for the list of commands
	usage string // what follows its name
	long  string // what help says of it beyond its flags
	below []*command

	// prepare declares the flags and returns what to do once they are read.
	prepare func(p *program, flags *pflag.FlagSet) func() int
	// arguments says that words which are no flags are allowed.
	arguments bool
	// negative says that they may be negative numbers. No flag takes one then.
	negative bool
}

func commands() *command {
	root := &command{name: "barnabas", short: "a Kafka-protocol broker, and its simulator"}
	root.below = []*command{
		{name: "start", short: "run a broker", usage: "[flags]", long: startHelp, prepare: prepareStart},
		{name: "topic", short: "make, look at, change and delete the topics of a cluster", below: []*command{
			{
				name: "create", short: "make topics", usage: "TOPIC... [flags]", long: topicCreateHelp, prepare: prepareTopicCreate,
				arguments: true,
			},
			{name: "list", short: "list them", usage: "[flags]", long: topicListHelp, prepare: prepareTopicList},
			{
				name: "describe", short: "show settings, replicas and offsets, and what is promised", usage: "[TOPIC...] [flags]",
				long: topicDescribeHelp, prepare: prepareTopicDescribe, arguments: true,
			},
			{
				name: "alter", short: "change settings, or add partitions", usage: "TOPIC... [flags]", long: topicAlterHelp,
				prepare: prepareTopicAlter, arguments: true,
			},
			{
				name: "trim", short: "delete the records before an offset or a time", usage: "TOPIC[:PARTITION]... [flags]", long: topicTrimHelp,
				prepare: prepareTopicTrim, arguments: true,
			},
			{
				name: "size", short: "show how many bytes topics take", usage: "[TOPIC...] [flags]", long: topicSizeHelp,
				prepare: prepareTopicSize, arguments: true,
			},
			{
				name: "delete", short: "delete topics with their records", usage: "TOPIC... [flags]", long: topicDeleteHelp,
				prepare: prepareTopicDelete, arguments: true,
			},
		}},
		{
			name: "produce", short: "send lines as records", usage: "TOPIC [flags]", long: produceHelp, prepare: prepareProduce,
			arguments: true,
		},
		{
			name: "consume", short: "print records", usage: "TOPIC... [flags]", long: consumeHelp(), prepare: prepareConsume,
			arguments: true,
		},
		{name: "group", short: "look at consumer groups, and change where they go on", below: []*command{
			{name: "list", short: "list them", usage: "[flags]", long: groupListHelp, prepare: prepareGroupList},
			{
				name: "describe", short: "show members, offsets and lag", usage: "[GROUP...] [flags]", long: groupDescribeHelp,
				prepare: prepareGroupDescribe, arguments: true,
			},
			{
				name: "stuck", short: "show records of a share group that fail, or take long", usage: "GROUP [flags]", long: groupStuckHelp,
				prepare: prepareGroupStuck, arguments: true,
			},
			{
				name: "reset", short: "have a group go on from another place", usage: "GROUP [flags]", long: groupResetHelp,
				prepare: prepareGroupReset, arguments: true,
			},
			{
				name: "delete", short: "delete groups, or some of their offsets", usage: "GROUP... [flags]", long: groupDeleteHelp,
				prepare: prepareGroupDelete, arguments: true,
			},
		}},
		{name: "transaction", short: "look at transactions of producers, and end them", below: []*command{
			{name: "list", short: "list them", usage: "[flags]", long: transactionListHelp, prepare: prepareTransactionList},
			{
				name: "describe", short: "show what is open, and where", usage: "[TRANSACTION|TOPIC:PARTITION...] [flags]",
				long: transactionDescribeHelp, prepare: prepareTransactionDescribe, arguments: true,
			},
			{
				name: "abort", short: "take a transaction from its producer, and abort it", usage: "[TRANSACTION...] [flags]",
				long: transactionAbortHelp, prepare: prepareTransactionAbort, arguments: true,
			},
		}},
		{name: "acl", short: "say who may do what", below: []*command{
			{
				name: "allow", short: "let somebody do something", usage: "PRINCIPAL WHAT [TOPIC...] [flags]", long: aclAllowHelp, prepare: prepareACLAllow,
				arguments: true,
			},
			{
				name: "deny", short: "keep somebody from something", usage: "PRINCIPAL WHAT [TOPIC...] [flags]", long: aclDenyHelp, prepare: prepareACLDeny,
				arguments: true,
			},
			{name: "list", short: "show the ACLs", usage: "[PRINCIPAL...] [flags]", long: aclListHelp, prepare: prepareACLList, arguments: true},
			{
				name: "remove", short: "remove ACLs", usage: "PRINCIPAL [WHAT [TOPIC...]] [flags]", long: aclRemoveHelp, prepare: prepareACLRemove,
				arguments: true,
			},
			{
				name: "explain", short: "say whether somebody may do something, and why", usage: "PRINCIPAL WHAT [TOPIC...] [flags]",
				long: aclExplainHelp, prepare: prepareACLExplain, arguments: true,
			},
		}},
		{name: "quota", short: "say how much clients may do", below: []*command{
			{name: "set", short: "set quotas", usage: "[flags]", long: quotaSetHelp, prepare: prepareQuotaSet},
			{name: "list", short: "show them", usage: "[flags]", long: quotaListHelp, prepare: prepareQuotaList},
			{
				name: "remove", short: "take quotas away", usage: "[WHAT...] [flags]", long: quotaRemoveHelp, prepare: prepareQuotaRemove,
				arguments: true,
			},
		}},
		{name: "cluster", short: "look at a cluster as a whole, and spread it", below: []*command{
			{
				name: "status", short: "show its brokers, and which partitions are in trouble", usage: "[flags]", long: clusterStatusHelp,
				prepare: prepareClusterStatus,
			},
			{
				name: "reassign", short: "move partitions to other brokers", usage: "[TOPIC...] [flags]", long: clusterReassignHelp,
				prepare: prepareClusterReassign, arguments: true,
			},
			{
				name: "elect", short: "elect preferred leaders, or others where none is left", usage: "[TOPIC[:PARTITION]...] [flags]",
				long: clusterElectHelp, prepare: prepareClusterElect, arguments: true,
			},
			{
				name: "unregister", short: "remove a stopped broker from the cluster", usage: "NODE [flags]", long: clusterUnregisterHelp,
				prepare: prepareClusterUnregister, arguments: true,
			},
			{name: "feature", short: "look at what all brokers do or none does, and change it", below: []*command{
				{
					name: "list", short: "show the features and their levels", usage: "[flags]", long: featureListHelp,
					prepare: prepareFeatureList,
				},
				{
					name: "upgrade", short: "raise features that all brokers know", usage: "[FEATURE=LEVEL...] [flags]", long: featureUpgradeHelp,
					prepare: prepareFeatureUpgrade, arguments: true,
				},
				{
					name: "downgrade", short: "go back to a lower level", usage: "FEATURE=LEVEL... [flags]", long: featureDowngradeHelp,
					prepare: prepareFeatureDowngrade, arguments: true,
				},
			}},
			{name: "voter", short: "change which nodes elect the controller", below: []*command{
				{
					name: "add", short: "have a node vote", usage: "NODE [flags]", long: clusterVoterAddHelp,
					prepare: prepareClusterVoterAdd, arguments: true,
				},
				{
					name: "remove", short: "have a node vote no more", usage: "NODE [flags]", long: clusterVoterRemoveHelp,
					prepare: prepareClusterVoterRemove, arguments: true,
				},
			}},
		}},
		{name: "user", short: "make, look at and delete users, and give them passwords", below: []*command{
			{
				name: "create", short: "make a user, and the file that a client needs", usage: "NAME [flags]", long: userCreateHelp,
				prepare: prepareUserCreate, arguments: true,
			},
			{name: "list", short: "list them", usage: "[flags]", long: userListHelp, prepare: prepareUserList},
			{
				name: "password", short: "give a user a new password", usage: "NAME [flags]", long: userPasswordHelp,
				prepare: prepareUserPassword, arguments: true,
			},
			{
				name: "delete", short: "delete users, and end their connections", usage: "NAME... [flags]", long: userDeleteHelp,
				prepare: prepareUserDelete, arguments: true,
			},
		}},
		{name: "fault", short: "make a broker fail that was started with --faults", below: []*command{
			{
				name: "add", short: "make requests, brokers or disks fail", usage: "FAULT... [flags]", long: faultAddHelp, prepare: prepareFaultAdd,
				arguments: true,
			},
			{name: "list", short: "show the faults, and how often each happened", usage: "[flags]", long: faultListHelp, prepare: prepareFaultList},
			{name: "clear", short: "end all faults", usage: "[flags]", long: faultClearHelp, prepare: prepareFaultClear},
			{name: "where", short: "show where a test asks for faults over HTTP", usage: "[flags]", long: faultWhereHelp, prepare: prepareFaultWhere},
		}},
		{name: "config", short: "show and change settings", below: []*command{
			{
				name: "show", short: "show what a start would run with, and where it comes from", usage: "[flags]", long: configShowHelp,
				prepare: prepareConfigShow,
			},
			{
				name: "describe", short: "ask brokers for settings in force", usage: "[SETTING...] [flags]", long: configDescribeHelp,
				prepare: prepareConfigDescribe, arguments: true,
			},
			{
				name: "alter", short: "change settings of topics, groups and running brokers", usage: "[flags]", long: configAlterHelp,
				prepare: prepareConfigAlter,
			},
		}},
		{
			name: "bench", short: "put a load on a broker, and measure it", usage: "[produce|consume|e2e] [flags]", long: benchHelp,
			prepare: prepareBench, arguments: true,
		},
		{
			name: "explain", short: "say what an error code means, and what to do", usage: "[CODE...] [flags]", long: explainHelp,
			prepare: prepareExplain, arguments: true, negative: true,
		},
		{
			name: "dump-log", short: "show what a file of a data folder holds, and check it", usage: "FILE... [flags]",
			long: dumpLogHelp, prepare: prepareDumpLog, arguments: true,
		},
		{
			name: "doctor", short: "say what state a data folder is in, and what a start would do", usage: "[flags]",
			long: doctorHelp, prepare: prepareDoctor,
		},
		{
			name: "check", short: "judge a history of what clients did and saw", usage: "HISTORY [flags]", long: checkHelp,
			prepare: prepareCheck, arguments: true,
		},
		{name: "sim", short: "run simulated clusters", below: []*command{
			{name: "run", short: "run seeds and check what they promise", usage: "[flags]", long: simRunHelp(), prepare: prepareSimRun},
			{
				name: "replay", short: "run a plan that was kept", usage: "FILE [flags]", long: simReplayHelp, prepare: prepareSimReplay,
				arguments: true,
			},
			{
				name: "shrink", short: "make a failing plan small", usage: "FILE [flags]", long: simShrinkHelp, prepare: prepareSimShrink,
				arguments: true,
			},
			{
				name: "diverge", short: "name the first event in which two runs of one seed differ", usage: "[FILE] [flags]",
				long: simDivergeHelp, prepare: prepareSimDiverge, arguments: true,
			},
			{name: "mutants", short: "list the historic bugs to run with", usage: "[flags]", long: simMutantsHelp, prepare: prepareSimMutants},
			{name: "museum", short: "measure how soon each of them is found", usage: "[flags]", long: simMuseumHelp, prepare: prepareSimMuseum},
		}},
		{name: "completion", short: "print a script that completes commands in a shell", below: []*command{
			{name: "bash", short: "for bash", long: completionBashHelp, prepare: prepareCompletion(completionBash)},
			{name: "zsh", short: "for zsh", long: completionZshHelp, prepare: prepareCompletion(completionZsh)},
			{name: "fish", short: "for fish", long: completionFishHelp, prepare: prepareCompletion(completionFish)},
		}},
		{name: "version", short: "say what was built, from what", prepare: prepareVersion},
		{name: "help", short: "explain a command, or the settings (help settings)", usage: "[COMMAND...]", prepare: prepareHelp, arguments: true},
	}
	return root
}

// errUsage is what the caller got wrong. Its text names the right way.
type errUsage struct{ text string }

func (e errUsage) Error() string { return e.text }

func usagef(format string, arguments ...any) error {
	return errUsage{fmt.Sprintf(format, arguments...)}
}

// run finds the command and does it.
func (p *program) run(arguments []string) int {
	at, path := commands(), "barnabas"
	if slices.Equal(arguments, []string{"--version"}) { // as most programs have it
		arguments = []string{"version"}
	}
	for len(at.below) > 0 {
		if len(arguments) == 0 {
			fmt.Fprint(p.stderr, helpOf(at, path, nil))
			return exitUsage
		}
		if isHelpFlag(arguments[0]) {
			return p.print(helpOf(at, path, nil))
		}
		next := at.find(arguments[0])
		if next == nil {
			return p.misused(path, unknownCommand(at, path, arguments[0]))
		}
		at, path, arguments = next, path+" "+next.name, arguments[1:]
	}
	flags := newFlags(at)
	do := at.prepare(p, flags)
	if at.negative {
		arguments = negativeLast(arguments)
	}
	switch err := flags.Parse(arguments); {
	case errors.Is(err, pflag.ErrHelp):
		return p.print(helpOf(at, path, flags))
	case err != nil:
		return p.misused(path, flagError(err, flags, at, path))
	case flags.NArg() > 0 && !at.arguments:
		return p.misused(path, usagef("%q is no flag of %s", flags.Arg(0), path))
	}
	return do()
}

func (c *command) find(name string) *command {
	for _, below := range c.below {
		if below.name == name {
			return below
		}
	}
	return nil
}

func newFlags(c *command) *pflag.FlagSet {
	flags := pflag.NewFlagSet(c.name, pflag.ContinueOnError)
	flags.Usage = func() {}
	flags.SortFlags = false
	return flags
}

func isHelpFlag(word string) bool { return word == "-h" || word == "--help" }

// misused reports wrong usage.
func (p *program) misused(path string, err error) int {
	p.say("%s: %v", path, err)
	p.say("see: %s help%s", p.called, strings.TrimPrefix(path, "barnabas"))
	return exitUsage
}

// failed reports what could not be done.
func (p *program) failed(path string, err error) int {
	p.say("%s: %v", path, err)
	return exitFailed
}

// print writes data.
func (p *program) print(text string) int {
	if _, err := fmt.Fprint(p.stdout, text); err != nil {
		return p.failed("barnabas", err)
	}
	return exitDone
}

// negativeLast puts negative numbers behind all flags, so that none is taken for one.
func negativeLast(words []string) []string {
	var others, numbers []string
	for _, word := range words {
		if n, err := strconv.Atoi(word); err == nil && n < 0 {
			numbers = append(numbers, word)
		} else {
			others = append(others, word)
		}
	}
	if len(numbers) == 0 || slices.Contains(words, "--") {
		return words
	}
	return append(append(others, "--"), numbers...)
}

// flagError adds to the error about a flag that does not exist what to write instead, or the nearest flag, or that a topic needs none.
func flagError(err error, flags *pflag.FlagSet, at *command, path string) error {
	var missing *pflag.NotExistError
	if !errors.As(err, &missing) {
		return errUsage{err.Error()}
	}
	names := []string{"help"}
	flags.VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
	wrong, dashes := missing.GetSpecifiedName(), "--"
	if missing.GetSpecifiedShortnames() != "" {
		dashes = "-"
	}
	if (wrong == "topic" || wrong == "t") && strings.Contains(at.usage, "TOPIC") {
		return usagef("there is no flag %s%s: the topic is a plain argument, as in %s %s", dashes, wrong, path, at.usage)
	}
	if ours := ourFlag(wrong, flags); ours != "" {
		return usagef("there is no flag %s%s; write %s", dashes, wrong, ours)
	}
	if nearest, found := config.Near(wrong, names); found {
		return usagef("there is no flag %s%s; the nearest is --%s", dashes, wrong, nearest)
	}
	return usagef("there is no flag %s%s; the nearest is --help, which lists them all", dashes, wrong)
}

// oneOf checks a flag that takes one of a few words.
func oneOf(flag, word string, words ...string) error {
	for _, w := range words {
		if word == w {
			return nil
		}
	}
	return usagef("--%s %q is none of %s; the nearest is %s", flag, word, strings.Join(words, ", "), config.Nearest(word, words))
}
