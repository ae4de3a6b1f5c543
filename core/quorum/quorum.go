// Package quorum runs the metadata log: __cluster_metadata-0, ordered by raft, kept by storage.
//
// One of the voters leads. What it appends is committed when a majority of the voters has it durably, whatever the durability
// setting says (rule S9). The state machine above is given every batch when it is committed. At the leader it is also told of each
// batch when it is appended, because a controller decides on what it has appended.
//
// A single voter works in the same way, and has nobody to wait for.
package quorum

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// StateMachine is told what the log holds, in order.
type StateMachine interface {
	// Restored is called before anything else if there is a snapshot: what the log held below its end. It is called again when this
	// node was away for so long that the leader has only a snapshot of what came meanwhile.
	Restored(s Snapshot) error
	// Committed is called once for every batch.
	Committed(batch []byte) error
	// Records returns what all that was committed adds up to; ok is false in the middle of a metadata transaction. Nobody changes what
	// the records hold.
	Records() (records []protocol.Record, ok bool)
	// BecameLeader is called when this node may append: everything before is committed, and the state machine was given it.
	BecameLeader()
	// Appended is called for each batch that Append takes, before Append returns.
	Appended(batch []byte) error
	// Resigned is called when this node leads no more. What was appended and not committed may be gone.
	Resigned()
}

// LogName is the folder name of the metadata log.
const LogName = topicName + "-0"

// Voter is one of those who decide what is committed.
type Voter struct {
	ID      int32
	Address string // host:port, where it takes the requests of other voters
}

// Options say who votes, and how patient they are.
type Options struct {
	Self int32
	// Voters are those that the settings name, in ascending order. They found a cluster; a log that has begun says itself who votes, and
	// then the settings only say where they are.
	Voters []Voter
	// Bootstrap are HOST:PORT of nodes that know who leads. A node whose log is new joins these, unless the settings have it vote.
	Bootstrap  []string
	IsObserver bool   // this node is not meant to vote
	Formatted  bool   // Kafka's tool has made the folder: if it names no voters, the node joins those that are there
	Address    string // HOST:PORT that other nodes reach this one's controller at; "": not known
	Listener   string // the name of that listener
	AutoJoin   bool   // this node becomes a voter as soon as it has the log
	// FetchTimeout is how long a follower goes on without its leader, and ElectionTimeout how long an election may take.
	FetchTimeout, ElectionTimeout time.Duration
	FrameBytesMax                 int
	// OnLeader, if not nil, is told of each voter that this node finds to lead.
	OnLeader func(leader int32)
	// A snapshot is written when so many bytes were committed since the last one, and when it is so old; zero: not for that reason.
	SnapshotBytes    int64
	SnapshotInterval time.Duration
	// The log begins a new file when one has so many bytes, or is so old: only whole ones go. Zero: Kafka's defaults.
	SegmentBytes int
	SegmentAge   time.Duration
}

// Quorum is one node's part in a metadata log: a voter's, or that of an observer, which only follows.
type Quorum struct {
	env       env.Env
	options   Options
	log       *storage.Log
	directory *storage.Directory
	machine   StateMachine
	node      *raft.Node
	election  electionStore
	peers     []*peer

	networkStarted   bool // to other nodes: they vote too, or this one observes
	storedVoters     storedVoters
	probeCount       int                                  // how many nodes were asked who leads
	voterProgress    ordered.Map[int32, *replicaProgress] // of voters
	observerProgress ordered.Map[int32, *replicaProgress]
	voterHistory     voterHistory
	isFirstLeader    bool // this node leads the first epoch of its cluster
	registration     voterRegistration
	snapshots        snapshotState

	applied             record.Offset // the state machine was given everything below
	applying            bool
	lastKnownLeader     int32 // who was found to lead last
	leaderEpoch         int32 // the epoch that this node has begun as its leader; 0: none
	isActiveLeader      bool  // the state machine knows it
	caughtUp            bool  // with what a leader called committed, since the start
	stateChanged        *task.Signal
	joined              *task.Signal
	pendingCommits      []pendingCommit
	delayedFetches      []*delayedFetch
	fetchCheckScheduled bool // the parked fetches are about to be looked at
	failed              error
	stopped             bool
}

// pendingCommit is what is not committed yet.
type pendingCommit struct {
	end  record.Offset
	done func(error)
}

