// Package clientstate bounds the memory of the state that clients create on a broker.
//
// Each owner of such state registers a function that estimates its size, and asks the Budget before
// a request adds to it.
//
// A group takes roughly 1,000 bytes, plus 40 per offset, 700 per member and 300 per share
// partition. A transactional ID takes 250. For each partition, a producer takes 64, a share session
// 600 and a fetch session 400.
//
// # Rules
//
// Rule A11. A broker counts the groups, transactional IDs and producers of all its replicas, whether
// it leads them or not. Followers load no coordinator state, so leaders send them its size in fetch
// responses, and followers name in their requests the kinds for which they have no room. A leader
// rejects a new client if it or an in-sync follower of the partition is at client.state.max.bytes.
// Nothing is evicted, and replay and replication are exempt, so stored state always loads. Why: any
// replica may lead next, and after a full restart one broker may lead them all.
//
// At the limit, a kind that takes less than an eighth of it is not restricted. The existing clients
// of a larger kind may add a sixteenth, counted from what is stored. A producer exists if it is
// transactional, or has state in another of the broker's replicas. Why: a client that leaks group
// IDs must stop neither producers nor the restart of a consumer.
//
// Sessions move with the leaders, so they get a quarter of the limit in addition. Share sessions
// come first, and count toward the limit beyond that quarter. Fetch sessions get the rest of it. If
// that is taken, a new one replaces one that has been idle for two minutes, or the consumer sends
// full requests.
//
// Gap: sizes take up to replica.fetch.wait.max.ms to reach another broker. After a full restart, a
// size is unknown until its coordinator has loaded. The subscriptions, assignments and transactions
// of admitted clients are not limited. Neither is a reassignment, or what an out-of-sync replica has
// yet to copy. A producer is looked up in at most 4,096 replicas.
package clientstate
