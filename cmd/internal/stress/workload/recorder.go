package workload

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"barnabas/linearizability"
)

// The workloads. Producers always runs, because the groups consume its topic. ExactlyOnce
// likewise implies Transactions.
const (
	Producers      = "producers"
	ClassicGroups  = "classic-groups"
	ConsumerGroups = "consumer-groups"
	Transactions   = "transactions"
	Compaction     = "compaction"
	ShareGroups    = "share-groups"
	ExactlyOnce    = "exactly-once"
)

// idempotence is a key of Recorder.OmittedChecks.
const idempotence = "idempotence"

// Names lists all workloads.
var Names = []string{Producers, ClassicGroups, ConsumerGroups, Transactions, Compaction, ShareGroups, ExactlyOnce}

// The writers' percentages of Options.Rate.
const (
	producersPercent             = 45
	transactionsPercent          = 20
	compactedTransactionsPercent = 20
	keysPercent                  = 10
	outputsPercent               = 5
)

const (
	requestTimeout = 5 * time.Second
	retryBackoff   = 200 * time.Millisecond
	pollInterval   = 250 * time.Millisecond
)

// Cluster creates authenticated clients, and the connections for them.
type Cluster interface {
	NewClient(options ...kgo.Opt) (*kgo.Client, error)
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

// Options configures a Recorder.
type Options struct {
	Prefix             string
	Workloads          []string
	Rate               int // records per second, of all workloads together
	Partitions         int32
	ReplicationFactor  int16 // 0 means 3, or the number of brokers if that is lower
	TopicConfigs       map[string]string
	LeaderAcks         bool // Producers uses acks=1, and so no idempotence
	LegacyTransactions bool // without KIP-890
	HasOldHandshake    bool // the brokers lack ApiVersions v3
	RequestFaults      []string
	Timeout            time.Duration // how long a step before or after the load may fail to advance
}

// Recording is the result of a run.
type Recording struct {
	History       *linearizability.History
	Counts        Counts
	LeaderChanges []time.Duration // when each was observed
	RequestFaults map[string]int
	Duration      time.Duration       // of the load
	Outages       map[string][]Outage // by workload; they may overlap
	Violations    []Violation
	HasExpired    bool // retention has deleted records, so the history proves no loss
	Stalls        []Stall
	Doubts        []string          // what could not be checked; any entry rules out a pass
	Reached       map[string]int    // how often each check of the trials was made
	Unreached     map[string]string // the reason, by check; it does not rule out a pass
}

// Counts says what has happened during a run.
type Counts struct {
	Acknowledged    int `json:"acknowledged_records"`
	ProducerErrors  int `json:"producer_errors"` // that retries could not resolve
	Commits         int `json:"committed_transactions"`
	Aborts          int `json:"aborted_transactions"`
	Takeovers       int `json:"producer_takeovers"`
	OffsetCommits   int `json:"offset_commits"`
	Assignments     int `json:"group_assignments"`
	Compacted       int `json:"compacted_records"`
	ShareDeliveries int `json:"share_deliveries"`
	LeaderChanges   int `json:"leader_changes"`
	ISRShrinks      int `json:"isr_shrinks"`
	LostResponses   int `json:"lost_responses"` // of idempotent sends, apart from the request faults
	EndOffsets      int `json:"end_offsets"`
	ProcessedInputs int `json:"exactly_once_inputs"`
	RetriedEnds     int `json:"retried_transaction_ends"`
	FailedDials     int `json:"failed_connections"`
	StartOffsets    int `json:"start_offsets"`
}

// Recorder runs the workloads once.
type Recorder struct {
	Options
	// Prepare sets these fields, and removes the omitted workloads from Options.Workloads.
	Omitted       map[string]string // the reason, by workload
	OmittedChecks map[string]string // the reason, by guarantee of a running workload
	Configs       map[string]string // of the producers' topic, as far as the cluster tells
	Began         time.Time         // the origin of the history's clock

	cluster                               Cluster
	admin                                 *kgo.Client
	maxVersions                           map[int16]int16
	features                              map[string]int16
	plain, transacted, compacted, outputs []*partition
	createdTopics                         map[string]bool
	createdGroups                         map[string]bool
	topicConfigs                          map[string]map[string]string // as accepted, by topic
	network                               *faultyNetwork
	goals                                 []goal
	finishing                             context.Context // ends when Finish begins
	stopping                              chan struct{}   // closed when the load must end
	beginFinishing, cancelLoad, cancel    context.CancelFunc
	load, background                      sync.WaitGroup

	fenced        []*partition  // of the trials' topic
	trialObstacle error         // why that topic is unusable
	abortDelay    time.Duration // maxAbortDelay, except in tests
	runningTrials sync.WaitGroup
	cancelTrials  context.CancelFunc

	mu           sync.Mutex // guards the following fields, and the states of partitions and groups
	recording    Recording
	share        shareGroup
	progressed   map[string]bool // the workloads that have completed an operation
	activities   []*activity
	faultsEnded  int64 // when Finish began, or Never
	hasLoadEnded bool
}

// New returns a Recorder that has not contacted the cluster yet. The caller must call Close.
func New(cluster Cluster, o Options) (r *Recorder, err error) {
	r = &Recorder{
		Options: o, Omitted: map[string]string{}, Began: time.Now(), cluster: cluster, createdTopics: map[string]bool{},
		OmittedChecks: map[string]string{}, createdGroups: map[string]bool{}, topicConfigs: map[string]map[string]string{},
		network:  &faultyNetwork{cluster: cluster, injected: map[string]int{}},
		stopping: make(chan struct{}), progressed: map[string]bool{}, faultsEnded: linearizability.Never,
		abortDelay: maxAbortDelay,
	}
	r.recording.History = &linearizability.History{Transactions: &linearizability.TransactionHistory{}}
	r.recording.Outages = map[string][]Outage{}
	r.recording.Reached, r.recording.Unreached = map[string]int{}, map[string]string{}
	r.admin, err = cluster.NewClient(append(clientOptions(), r.limitVersions(kversion.Stable()))...)
	return r, err
}

// Close closes the remaining connections.
func (r *Recorder) Close() { r.admin.Close() }

// clientOptions make a client retry promptly, so that its backoff adds little to an outage.
func clientOptions() []kgo.Opt {
	return []kgo.Opt{
		kgo.ClientID("barnabas-stress"), kgo.DisableClientMetrics(),
		kgo.AlwaysRetryEOF(), // a broker may be killed during the handshake
		kgo.RetryBackoffFn(func(int) time.Duration { return retryBackoff }), kgo.MetadataMinAge(500 * time.Millisecond),
		kgo.RequestTimeoutOverhead(requestTimeout / 2), kgo.ProduceRequestTimeout(requestTimeout / 2),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0), kgo.UnknownTopicRetries(-1),
		kgo.StopProducerOnDataLossDetected(), // otherwise it would resend batches with a new epoch
	}
}

