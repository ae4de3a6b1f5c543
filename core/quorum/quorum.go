// Package quorum runs the metadata log, __cluster_metadata-0. It connects the Raft state machine of
// core/raft to the log in core/storage and to the other nodes.
//
// One voter is the leader. Its appends are committed once they are durable on a majority of the
// voters, regardless of the durability config (rule S9). The StateMachine receives every batch when
// it is committed. On the leader it also receives each batch when it is appended, because the
// controller bases its decisions on uncommitted records too. A sole voter works the same way, as a
// majority of one.
//
// quorum.go has the life cycle and appends, handlers.go serves requests, and follower.go and
// raft_driver.go send them. The voter_*.go files track and change the voter set (KIP-853), and
// snapshot*.go write, serve and install snapshots (KIP-630). repair*.go replace corrupt metadata
// from other voters, and recovery*.go rebuild a lost quorum offline.
package quorum

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/internal/adaptive"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// StateMachine receives the contents of the log in order.
type StateMachine interface {
	// Restored is called first if there is a snapshot. It is called again if this node falls so far
	// behind that it has to install the leader's snapshot.
	Restored(s Snapshot) error
	// Committed is called once for each committed batch.
	Committed(batch []byte) error
	// Records returns the committed state as records for a snapshot. ok is false in the middle of a
	// metadata transaction. The returned records must not be modified afterwards.
	Records() (records []protocol.Record, ok bool)
	// BecameLeader is called when this node may append: all earlier records are committed and
	// applied.
	BecameLeader()
	// Appended is called for each batch that Append accepts, before Append returns.
	Appended(batch []byte) error
	// Resigned is called when this node loses leadership. Uncommitted appends may be lost.
	Resigned()
}

// LogName is the directory name of the metadata log.
const LogName = topicName + "-0"

// Voter is a voter's ID and address.
type Voter struct {
	ID      int32
	Address string // host:port of its controller listener
}

// Options configure a node's role in the quorum, its timeouts and its snapshots.
type Options struct {
	Self int32
	// Voters are the configured voters in ascending order. They bootstrap a new cluster. Once the
	// log exists it defines the voter set, and these only supply addresses.
	Voters []Voter
	// Bootstrap lists HOST:PORT of nodes that know the leader. A node with an empty log joins them
	// unless it is a configured voter.
	Bootstrap  []string
	IsObserver bool   // process.roles does not include controller
	Formatted  bool   // kafka-storage formatted the directory; if it names no voters, the node joins the existing ones
	Address    string // HOST:PORT at which other nodes reach this controller, or "" if unknown
	Listener   string // the name of the controller listener at Address
	AutoJoin   bool   // the node adds itself as a voter once it has caught up
	// FetchTimeout is how long a follower waits for its leader before it starts an election.
	// ElectionTimeout is how long an election may take on healthy disks (rule T12).
	FetchTimeout, ElectionTimeout time.Duration
	FrameBytesMax                 int
	// OnLeader, if not nil, is called whenever this node learns of a different leader.
	OnLeader func(leader int32)
	// OnLeaderRefused, if not nil, is called for each connection that the leader refuses after this
	// process has fetched from it.
	OnLeaderRefused func(leader int32)
	// OnRepair, if not nil, is called when Open waits for the voters to repair the metadata. They may
	// be waiting for this node too, so the caller must then pass its requests to ServeRepair.
	OnRepair func()
	// Image, if not nil, is the state machine's metadata, which a leader's snapshot must continue.
	Image *metadata.Image
	// A snapshot is written after SnapshotBytes of committed records, or SnapshotInterval after the
	// last one. Zero disables either trigger.
	SnapshotBytes    int64
	SnapshotInterval time.Duration
	// The log rolls a segment at this size or age; only whole segments are deleted. Zero selects
	// Kafka's defaults.
	SegmentBytes int
	SegmentAge   time.Duration
	WireObserver wire.Observer // may be nil
}