// ErrResigned is the end of what waits at a leader that leads no more: it may be committed all the same.
var ErrResigned = fmt.Errorf("%w: the node that decided leads the metadata quorum no more, and nobody knows whether the others have it", protocol.ErrRequestTimedOut)

// ErrNotLeading is returned where another voter leads, or none. Nothing was appended.
var ErrNotLeading = fmt.Errorf("%w: another node leads the metadata quorum, or none does", protocol.ErrNotController)

// Open opens the log, and begins to take part as soon as other voters reach this one; see Join. Where this node is the only voter,
// everything it has is given to the state machine first.
// Errors: a log that contradicts itself; the disk's.
func Open(t *task.Task, e env.Env, d *storage.Directory, o Options, machine StateMachine) (*Quorum, error) {
	q := &Quorum{env: e, options: o, directory: d, machine: machine, stateChanged: task.NewSignal(e.Loop), joined: task.NewSignal(e.Loop)}
	q.log = d.Find(protocol.MetadataTopicID(), 0)
	if q.log == nil {
		q.log = d.Create(protocol.MetadataTopicID(), 0, LogName)
	}
	if o.SegmentBytes > 0 {
		q.log.LimitSegments(o.SegmentBytes, o.SegmentAge)
	}
	state, remembered, err := decodeElectionState(d.QuorumState())
	if err != nil {
		return nil, err
	}
	if q.storedVoters = remembered; remembered.known {
		q.voterHistory = voterHistory{{ids: remembered.voters}}
	}
	if q.applied, err = q.restoreSnapshot(t); err != nil {
		return nil, err
	}
	q.snapshots.lastWritten = e.Loop.Now()
	if n := len(q.snapshots.retained); n > 0 && q.isLogBehindSnapshot(q.snapshots.retained[n-1]) {
		// A crash came between a leader's snapshot and the end of the log that it replaces; or one of Kafka's took the log's end.
		q.log.Reset(q.applied)
	}
	if err := q.readVoters(t); err != nil {
		return nil, err
	}
	if err := q.initVoters(); err != nil {
		return nil, err
	}
	if q.IsSoleVoter() {
		if err := q.replay(t); err != nil {
			return nil, err
		}
	}
	q.node = raft.New(q.raftOptions(), state, raftLog{q})
	q.election.written = state
	q.log.OnDurable(q.onDurable)
	if q.IsSoleVoter() {
		q.node.Tick()
	}
	q.startNetworking()
	q.processNodeOutput()
	return q, nil
}

// startNetworking begins to talk to other nodes when there are some that matter.
func (q *Quorum) startNetworking() {
	if q.networkStarted || q.IsSoleVoter() {
		return
	}
	q.networkStarted = true
	q.addConfiguredPeers()
	q.scheduleTick()
	q.env.Loop.Go("follow the metadata", q.runFetchLoop)
}

// isLogBehindSnapshot says whether the log lacks what a snapshot has.
func (q *Quorum) isLogBehindSnapshot(s storage.MetadataSnapshot) bool {
	latest := raftLog{q}.LastEpoch()
	return s.End > 0 && (s.Epoch > latest || s.Epoch == latest && s.End > q.log.End())
}

// Join waits until this node leads, or has what was committed when it found a leader.
func (q *Quorum) Join(t *task.Task) error {
	for pause := noLeaderFirstWarning; q.failed == nil && !q.isActiveLeader && !q.caughtUp; {
		if !q.joined.Wait(t, q.env.Loop.Now().Add(pause)) && !q.stopped {
			q.env.Talk.Say(q.DescribeNoLeader())
			pause = noLeaderWarningInterval
		}
	}
	return q.failed
}

// IsSoleVoter says whether this node is the only voter.
func (q *Quorum) IsSoleVoter() bool {
	voters := q.voterHistory.current().voters()
	return len(voters) == 1 && voters[0].Is(q.options.Self, q.directory.Identity.Directory)
}

// IsObserver says whether this node only follows.
func (q *Quorum) IsObserver() bool { return !q.node.IsVoter() }

// VoterCount returns how many nodes vote, as far as this node knows.
func (q *Quorum) VoterCount() int {
	if n := len(q.voterHistory.current().voterIDs()); n > 0 {
		return n
	}
	return max(len(q.options.Voters), len(q.options.Bootstrap), 1) // as many as it was told of
}