// limitVersions avoids a rejected handshake, because the client library cannot parse the rejection
// of librdkafka's mock cluster.
func (r *Recorder) limitVersions(versions *kversion.Versions) kgo.Opt {
	if r.HasOldHandshake {
		versions.SetMaxKeyVersion(kmsg.ApiVersions.Int16(), 0)
	}
	return kgo.MaxVersions(versions)
}

// withClient calls use with a new client that is subject to the request faults.
func (r *Recorder) withClient(ctx context.Context, use func(*kgo.Client) error, options ...kgo.Opt) error {
	own := []kgo.Opt{kgo.WithContext(ctx), r.network.dialer(nil), r.limitVersions(kversion.Stable())}
	client, err := r.cluster.NewClient(slices.Concat(clientOptions(), own, options)...)
	if err != nil {
		return err
	}
	closeClient := sync.OnceFunc(client.Close)
	defer closeClient()
	defer context.AfterFunc(ctx, closeClient)() // a batch in flight ignores ctx
	return use(client)
}

// Start starts the clients. They run until Finish.
func (r *Recorder) Start(ctx context.Context) {
	ctx, r.cancel = context.WithCancel(ctx)
	r.Began = time.Now()
	r.network.start(r.RequestFaults)
	for _, p := range r.partitions() {
		p.epochs, p.state.sampled = nil, 0 // the samples of Prepare precede the clock's origin
	}
	r.finishing, r.beginFinishing = context.WithCancel(ctx)
	r.background.Go(func() { r.watch(ctx) })
	if r.runs(ShareGroups) { // it outlives the load, to consume the end records
		r.startShareGroup(ctx)
	}
	r.startLoad(ctx)
	r.startTrials(ctx)
}

// startLoad starts the clients that end before the final reads, which still need fresh metadata.
func (r *Recorder) startLoad(ctx context.Context) {
	ctx, r.cancelLoad = context.WithCancel(ctx)
	r.startProducers(ctx)
	r.startTransactions(ctx)
	r.startCompaction(ctx)
	r.startReaders(ctx)
	r.startEndQueries(ctx)
	for _, workload := range []string{ClassicGroups, ConsumerGroups} {
		if r.runs(workload) {
			r.startGroup(ctx, workload)
		}
	}
}

func (r *Recorder) runs(workload string) bool { return slices.Contains(r.Workloads, workload) }

// name returns the name of a workload's topic or group.
func (r *Recorder) name(workload string) string { return r.Prefix + "-" + workload }

// now returns the time on the history's clock.
func (r *Recorder) now() int64 { return int64(time.Since(r.Began)) }

// update calls change with the lock held, and passes it the time of the change.
func (r *Recorder) update(change func(h *linearizability.History, now int64)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change(r.recording.History, r.now())
}

func (r *Recorder) addClient(class linearizability.Class) uint32 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.recording.History.AddClient(linearizability.Client{Class: class})
}

// supervise runs a client of the load, and restarts it whenever it returns.
func (r *Recorder) supervise(a *activity, run func() error) {
	r.load.Go(func() {
		for r.pause(retryBackoff) {
			r.noteError(a, run())
		}
	})
}

// pause waits for d on average, and reports whether the load continues.
func (r *Recorder) pause(d time.Duration) bool {
	elapsed := time.After(d/2 + rand.N(d))
	select {
	case <-elapsed:
	case <-r.finishing.Done():
		select {
		case <-elapsed:
		case <-time.After(maxFinalPause):
		case <-r.stopping:
		}
	}
	select {
	case <-r.stopping:
		return false
	default:
		return true
	}
}

// interval returns the time between two records of one of the writers that share a percentage.
func (r *Recorder) interval(percent, writers int) time.Duration {
	return time.Duration(100*writers) * time.Second / time.Duration(percent*r.Rate)
}

// Sleep waits for d, and reports whether ctx is still active.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err() == nil
}

// retry calls attempt until it succeeds or is unsupported, for at most Options.Timeout.
func (r *Recorder) retry(ctx context.Context, attempt func(context.Context) error) error {
	return retryFor(ctx, r.Timeout, attempt)
}

func retryFor(ctx context.Context, timeout time.Duration, attempt func(context.Context) error) (last error) {
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for {
		err := attempt(limited)
		if err == nil || isUnsupported(err) {
			return err
		}
		if last == nil || limited.Err() == nil { // the deadline's own error explains nothing
			last = err
		}
		if !Sleep(limited, retryBackoff) {
			return cmp.Or(context.Cause(ctx), fmt.Errorf("after %v: %w", timeout, last))
		}
	}
}
