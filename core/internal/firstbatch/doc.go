// Package firstbatch keeps a new producer's batches in order when its first one must be retried.
//
// Rule S67. After a retriable error, a connection's later batches for that partition and producer
// epoch are rejected until the retry arrives, also if the partition does not know the producer. Why: a
// successor would otherwise be stored as the first batch, and no retry could precede it (KAFKA-14359).
// The state belongs to the connection, because the broker may not have the partition yet. Gap: a
// successor that goes to a new leader while the first batch is on its way to the old one.
package firstbatch
