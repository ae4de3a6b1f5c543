// Package bench implements "barnabas bench", a load generator with three modes:
//
//	produce  producers send; latency is from a record's due time to its acknowledgement
//	e2e      consumers read as well; latency is from the due time to delivery
//	consume  consumers read prefilled records as fast as they can
//
// With a rate, all producers share one schedule that is fixed at the start: record n is due n/rate
// later. Latency is measured from that time and not from the actual send, so a broker stall does
// not hide the records that it delayed (coordinated omission). Without a rate, a record is due when
// the producer is allowed to send it. Latency is then mostly time in the client's buffer, or the
// round-trip time if only one record may be outstanding.
//
// The measurement window starts after the warm-up. Throughput counts the records acknowledged or
// read within the window. Latencies cover the records due within it, and the run waits for all of
// them.
package bench
