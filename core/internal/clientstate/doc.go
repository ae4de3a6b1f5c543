// Package clientstate bounds the memory of the state that clients create on a broker.
//
// Each owner of such state registers a function that estimates its size, and asks the Budget before
// a request adds to it.
//
// A group takes roughly 1,000 bytes, plus 40 per offset, 700 per member and 300 per share
// partition. A transactional ID takes 250. For each partition, a producer takes 64, a share session
// 600 and a fetch session 400. Fetch sessions get at most a quarter of the limit. Beyond that, a
// new one replaces one that has been idle for two minutes, or the consumer sends full requests.
//
// # Rules
//
// Rule A11. At client.state.max.bytes, a broker rejects requests for new state. Nothing is evicted,
// and replay and replication are exempt, so stored state always loads. Each kind of state has a
// reserve beyond the limit: a kind that is smaller than its reserve is not restricted, and the
// existing groups or sessions of a larger kind may grow by the reserve. Gap: a failover can exceed
// the limit, and so can the subscriptions, assignments and transactions of admitted clients. Why: a
// client that leaks group IDs must stop neither producers nor the restart of a consumer.
package clientstate
