// Package linearizability checks what the clients of a Kafka-compatible broker observed, with no
// access to the broker's state. Its input is a history of client operations, recorded by the
// simulator or by real clients, which has a text format of one operation per line.
//
// [Read] parses a [History], and [Check] returns a [Report] with a [Finding] for each [Anomaly].
// [CheckAll] also cross-checks the result with Porcupine.
//
// # The model
//
// A partition is a log. A send atomically appends one batch. A poll returns a gapless prefix of the
// records from the client's position on. The end offset is where the next batch goes. Each
// operation takes effect at one instant between its call and its return. A send with no response,
// or with an ambiguous error (see OutcomeOf), may take effect at any time after its call, or never.
//
// Offsets are witnesses of the order of appends, so Check can verify a history by sorting, in O(n
// log n). It finds the anomalies of Jepsen's Kafka tests that involve neither groups nor
// transactions, and some others, and names the operations that prove each. Only broken guarantees
// are anomalies, and the guarantees depend on the client's Class. A non-idempotent producer may
// duplicate a batch, a read may be stale (Kafka has no read leases), and expired records are not
// lost.
//
// Porcupine, a general linearizability checker, cross-checks Check. Linearize gives it small histories
// whole, without trusting offsets for the order, and LinearizeWindows gives it windows of large
// histories. Tests require both checkers to agree. Porcupine has a budget of model steps. Running
// out is not a pass; it is reported as LinearizabilityUnknown.
//
// Topics and their configs are modeled as registers. The controller serves them linearizably, so
// Porcupine checks its responses. Brokers serve them from a metadata image that may lag, so their
// responses are checked against the metadata offset of that image.
//
// A history may have three more parts, which Check also checks. A TransactionHistory has the
// records that each transaction wrote, and those that consumers received. A ShareHistory has the
// acquisitions and acknowledgements of a share group. Replication events are ISR changes and
// replica states (see package replication); they are the only part that does not come from clients.
//
// # Limits
//
// For consumer groups only the committed offsets are checked (set_registers.go). The consumer of a
// compacted topic must seek across each gap. Polls need not be recent: recency is required only of a
// Latest with a leader epoch, and of a poll that is marked final because its client knows that all
// writes have ended.
//
// # In the simulator
//
// The simulator gives Porcupine the ISR changes of the replication model, and the batches of every
// workload and scenario: their offsets, order and content. Whether a transaction is atomic, a
// delivery legal or a compaction complete is left to the other checkers. Internal and dead-letter
// topics are omitted. For all but the plain and idempotent producers, the history ends once a log
// may legally lose records, or a scenario accesses a disk.
//
// Where a log loses records (docs/CLAIMS.md), a history file must name the partition and time span
// in a txn-loss or share-loss line. ".ci/run history-mutants" shows that files alone expose 17
// mutants.
package linearizability