// AddressOf returns where the controller of another node is.
func (q *Quorum) AddressOf(node int32) (address string, known bool) {
	if p := q.peerOf(node); p != nil {
		return p.voter.Address, true
	}
	return "", false
}

// Controllers returns the voters, as far as this node knows where they are. Its own address may be "".
func (q *Quorum) Controllers() (all []Voter) {
	for _, v := range q.node.Voters() {
		if address, known := q.AddressOf(v.ID); known || v.ID == q.options.Self {
			all = append(all, Voter{ID: v.ID, Address: address})
		}
	}
	return all
}

// Epoch returns the present epoch.
func (q *Quorum) Epoch() int32 {
	epoch, _ := q.node.Epoch()
	return epoch
}

// Leader returns the voter that leads, or raft.NoVoter.
func (q *Quorum) Leader() int32 {
	_, leader := q.node.Epoch()
	return leader
}

// IsLeader says whether this node may append.
func (q *Quorum) IsLeader() bool { return q.isActiveLeader }

// End returns the offset the next record will have.
func (q *Quorum) End() record.Offset { return q.log.End() }

// processNodeOutput does what the caller of a node owes it after every call: it writes its state, sends its requests, and acts on what was
// committed.
func (q *Quorum) processNodeOutput() {
	q.persistElectionState()
	epoch, leader := q.node.Epoch()
	if leader != q.lastKnownLeader && leader != raft.NoVoter {
		q.lastKnownLeader = leader
		if told := q.options.OnLeader; told != nil {
			told(leader)
		}
	}
	isLeader := q.node.Role() == raft.Leader
	if q.leaderEpoch != 0 && (!isLeader || epoch != q.leaderEpoch) {
		q.onResigned()
	}
	if isLeader && q.leaderEpoch == 0 && q.failed == nil {
		q.leaderEpoch = epoch
		q.resetProgress()
		if err := q.appendLeaderChange(); err != nil {
			q.Fail(err)
			return
		}
	}
	q.sendRequests()
	q.applyCommitted()
	q.stateChanged.Raise()
	q.scheduleFetchCheck()
}

// onResigned ends what waits at a leader that leads no more.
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

// Append appends records as one batch; done is called when they are committed, or why they can't be. No records are committed
// when all before them are: who decided to append nothing did so for what may not be committed yet, and an answer would tell of it
// (as of a topic that is gone, while it is still served). Errors go to done: NOT_CONTROLLER from a node that does not lead, or is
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
		q.pendingCommits = append(q.pendingCommits, pendingCommit{q.log.End(), done})
	default:
		batch, err := q.buildBatch(records)
		if err == nil {
			err = q.append(batch)
		}
		if errors.Is(err, storage.ErrStopping) { // nothing was appended, and the next leader can be asked
			err = fmt.Errorf("%w: %w", protocol.ErrNotController, err)
		}
		if err != nil {
			done(err)
			return
		}
		err = q.machine.Appended(batch)
		assert.That(err == nil, "the controller's own records apply")
		q.pendingCommits = append(q.pendingCommits, pendingCommit{q.log.End(), done})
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

// appendLeaderChange begins the epoch with its control record; nothing of an earlier epoch is acted on before it is
// committed.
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
	if q.log.End() == 0 { // what the folder was made with is each voter's own, and others learn it from the log
		messages, q.isFirstLeader = append(messages, e.controlRecords()...), e.version == 0
	}
	if updated := q.votersWithOwnEndpoint(e); updated != nil {
		messages = append(messages, &protocol.KRaftVersionRecord{KRaftVersion: e.version}, updated)
	}
	return q.appendControl(messages...)
}

// votersWithOwnEndpoint returns the record of the voters with this node's present address, or nil if that is what the log says.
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
	q.node.OnDurable()
	q.processNodeOutput()
}

// Fail ends everything that waits: the log directory is offline, or the log can't be followed any more.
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

// Stop hands leadership over, and takes no more part.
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

// isShutDown says whether this node takes no more part: a log directory that is closed or offline takes no votes.
func (q *Quorum) isShutDown() bool { return q.stopped || q.failed != nil }

var errLogGap = errors.New("the metadata log has a hole")