// Quorum is one node's replica of the metadata log, as a voter or an observer.
type Quorum struct {
	env              env.Env
	options          Options
	log              *storage.Log
	directory        *storage.Directory
	machine          StateMachine
	node             *raft.Node
	election         electionStore
	peers            []*peer
	suspectAddresses []string // of the log, and not dialed; see moved.go
	addressChanges   addressChanges

	networkStarted   bool // false while this node is the sole voter
	storedVoters     storedVoters
	probeCount       int // selects the next peer to probe for the leader
	voterProgress    ordered.Map[int32, *replicaProgress]
	observerProgress ordered.Map[int32, *replicaProgress]
	voterHistory     voterHistory
	isFirstLeader    bool // this node leads the cluster's first epoch
	registration     voterRegistration
	snapshots        snapshotState
	journalStall     metadataStall
	diskWaits        diskWaits
	repairTimeout    adaptive.Timeout // for a donor's response
	oldPeer          oldPeer

	applied             record.Offset // all records below have been applied to the state machine
	applying            bool
	isRepairing         bool // runRepair is running
	lastKnownLeader     int32
	loggedRole          raft.Role
	leaderEpoch         int32 // the quorum epoch that this node leads, or 0
	isActiveLeader      bool  // the state machine has been told BecameLeader
	verifiedEpoch       int32 // the epoch in which verifyHistory has passed on the current connection, or 0
	caughtUp            bool  // has reached a leader's high watermark since startup
	stateChanged        *task.Signal
	joined              *task.Signal
	pendingCommits      []pendingCommit
	delayedFetches      []*delayedFetch
	fetchCheckScheduled bool // completeDelayedFetches is queued on the loop
	leaderMayBeReplaced bool // see redialReplacedLeader
	failed              error
	stopped             bool
}

// pendingCommit is an append that waits to be committed and applied.
type pendingCommit struct {
	end  record.Offset
	done func(error)
}

// ErrResigned completes pending appends when the leader resigns. They may still be committed.
var ErrResigned = fmt.Errorf("%w: the controller lost the leadership of the metadata quorum, and the change may or may not be committed", protocol.ErrRequestTimedOut)

// ErrNotLeading is returned if this node is not the leader. Nothing was appended.
var ErrNotLeading = fmt.Errorf("%w: this node is not the leader of the metadata quorum", protocol.ErrNotController)

// Open opens the log and starts participating in the quorum; see Join. A sole voter first applies
// its whole log to the state machine. Errors: an inconsistent log, and disk errors.
func Open(t *task.Task, e env.Env, d *storage.Directory, o Options, machine StateMachine) (*Quorum, error) {
	q := &Quorum{env: e, options: o, directory: d, machine: machine, stateChanged: task.NewSignal(e.Loop), joined: task.NewSignal(e.Loop)}
	q.log = findOrCreateLog(d)
	if o.SegmentBytes > 0 {
		q.log.LimitSegments(o.SegmentBytes, o.SegmentAge)
	}
	state, remembered, err := decodeElectionState(d.QuorumState())
	if err != nil {
		return nil, err
	}
	q.storedVoters, q.election.written = remembered, state
	q.diskWaits = diskWaits{timeout: adaptive.Timeout{Base: o.ElectionTimeout}, decidedEpoch: state.Epoch}
	q.repairTimeout.Base = o.FetchTimeout
	if err := q.loadAndRepair(t); err != nil {
		return nil, err
	}
	if err := q.initVoters(); err != nil {
		return nil, err
	}
	if mutant.On(mutant.MetadataRolledBack) && q.IsSoleVoter() {
		q.log.Truncate((q.applied + q.log.End() + 1) / 2)
	}
	if q.IsSoleVoter() {
		if err := q.replay(t); err != nil {
			return nil, err
		}
	}
	q.node = raft.New(q.raftOptions(), state, raftLog{q})
	q.log.OnDurable(q.onDurable)
	if q.IsSoleVoter() {
		q.node.Tick()
	}
	q.startNetworking()
	q.maybeRepair()
	q.processNodeOutput()
	return q, nil
}

