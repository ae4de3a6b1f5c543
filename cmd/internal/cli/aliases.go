package cli

import (
	"strings"

	"github.com/spf13/pflag"

	"barnabas/core/config"
)

// These tables map the flags and commands of other tools (Kafka's scripts, rpk, kcat, kaf and nats)
// to their equivalents here, for error messages. They are consulted before the spelling suggestion,
// because the closest spelling may do something else.

// FlagAlias maps flags of other tools to the equivalent flag here.
type FlagAlias struct {
	Aliases    string // space-separated, without dashes
	Flag       string // the entry applies to commands that have this flag
	Suggestion string // the replacement to print
}

// FlagAliases is searched in order; the first applicable entry wins.
var FlagAliases = []FlagAlias{
	{"json J j format o", "output", "--output json"},
	{
		"brokers broker broker-list bootstrap-servers bootstrap server servers s seed-brokers kafka-brokers address addr host zookeeper",
		"bootstrap-server", "--bootstrap-server HOST:PORT",
	},
	{"from-beginning beginning from-start all earliest", "offset", "--offset start (the default)"},
	{"latest new last tail", "offset", "--offset end"},
	{"since from time timestamp start-time", "offset", "--offset @TIME, as in --offset -1h"},
	{"max-messages num messages limit max c", "count", "--count N"},
	{"timeout-ms", "timeout", "--timeout 10s"},
	{"exit-eof until-end no-follow", "exit", "--exit"},
	{"regex regexp r include whitelist", "pattern", "--pattern"},
	{"use-schema-registry schema-registry-url registry r", "schema-registry", "--schema-registry URL"},
	{"schema-id schema", "value-schema", "--value-schema ID"},
	{"schema-key-id", "key-schema", "--key-schema ID"},
	{"schema-type", "value-message", "--value-message TYPE"},
	{"isolation-level", "read-committed", "--read-committed"},
	{"property formatter formatter-property print-key", "format", `--format, as in --format '%k %s\n'`},
	{"property reader-property key-delimiter delimiter D", "key-separator", "--key-separator TEXT"},
	{"compression-codec compression-type codec", "compression", "--compression CODEC"},
	{"k", "key", "--key KEY"},
	{"key k", "key-separator", "--key-separator TEXT, and put the key before it on each line"},
	{"request-required-acks required-acks", "acks", "--acks all"},
	{"batch-size max-message-bytes", "batch-bytes", "--batch-bytes N"},
	{"replicas replication replica", "replication-factor", "--replication-factor N"},
	{"topic-config", "config", "--config key=value"},
	{"config add-config topic-config c", "set", "--set key=value"},
	{"consumer.config producer.config consumer-config producer-config client-config", "command-config", "--command-config FILE"},
	{"ssl secure encrypt", "tls", "--tls"},
	{"delete-config", "unset", "--unset key"},
	{"force no-confirm assume-yes f", "yes", "--yes"},
	{"port p addr address a host bind", "listen", "--listen HOST:PORT"},
	{"dir data-dir log-dir log-dirs store-dir store_dir sd d", "data", "--data PATH"},
	{"override property", "set", "--set key=value"},
}

// CommandAlias maps commands of other tools to the equivalent command here.
type CommandAlias struct {
	Parent  string // parent command; "" for the top level
	Aliases string // space-separated
	Command string
}

