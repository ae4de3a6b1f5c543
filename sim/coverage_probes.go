package sim

import (
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/simhook"
)

// A coverage probe names a state that a campaign should reach. Some are declared in core/simhook,
// and others are observed by the simulator.

// simulatorProbes are the probes that the simulator observes itself: one per served API, one per
// fault kind that takes effect, broker lifecycle events, and errors returned to clients.
var simulatorProbes = slices.Concat(requestProbes(), strings.Fields(`
	fault-N1 fault-N2 fault-N5 fault-N6 fault-N8
	fault-D1 fault-D2 fault-D3 fault-D4 fault-D5 fault-D6 fault-D7 fault-D8 fault-D9 fault-D10 fault-D11 fault-D13
	fault-P1 fault-P2 fault-P3 fault-P5 fault-T1 fault-C2 fault-DeleteRecords fault-Command fault-Readdress fault-Disconnect
	when-isr-change-pending when-high-watermark-behind when-reassigning when-follower-truncated when-transaction-decided when-voter-change-uncommitted
	voter-change-truncated unsynced-records-at-blackout
	broker-gave-up broker-refused-for-good broker-got-new-disk broker-stopped-cleanly broker-killed-stopping
	crashed-at-operation crashed-twice leader-deposed crashed-after-cut last-commit-rotted crashed-after-topic load-failed crashed-within-transaction
	all-brokers-down start-after-power-loss start-after-kill leader-moved-without-need
	produce-NOT_ENOUGH_REPLICAS
	consumer-wandered consumer-told-end consumer-met-former-leader
	transaction-committed transaction-aborted transaction-forgotten transactor-renewed transactor-kept-epoch chain-committed
	transaction-CONCURRENT_TRANSACTIONS transaction-PRODUCER_FENCED transaction-NOT_COORDINATOR transaction-COORDINATOR_LOAD_IN_PROGRESS
	queue-begun-again queue-grown queue-held-by-transaction crashed-within-queue share-heartbeat-UNKNOWN_MEMBER_ID acknowledge-INVALID_RECORD_STATE share-SHARE_SESSION_NOT_FOUND share-NOT_LEADER_OR_FOLLOWER
	batch-sent-again batch-given-up producer-began-anew consumer-read-again consumer-passed-over consumer-followed-start
	produce-NOT_LEADER_OR_FOLLOWER produce-REQUEST_TIMED_OUT produce-UNKNOWN_TOPIC_OR_PARTITION produce-UNKNOWN_TOPIC_ID
	produce-OUT_OF_ORDER_SEQUENCE_NUMBER produce-KAFKA_STORAGE_ERROR produce-no-answer produce-closed-unanswered produce-of-several
	fetch-NOT_LEADER_OR_FOLLOWER fetch-UNKNOWN_TOPIC_OR_PARTITION fetch-UNKNOWN_TOPIC_ID fetch-OFFSET_OUT_OF_RANGE
	fetch-KAFKA_STORAGE_ERROR fetch-no-answer fetch-FENCED_LEADER_EPOCH fetch-UNKNOWN_LEADER_EPOCH
	list-offsets-NOT_LEADER_OR_FOLLOWER list-offsets-OFFSET_NOT_AVAILABLE
	create-topic-NOT_CONTROLLER delete-topic-NOT_CONTROLLER
	create-topic-TOPIC_ALREADY_EXISTS create-topic-KAFKA_STORAGE_ERROR delete-topic-UNKNOWN_TOPIC_ID delete-topic-KAFKA_STORAGE_ERROR
	member-leave member-die member-hang member-idle group-operated
	join-group-MEMBER_ID_REQUIRED join-group-UNKNOWN_MEMBER_ID sync-group-REBALANCE_IN_PROGRESS heartbeat-REBALANCE_IN_PROGRESS heartbeat-UNKNOWN_MEMBER_ID
	heartbeat-NOT_COORDINATOR commit-ILLEGAL_GENERATION commit-UNKNOWN_MEMBER_ID
	delete-records-NOT_LEADER_OR_FOLLOWER delete-records-REQUEST_TIMED_OUT delete-records-OFFSET_OUT_OF_RANGE
	session-quiet session-lost
	damaged-one-of-two brokers-rolled disk-replaced disk-replaced-in-sync went-on-without-one finished-in-silence broker-out-of-sync-after-power-loss
	moved-while-moving
	directory-restored page-cache-lost clone-started
	former-process-woke former-process-ended cluster-grown voter-added voter-removed
	offset-expired-in-time
	user-served user-refused producer-throttled consumer-throttled topic-came-back-otherwise rival-make-TOPIC_ALREADY_EXISTS rival-grow-INVALID_PARTITIONS rival-count-UNKNOWN_TOPIC_OR_PARTITION
	fault-StoreSlow fault-StoreDown fault-StoreLate fault-StoreCorrupt fault-StoreListing fault-Tier crashed-within-tiering
	fault-FileRemoved replica-damage-bit replica-damage-truncate replica-damage-remove replica-damage-remove-directory
	several-replicas-damaged coordinator-log-damaged replica-repaired metadata-log-damaged
	damaged-segment damaged-index damaged-snapshot damaged-other-partition-file
	damaged-journal damaged-checkpoint damaged-identity damaged-quarantine damaged-other-shared-file
	running-damage-bit running-damage-truncate running-damage-remove running-damage-remove-directory
	damaged-directory-recovered damaged-directory-replaced identity-rebuilt
	last-intact-member-disrupted isr-only-on-lost-disk
	replicated-sync-failed replicated-disk-full replicated-share-group replicated-compacted-topic
	unsynced-group-state-lost unsynced-share-state-lost
	unclean-election-lost-records unclean-election-tiered set-aside-records-found previous-release-fields-dropped corruption-confined
	mistake-data-path mistake-other-cluster mistake-node-id mistake-voters mistake-retention mistake-clock mistake-store-url
	mistake-shared-clock
	mistake-no-retention mistake-no-authorizer
	mistake-on-several-nodes mistake-refused mistake-directory-needed mistake-corrected
	procedure-decommission procedure-unregister procedure-recover-quorum procedure-recover-quorum-empty
	procedure-interrupted procedure-repeated unregistered-broker-exited procedure-restore procedure-recover-quorum-restored
	disrupted-while-unverified
	uncommitted-batch-damaged
	replica-damage-unreadable replica-damage-astray running-damage-unreadable running-damage-astray
	when-event when-probe requests-released
	round-completed
	days-passed came-to-rest loss-awaits-consent
	fault-StaleName fault-HungDisk
	call-site-error call-site-shortage call-site-delay call-site-crash
	disaster-recovered disaster-took-over disaster-set-aside disaster-power-lost-again disaster-directory-replaced
	disaster-accept-loss disaster-unclean-election disaster-recover-quorum disaster-journal-rebuilt
	disaster-cluster-restored disaster-cluster-copied disaster-call-site disaster-kafka-compacted
	disaster-old-transactions
	fault-PeerError all-records-expired all-state-expired all-topics-deleted
	restart-compared-crash restart-compared-power-loss restart-compared-stop restart-compared-crash-and-stop
	restart-compared-metadata restart-compared-groups restart-compared-transactions restart-compared-share-state
	when-rare-probe
	fault-EarlyTimeouts call-site-any-error fault-Stretch
	tiered-leader-recovering tiered-leader-diverged
`))