// load restores the newest snapshot, and reads the voters from the log. Errors: *unreadableError,
// and as for Open.
func (q *Quorum) load(t *task.Task) (err error) {
	q.voterHistory, q.snapshots.retained = nil, nil
	if q.storedVoters.known {
		q.voterHistory = voterHistory{{ids: q.storedVoters.voters}}
	}
	if q.applied, err = q.restoreSnapshot(t); err != nil {
		return err
	}
	q.snapshots.lastWritten = q.env.Loop.Now()
	if n := len(q.snapshots.retained); n > 0 && q.isLogBehindSnapshot(q.snapshots.retained[n-1]) {
		// A crash interrupted the installation of a leader's snapshot, or Kafka lost the log's tail
		// in a crash.
		if err := q.log.SyncSnapshots(t); err != nil {
			return err
		}
		q.log.Reset(q.applied)
	}
	return q.readVoters(t)
}

func findOrCreateLog(d *storage.Directory) *storage.Log {
	if log := d.Find(protocol.MetadataTopicID(), 0); log != nil {
		return log
	}
	return d.Create(protocol.MetadataTopicID(), 0, LogName)
}

// startNetworking starts ticks and fetching, unless this node is the sole voter.
func (q *Quorum) startNetworking() {
	if q.networkStarted || q.IsSoleVoter() {
		return
	}
	q.networkStarted = true
	q.addConfiguredPeers()
	q.scheduleTick()
	q.env.Loop.Go("follow the metadata", q.runFetchLoop)
}

// isLogBehindSnapshot reports whether the snapshot covers records that the log lacks.
func (q *Quorum) isLogBehindSnapshot(s storage.MetadataSnapshot) bool {
	latest := raftLog{q}.LastEpoch()
	return s.End > 0 && (s.Epoch > latest || s.Epoch == latest && s.End > q.log.End())
}

// Join waits until this node is the leader or has caught up with a leader's high watermark.
func (q *Quorum) Join(t *task.Task) error {
	for pause := noLeaderFirstWarning; q.failed == nil && !q.isActiveLeader && !q.caughtUp; {
		if !q.joined.Wait(t, q.env.Loop.Now().Add(pause)) && !q.stopped {
			event.QuorumNoLeader.Logf(q.env.Log, "%s", q.DescribeNoLeader())
			pause = noLeaderWarningInterval
		}
	}
	return q.failed
}

// IsSoleVoter reports whether this node is the only voter.
func (q *Quorum) IsSoleVoter() bool {
	voters := q.voterHistory.current().voters()
	return len(voters) == 1 && voters[0].Is(q.options.Self, q.directory.Identity.Directory)
}

// IsObserver reports whether this node follows the log without voting.
func (q *Quorum) IsObserver() bool { return !q.node.IsVoter() }

// VoterCount returns the number of voters as known to this node.
func (q *Quorum) VoterCount() int {
	if n := len(q.voterHistory.current().voterIDs()); n > 0 {
		return n
	}
	return max(len(q.options.Voters), len(q.options.Bootstrap), 1) // estimated from the config
}

// VoterSet returns the voters that this node uses. The caller must not modify them.
func (q *Quorum) VoterSet() []raft.Voter { return q.node.Voters() }

// AddressOf returns the controller address of another node.
func (q *Quorum) AddressOf(node int32) (address string, known bool) {
	if p := q.peerOf(node); p != nil {
		return p.voter.Address, true
	}
	return "", false
}

// Controllers returns the voters whose addresses are known. This node's own address may be "".
func (q *Quorum) Controllers() (all []Voter) {
	for _, v := range q.node.Voters() {
		if address, known := q.AddressOf(v.ID); known || v.ID == q.options.Self {
			all = append(all, Voter{ID: v.ID, Address: address})
		}
	}
	return all
}

// Epoch returns the current epoch.
func (q *Quorum) Epoch() int32 {
	epoch, _ := q.node.Epoch()
	return epoch
}

