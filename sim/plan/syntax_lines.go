package plan

import (
	"strings"

	"barnabas/core/simhook"
	"barnabas/sim/internal/faults/outage"
)

// lineSyntax documents one kind of line, for syntax errors and for docs/PLANS.md.
type lineSyntax struct{ form, example, meaning string }

func (s lineSyntax) keyword() string { return strings.Fields(s.form)[0] }

func choice(words []string) string { return strings.Join(words, "|") }

const (
	faultPrefix  = "fault ID at TIME [when TRIGGER] "
	limitsForm   = "[bandwidth BYTES] [iops N] [latency DURATION]"
	producerForm = " ID topic TOPIC [partition N | key NAME] [idempotent] acks all|-1|0|1 version N [codec snappy|lz4|gzip|zstd] " +
		"[alternates] [max-latency DURATION]"
	consumerForm = " ID topic TOPIC [partition N] wait DURATION least BYTES most BYTES rereads N [wanders N] [session] " +
		"[ends N] [start-at TIME]"
)

// runLines returns the lines that belong to no client. Their examples form a plan in this order.
func runLines() []lineSyntax {
	return []lineSyntax{
		{"seed N", "seed 7", "Determines all that the plan leaves open, such as delays. Required."},
		{"virtual DURATION", "virtual 30s", "How long faults and clients run. Required."},
		{
			"disk ordered|posix-min|adversarial [call DURATION read DURATION sync DURATION bytes-per-us N jitter N slow-in N slow-factor N capacity BYTES]",
			"disk ordered", "Adds a node. The first word says how freely its file system reorders unsynced writes. Required.",
		},
		{"topic NAME", "topic orders", "Adds a topic with num.partitions partitions. Required; a cluster has exactly one."},
		{"set CONFIG VALUE", "set num.partitions 3", "Sets a config of every node, or with the prefix node.N. of one node."},
		{"voters N [apart]", "voters 1", "Only the first N nodes are voters. With apart, they are dedicated controllers."},
		{
			"network delay-min DURATION delay-mean DURATION tail-in N loss-in N chunk-percent N slow-percent N half-open-percent N " +
				"half-open-max DURATION [window BYTES] [idle-loss-percent N] [proxy-percent N] [bandwidth BYTES]",
			"network delay-min 1ms delay-mean 2ms tail-in 0 loss-in 1000 chunk-percent 0 slow-percent 0 half-open-percent 0 half-open-max 0s",
			"Describes every link. One message in N is late or lost, and 0 means none. See go doc barnabas/sim/simnet.Faults.",
		},
		{
			faultPrefix + "FAULT", "fault 1 at 3s broker=1 kill for=1s",
			"Injects a fault. With a trigger, it waits for up to ten seconds for a coverage probe, a log event, or one of the states " +
				strings.Join(States(), ", ") + ".",
		},
		{
			"repeat COUNT every DURATION LINE | repeat COUNT scenario NAME SEED | repeat COUNT disaster SEED",
			"repeat 4 every 2s fault 10 at 5s broker=1 kill|pause for=1s",
			"Repeats a fault, send or action with consecutive IDs. A word with bars takes its alternatives in turn.",
		},
		{
			"round ID broker N " + choice(outage.Kinds()) + " [and FAULT] [disks " + limitsForm + "]", "round 1 broker 0 hung-disk",
			"After the clients, this fault lasts until the cluster has made progress. Broker 0 is the active controller.",
		},
		{
			"load from TIME batches N of RECORDSxBYTES acks all|-1|1 producers N groups N timeout DURATION [backlog-at TIME] " +
				"[no-keys | hot-key PERCENT]",
			"load from 5s batches 500 of 10x100 acks all producers 3 groups 1 timeout 5s",
			"Replaces the clients with the load of sim compare. No fault is skipped, and only lost records and failed brokers are checked.",
		},
		{
			"zones N local-rtt DURATION [rtt DURATION...]", "zones 3 local-rtt 200us rtt 2ms 30ms 30ms",
			"Spreads the nodes and clients of the load over zones, with a round-trip time for each pair: 1-2, 1-3, 2-3.",
		},
		{
			"load-clients java|librdkafka|franz-go linger DURATION batch-bytes N buffer-bytes N in-flight N delivery-timeout DURATION " +
				"backoff DURATION to DURATION fetch-wait DURATION fetch-bytes N [idempotent] [transactions DURATION]",
			"load-clients java linger 5ms batch-bytes 16384 buffer-bytes 33554432 in-flight 5 delivery-timeout 2m " +
				"backoff 100ms to 1s fetch-wait 500ms fetch-bytes 1 idempotent",
			"Configures the load's clients. A buffer or a delivery timeout of 0 sets no limit. Without the line, producers merge no batches.",
		},
		{
			"load-members N classic|cooperative|consumer join TIME every DURATION processing DURATION poll-records N " +
				"commit DURATION heartbeat DURATION session DURATION",
			"load-members 3 classic join 1s every 100ms processing 1ms poll-records 500 commit 5s heartbeat 3s session 45s",
			"Gives each group of the load members, which start one after another. The processing time is that of a record.",
		},
		{
			"load-fault at TIME destroy|kill|stop|join N [down DURATION]", "load-fault at 8s stop 2 down 1s",
			"Destroys node N with its disk, or kills, stops or first starts member N of each group.",
		},
		{"disaster SEED", "disaster 1", "Damages a copy of the final cluster beyond the fault budget, and follows the brokers' advice."},
		{"scenario NAME SEED [all-knobs] [disaster]", "scenario groups-classic 1", "Runs a scripted test in a cluster of its own. A disaster may follow."},
		{"reach PROBE", "reach broker-stopped-cleanly", "The run is inconclusive unless it hits this coverage probe."},
		{"expect INVARIANT", "expect AckedOnDisk", "Names the violation that the plan is known to cause."},
		{"mutant NAME", "mutant ack-before-sync", "Plants a bug. It needs a build with the tag mutants."},
		{"limit KNOB N", "limit io-window 65536", "Overrides an internal limit of the broker."},
		{"chance SITE", "chance " + simhook.BuggifyPointNames()[0], "Enables a buggify point, at which the broker sometimes takes a rare path."},
		{"lean", "lean", "Omits the phases after the faults, except the final read and the comparison of replicas."},
		{"compound", "compound", "Allows combinations of faults that the fault budget would otherwise veto."},
		{"experimental", "experimental", "Enables faults and checks that are not in the default profile."},
		{"fault-slots N", "fault-slots 12", "Keeps the order of simultaneous events when a plan is shrunk."},
		{"variant NAME", "variant majority", "Selects a protocol variant of a research program, with any parameters: `adaptive:factor=4`."},
		{"workload NAME SEED", "workload payments 1", "Runs a workload of a research program."},
		{"invariant NAME", "invariant balances", "Checks an invariant of a research program."},
		{"replicas N [moving] [elected] [voters N [apart]]", "replicas 1", "An old spelling of set default.replication.factor."},
	}
}