// CommandAliases is searched in order; the first applicable entry wins.
var CommandAliases = []CommandAlias{
	{"", "server serve run broker up dev kafka-server-start kafka-server-start.sh", "start"},
	{"", "pub publish put send push write producer -P kafka-console-producer kafka-console-producer.sh", "produce"},
	{"", "sub subscribe cat tail read get poll consumer -C kafka-console-consumer kafka-console-consumer.sh", "consume"},
	{"", "ls topics", "topic list"},
	{"", "kafka-topics kafka-topics.sh stream streams", "topic"},
	{"", "rm", "topic delete"},
	{"", "kafka-delete-records kafka-delete-records.sh truncate purge", "topic trim"},
	{"", "kafka-log-dirs kafka-log-dirs.sh du", "topic size"},
	{"", "kafka-consumer-groups kafka-consumer-groups.sh groups", "group"},
	{"", "kafka-leader-election kafka-leader-election.sh", "cluster elect"},
	{"", "-L info brokers nodes node metadata", "cluster status"},
	{"", "rebalance kafka-reassign-partitions kafka-reassign-partitions.sh", "cluster reassign"},
	{"", "configs kafka-configs kafka-configs.sh", "config"},
	{"", "acls kafka-acls kafka-acls.sh security permission permissions rights", "acl"},
	{"acl", "ls show get describe --list", "acl list"},
	{"acl", "add create grant permit --add", "acl allow"},
	{"acl", "rm del delete revoke drop --remove", "acl remove"},
	{"acl", "forbid block", "acl deny"},
	{"acl", "why check test can", "acl explain"},
	{"", "quotas limit limits throttle client-quotas", "quota"},
	{"quota", "ls show get describe --describe", "quota list"},
	{"quota", "add create alter change limit --alter", "quota set"},
	{"quota", "rm del delete drop unset --delete", "quota remove"},
	{"", "perf kafka-producer-perf-test kafka-producer-perf-test.sh kafka-consumer-perf-test kafka-consumer-perf-test.sh", "bench"},
	{"", "kafka-dump-log kafka-dump-log.sh dump", "dump-log"},
	{"", "error errors", "explain"},
	{"topic", "ls --list", "topic list"},
	{"topic", "rm remove del drop destroy --delete", "topic delete"},
	{"topic", "trim-prefix truncate purge delete-records", "topic trim"},
	{"topic", "du bytes usage describe-storage", "topic size"},
	{"topic", "add new make --create", "topic create"},
	{"topic", "info show get desc stat --describe", "topic describe"},
	{"topic", "edit update set alter-config add-partitions --alter", "topic alter"},
	{"cluster", "info health show ls list describe metadata", "cluster status"},
	{"cluster", "move rebalance balance spread partitions", "cluster reassign"},
	{"group", "offset-delete delete-offsets --delete-offsets", "group delete GROUP --topic TOPIC"},
	{"group", "seek reset-offsets --reset-offsets", "group reset"},
	{"config", "get ls list --describe", "config describe"},
	{"config", "set edit update --alter", "config alter"},
}

func hasWord(words, word string) bool { return strings.Contains(" "+words+" ", " "+word+" ") }

// SuggestFlag returns the replacement for another tool's flag, or "" if there is none.
func SuggestFlag(alias string, flags *pflag.FlagSet) string {
	for _, row := range FlagAliases {
		if hasWord(row.Aliases, alias) && flags.Lookup(row.Flag) != nil {
			return row.Suggestion
		}
	}
	return ""
}

// suggestCommand returns the command that an unknown word probably means, or "". It also finds a
// real command that was typed under the wrong parent.
func suggestCommand(root *Command, path, word string) string {
	at := strings.TrimSpace(strings.TrimPrefix(path, "barnabas"))
	for _, row := range CommandAliases {
		if row.Parent == at && hasWord(row.Aliases, word) {
			return "barnabas " + row.Command
		}
	}
	if root.Find(word) != nil {
		return "barnabas " + word
	}
	for _, c := range root.Subcommands {
		if c.Find(word) != nil && c.Name != "sim" {
			return "barnabas " + c.Name + " " + word
		}
	}
	return ""
}

func unknownCommandError(root, parent *Command, path, word string) error {
	if suggestion := suggestCommand(root, path, word); suggestion != "" {
		return Usagef("unknown command %q; use %s", word, suggestion)
	}
	if strings.HasPrefix(word, "-") {
		return Usagef("flag %q must come after the command: %s COMMAND [flags]", word, path)
	}
	names := make([]string, len(parent.Subcommands))
	for i, sub := range parent.Subcommands {
		names[i] = sub.Name
	}
	if nearest, found := config.Near(word, names); found {
		return Usagef("unknown command %q; did you mean %s %s?", word, path, nearest)
	}
	return Usagef("unknown command %q", word)
}