// Leader returns the current leader, or raft.NoVoter.
func (q *Quorum) Leader() int32 {
	_, leader := q.node.Epoch()
	return leader
}

// IsLeader reports whether this node may append.
func (q *Quorum) IsLeader() bool { return q.isActiveLeader }

// End returns the log end offset.
func (q *Quorum) End() record.Offset { return q.log.End() }

// processNodeOutput must follow every call to the Raft node. It persists the election state, sends
// queued requests and applies committed records.
func (q *Quorum) processNodeOutput() {
	q.persistElectionState()
	q.failIfReplacementLeads()
	epoch, leader := q.node.Epoch()
	if leader != q.lastKnownLeader && leader != raft.NoVoter {
		q.lastKnownLeader = leader
		if told := q.options.OnLeader; told != nil {
			told(leader)
		}
	}
	if role := q.node.Role(); role != q.loggedRole {
		q.loggedRole = role
		event.QuorumRoleChanged.Logf(q.env.Log, "this node is now %v in epoch %d of the metadata quorum, whose leader is %d",
			role, epoch, leader)
	}
	isLeader := q.node.Role() == raft.Leader
	if q.leaderEpoch != 0 && (!isLeader || epoch != q.leaderEpoch) {
		q.onResigned()
	}
	if isLeader && q.leaderEpoch == 0 && q.failed == nil {
		q.leaderEpoch = epoch
		q.resetProgress()
		q.env.Probe.Hit(simhook.ProbeQuorumLeaderElected)
		if err := q.appendLeaderChange(); err != nil {
			q.Fail(err)
			return
		}
	}
	q.trackDiskWait()
	q.sendRequests()
	q.applyCommitted()
	q.stateChanged.Raise()
	q.scheduleFetchCheck()
}

// onResigned fails the pending appends after a loss of leadership.
func (q *Quorum) onResigned() {
	q.leaderEpoch = 0
	if q.isActiveLeader {
		q.isActiveLeader = false
		q.machine.Resigned()
	}
	waiting := q.pendingCommits
	q.pendingCommits = nil
	for _, w := range waiting {
		w.done(ErrResigned)
	}
}

// Append appends the records as one batch, and calls done when they are committed or have failed.
// An empty append completes when all earlier appends are committed: the caller may have based its
// decision on uncommitted records, and its response would reveal them (for example, that a topic is
// deleted while it is still served). done gets NOT_CONTROLLER if this node is not the leader or is
// stopping.
func (q *Quorum) Append(records []protocol.Record, done func(error)) {
	switch {
	case q.failed != nil:
		done(q.failed)
	case !q.isActiveLeader:
		done(ErrNotLeading)
	case len(records) == 0 && len(q.pendingCommits) == 0:
		done(nil)
	case len(records) == 0:
		if mutant.On(mutant.RejectedByUncommitted) {
			done(nil)
			return
		}
		q.pendingCommits = append(q.pendingCommits, pendingCommit{q.log.End(), done})
	default:
		batch, err := q.buildBatch(records)
		if err == nil {
			err = q.append(batch)
		}
		if errors.Is(err, storage.ErrStopping) { // nothing was appended, so the caller can retry on the next leader
			err = fmt.Errorf("%w: %w", protocol.ErrNotController, err)
		}
		if err != nil {
			done(err)
			return
		}
		if err := q.machine.Appended(batch); err != nil {
			assert.Failf("the controller's own records must apply cleanly: %v", err)
		}
		q.env.Probe.Hit(simhook.ProbeMetadataAppended)
		q.pendingCommits = append(q.pendingCommits, pendingCommit{q.log.End(), done})
		q.trackDiskWait()
		q.scheduleFetchCheck()
	}
}