// clientLines returns the lines of a client. Their examples continue the plan of runLines.
func clientLines() []lineSyntax {
	action := func(keyword string, kinds []string, meaning string) lineSyntax {
		return lineSyntax{keyword + " ID TIME " + choice(kinds), keyword + " 1 2s " + kinds[0], meaning}
	}
	return []lineSyntax{
		{"client ID fetch-version N [linger DURATION]", "client 1 fetch-version 13", "Adds a client process, to which the next lines belong."},
		{
			"producer" + producerForm, "producer 0 topic orders idempotent acks -1 version 9",
			"Adds a producer. With alternates, it has one batch in flight. An acknowledgment after max-latency is a violation.",
		},
		{
			"send ID TIME RECORDSxBYTES [again DURATION]", "send 1 200ms 10x100",
			"The producer sends a batch. With again, it repeats the batch on another connection.",
		},
		{
			"consumer" + consumerForm, "consumer 0 topic orders wait 500ms least 1 most 1048576 rereads 0",
			"Reads a partition. After one response in N it rewinds (rereads), seeks (wanders) or queries the log end (ends); 0 means never.",
		},
		{
			"member ID group NAME topic TOPIC " + choice(append(GroupProtocols(), StreamsProtocol)) +
				" session DURATION rebalance DURATION [instance NAME] [expires DURATION] [commit-every DURATION]",
			"member 0 group billing topic orders consumer session 6s rebalance 10s", "Adds a member of a consumer group.",
		},
		{"deed ID TIME " + choice(MemberFaults()) + " for DURATION [syncing]", "deed 1 5s die for 2s", "Disrupts the member; with syncing, during a rebalance."},
		{
			"transactor ID [newer] timeout DURATION [linger DURATION] [reads PARTITION]", "transactor 0 newer timeout 5s",
			"Adds a transactional producer. newer selects KIP-890, and reads makes it a consume-transform-produce loop.",
		},
		action("deal", TransactionEndings(), "The transactional producer runs a transaction that ends in this way."),
		{"worker ID", "worker 0", "Adds a share consumer."},
		action("shift", ShareConsumerActions(), "An action of the share consumer."),
		{"deletion topic TOPIC", "deletion topic orders", "Adds an admin client that deletes the topic's oldest records."},
		{"turn ID TIME", "turn 1 4s", "That client sends DeleteRecords."},
		{"inquiry ID topic TOPIC [partition N]", "inquiry 0 topic orders", "Adds an admin client that sends single requests."},
		action("ask", InquiryRequests(), "A request of the inquiry."),
		{"administrator ID", "administrator 0", "Adds an admin client whose jobs have topics and groups of their own."},
		action("job", Jobs(), "A job of the administrator."),
		{"rival ID topic NAME", "rival 0 topic contested", "Adds an admin client that changes a topic concurrently with other rivals."},
		action("act", TopicRequests(), "A request of the rival."),
		{"guest ID topic NAME", "guest 0 topic guarded", "Adds a user whose ACLs change."},
		action("does", ACLUserActions(), "An action of the guest, or a change of its ACLs."),
		{"visitor ID user NAME", "visitor 0 user app", "Adds a SASL user that is created and deleted."},
		action("visit", SASLUserActions(), "An action of the visitor, or a change of its credentials."),
		{"solo ID topic NAME", "solo 0 topic private", "Adds a topic's only client, which predicts every response. It needs a single broker."},
		action("step", TopicOwnerSteps(), "A request of that client."),
		{"churn NAME", "churn scratch", "Adds a topic that is deleted and created again. It needs a single broker."},
		{"life PARTITIONS", "life 2", "Describes that topic's next incarnation."},
		{"with CONFIG VALUE", "with retention.ms 5000", "Sets a config of that topic, or of its last life."},
		{"idle DURATION", "idle 1s", "How long each incarnation stays empty."},
		{"delete TIME", "delete 10s", "Deletes that topic, and creates it again."},
		{"used-by-consumer" + consumerForm, "used-by-consumer 0 topic scratch wait 1s least 1 most 4096 rereads 0", "That topic's consumer."},
		{"used-by-producer" + producerForm, "used-by-producer 0 topic scratch acks 1 version 9", "That topic's producer."},
		{"crash at TIME down DURATION", "crash at 5s down 1s", "Kills a client that has only producers, consumers and members."},
	}
}
