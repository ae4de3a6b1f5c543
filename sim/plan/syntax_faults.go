package plan

import (
	"strings"
	"time"
)

// faultMeanings describes each kind of fault in terms of its keywords.
var faultMeanings = [numKinds]string{
	Crash:            "Kills the process, during disk I/O if there is any.",
	Power:            "The machine loses power. With together, others do too.",
	Pause:            "Suspends the process.",
	SlowDisk:         "Disk operations take longer by the factor.",
	LeaderTransfer:   "Moves a leadership without a failure.",
	Stop:             "Shuts the broker down cleanly.",
	Clock:            "The wall clock jumps; the duration may be negative.",
	FailSync:         "The next sync of a matching file fails.",
	DiskErrors:       "Some disk operations fail.",
	Full:             "The disk has only this many free bytes.",
	ReadOnly:         "The disk is read-only.",
	NoDescriptors:    "No file can be opened.",
	Damage:           "Corrupts a stored block. astray misdirects the next writes and reads, and twice hits the journal's redundant data.",
	FalseSyncs:       "Some syncs succeed without syncing.",
	Rollback:         "The disk returns to an earlier snapshot, counted from the newest.",
	CrashAtOperation: "Kills the process before, during or after one of the next three such operations. Above instant 9, a power loss follows.",
	Depose:           "Isolates a leader from its followers until it is replaced. Unless crash-us is 0, the new (even) or old (odd) leader then crashes.",
	CorruptCommit:    "Corrupts a recent journal commit, counted from the newest, and kills the process.",
	CrashTopic:       "Kills the process this long after the next topic is created.",
	NetworkPartition: "Partitions the broker from these peers: both ways (0), only outbound (1) or only inbound (2).",
	RollingRestart:   "Restarts all brokers in turn.",
	Replace:          "Replaces the machine by one with an empty disk; with in-sync, even while it is in an ISR.",
	FailLoad:         "The first reads of this state fail; with open, opening its files does.",
	CrashWithin:      "Kills the next process that hits this coverage probe, this long afterward.",
	Grow:             "Broker 1 starts alone, and the others join it.",
	Zombie:           "Pauses and replaces the process, which wakes as a zombie.",
	ChangeVoter:      "Adds the node to the voters, or removes it.",
	RequestFault:     "Injects a request fault into one broker.",
	Restore:          "Kills all brokers. This one returns later, with an older copy of its directory.",
	Remount:          "Kills all brokers. This one returns later, and has lost its page cache without a reboot.",
	Clone:            "Runs a copy of the broker's directory beside it.",
	Blackout:         "All machines lose power at once.",
	Readdress:        "Restarts the broker with another inter-broker address.",
	Disconnect:       "A client sends fetches, reads no response, and disconnects.",
	Store:            "Some requests to the object store have this fault; see go doc barnabas/sim/simstore.Effect.",
	Tier:             "Changes the topic's tiered storage configs. It has no effect unless the plan sets remote.log.storage.url, and neither has store.",
	DamageReplica:    "Corrupts, truncates or removes a file of a node in a cluster.",
	Unclean:          "A replica falls behind, the ISR is killed, and an unclean election follows. With deposed, that replica is an isolated leader, whose log diverges.",
	Downgrade:        "Restarts the broker without the protocol extensions that the release, by default 0.9, lacks. An older release runs as 0.9, and makes the run inconclusive.",
	Mistake:          "An operator restarts the broker, or all nodes, with this part of the environment wrong.",
	Procedure:        "An operator runs this many steps of a documented procedure; with twice, each is repeated.",
	Rack:             "This node and the next ones lose power at once.",
	HeldRequests:     "Clients hold back requests that change state, and send them at the trigger or after the duration.",
	StaleName:        "Kills the broker, whose name then leads to another node.",
	HungDisk:         "The disk completes no operation.",
	CallSites:        "The disk operations from some places in the code have this fault. With any-error, they return any error that is documented for them, and so may Listen.",
	Stretch:          "Holds one wait, and aims this change at its broker or partition. The wait has a matching source file on its stack, and its call site has had at most this many calls, a limit that doubles every 300 ms.",
	PeerErrors:       "Some of the broker's requests to other nodes get retriable errors.",
	EarlyTimeouts:    "The monotonic clock of the process runs this many times as fast, so any of its timeouts may expire.",
	ThrottleDisk:     "Limits the disk, or every disk, per second. Without for, the limits stay. With writes-only, give only a latency: it delays synced writes and syncs.",
}

// syntax derives a kind's form and example from the table that the parser uses.
func (k Kind) syntax() lineSyntax {
	row := kindSyntaxes()[k]
	form := []string{row.name}
	add := func(isPresent bool, words string) {
		if isPresent {
			form = append(form, words)
		}
	}
	add(row.hasBroker && !row.mayOmitBroker, "broker N")
	add(row.mayOmitBroker, "[broker N]")
	add(row.variants != nil, choice(row.variants))
	add(row.hasRelease, "[release RELEASE]")
	add(row.hasFiles, "files PATTERN")
	add(row.hasLimits, limitsForm+" [for DURATION]")
	add(row.hasFor, "for DURATION")
	add(row.hasShift, "by DURATION")
	add(row.numberName != "", row.numberName+" N")
	add(row.hasDown, "down DURATION")
	add(row.hasDelay, "delay DURATION")
	add(row.hasTopic, "topic TOPIC")
	add(row.hasRule, `"REQUEST FAULT"`)
	add(row.flagName != "", "["+row.flagName+"]")

	example := Fault{
		ID: 1, At: 3 * time.Second, Kind: k, Broker: 1, Down: time.Second, For: 2 * time.Second, Delay: 100 * time.Millisecond,
		Number: 2 * row.minNumber, Files: "*.log", Topic: "orders", Rule: "Produce lose=response times=1",
	}
	example.Limits.IOPS = 3000
	if k == Stretch { // its pattern is for source files
		example.Files = "*.go"
	}
	if row.variants != nil {
		example.Subkind = row.variants[0]
	}
	var w writer
	w.fault(&example)
	return lineSyntax{strings.Join(form, " "), strings.TrimSpace(w.b.String()), faultMeanings[k]}
}

// expectedForm returns the form of a line that has failed to parse, or "" if it has no known keyword.
func (l *lineScanner) expectedForm() string {
	if l.form != "" {
		return l.form
	}
	for _, s := range append(runLines(), clientLines()...) {
		if s.keyword() == l.keyword {
			return s.form
		}
	}
	return ""
}