func (q *Quorum) buildBatch(records []protocol.Record) ([]byte, error) {
	b := record.NewBuilder(nil, 0, record.LeaderEpoch(q.leaderEpoch))
	now := int64(q.env.Clock.Wall())
	for _, r := range records {
		value, err := protocol.AppendRecord(nil, r)
		if err != nil {
			return nil, err
		}
		b.Append(now, nil, value)
	}
	return b.Finish(q.log.End()), nil
}

func (q *Quorum) append(batch []byte) error {
	h, err := record.ParseHeader(batch)
	if err != nil {
		return err
	}
	_, err = q.log.AppendAsLeader(batch, h, record.LeaderEpoch(q.leaderEpoch))
	return err
}

// appendLeaderChange starts the quorum epoch with a LeaderChange record. Records of earlier epochs
// take effect only once it is committed.
func (q *Quorum) appendLeaderChange() error {
	message := &protocol.LeaderChangeMessage{Version: 0, LeaderId: q.options.Self}
	e := q.voterHistory.current()
	for _, id := range e.voterIDs() {
		message.Voters = append(message.Voters, protocol.LeaderChangeVoter{VoterId: id})
	}
	for _, id := range q.node.GrantingVoters() {
		message.GrantingVoters = append(message.GrantingVoters, protocol.LeaderChangeVoter{VoterId: id})
	}
	messages := []protocol.Message{message}
	if q.log.End() == 0 { // bootstrap state is local to each voter, so the others learn it from the log
		messages, q.isFirstLeader = append(messages, e.controlRecords()...), e.version == 0
	}
	if updated := q.votersWithOwnEndpoint(e); updated != nil {
		messages = append(messages, &protocol.KRaftVersionRecord{KRaftVersion: e.version}, updated)
	}
	return q.appendControl(messages...)
}

// votersWithOwnEndpoint returns the voters record updated with this node's address, or nil if it is
// already current.
func (q *Quorum) votersWithOwnEndpoint(e voterSet) *protocol.VotersRecord {
	endpoints := q.endpoints(q.options.Address)
	if e.record == nil || len(endpoints) == 0 {
		return nil
	}
	i := slices.IndexFunc(e.record.Voters, func(v protocol.VotersRecordVoter) bool { return v.VoterId == q.options.Self })
	if i < 0 || slices.Equal(e.record.Voters[i].Endpoints, endpoints) {
		return nil
	}
	m := &protocol.VotersRecord{Voters: slices.Clone(e.record.Voters)}
	m.Voters[i].Endpoints = endpoints
	return m
}

func (q *Quorum) onDurable() {
	q.maybeRepair()
	q.node.OnDurable()
	q.processNodeOutput()
}

// Fail fails all pending appends, because the log directory is offline or the log can no longer be
// followed.
func (q *Quorum) Fail(err error) {
	if q.failed != nil {
		return
	}
	q.failed = err
	waiting := q.pendingCommits
	q.pendingCommits = nil
	for _, w := range waiting {
		w.done(err)
	}
	q.joined.Raise()
	q.stateChanged.Raise()
}

// ResignTo hands over the leadership if the given nodes, apart from this one, include a majority of the
// voters.
func (q *Quorum) ResignTo(nodes []int32) {
	voters, successors := q.node.Voters(), 0
	for _, v := range voters {
		if v.ID != q.options.Self && slices.Contains(nodes, v.ID) {
			successors++
		}
	}
	if successors > len(voters)/2 {
		q.node.Resign()
		q.processNodeOutput()
	}
}

// Stop hands over leadership and stops participating.
func (q *Quorum) Stop() {
	if q.stopped {
		return
	}
	if !q.IsSoleVoter() {
		q.node.Resign()
		q.processNodeOutput()
	}
	q.stopped = true
	q.stateChanged.Raise()
}

// Failure returns the error for which the node has given up its metadata log, or nil.
func (q *Quorum) Failure() error { return q.failed }

// isShutDown reports whether the node has stopped or failed. A closed or offline log directory
// cannot persist votes.
func (q *Quorum) isShutDown() bool { return q.stopped || q.failed != nil }

var errLogGap = errors.New("the metadata log has a gap")
