// Package firstbatch keeps a producer's pipelined batches in order when the first must be retried.
//
// Rule S67. After a retriable error, a connection's later batches for that partition and producer
// epoch get one too, also if the partition does not know the producer. Only a successor that is
// repeated without the retry gets OUT_OF_ORDER_SEQUENCE_NUMBER. Why: on that error librdkafka bumps its
// epoch and sends stored batches again, and a new producer's successor would be stored as its first
// batch (KAFKA-14359). The state belongs to the connection, because the broker may not have the
// partition yet. Gap: a successor that goes to a new leader while the first batch is on its way to the
// old one.
package firstbatch