var allProbes = slices.Concat(simhook.ProbeNames(), simulatorProbes)

// Probes returns the names of all coverage probes. Those of core come first.
func Probes() []string { return slices.Clone(allProbes) }

// probe records that one of simulatorProbes was hit. It ignores other names.
func (s *simulation) probe(name string) {
	if !s.result.Hit(name) && slices.Contains(simulatorProbes, name) {
		s.result.addHit(name)
	}
}

// hitCoreProbe records that a probe of core was hit, which happens in nearly every step.
func (s *simulation) hitCoreProbe(probe simhook.Probe) {
	if !s.coreProbesHit[probe] {
		s.coreProbesHit[probe] = true
		s.result.addHit(probe.String())
	}
}

// Hit reports whether the run hit the coverage probe, which is one of Probes.
func (r *Result) Hit(probe string) bool {
	_, isHit := slices.BinarySearch(r.ProbesHit, probe)
	return isHit
}

func (r *Result) addHit(probe string) {
	if at, isHit := slices.BinarySearch(r.ProbesHit, probe); !isHit {
		r.ProbesHit = slices.Insert(r.ProbesHit, at, probe)
	}
}

// requireProbes makes the result inconclusive unless the run has hit all the named probes.
func (r *Result) requireProbes(names []string) {
	for _, name := range names {
		if !r.Hit(name) {
			r.Unreached = append(r.Unreached, name)
			r.Unknown++
		}
	}
}

// countResponse hits the probe for an error that a client received.
func (s *simulation) countResponse(request string, code protocol.Error) {
	if code != protocol.ErrNone {
		s.probe(request + "-" + code.Name())
	}
}
