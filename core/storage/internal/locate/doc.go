// Package locate decides which bytes of a segment file are batches of the log, and at which offsets.
// Reads, repairs, imports and rebuilds all ask it, so they get the same result from the same facts.
// It keeps no state between calls, and reaches the file only through a function of the caller.
//
// A valid CRC does not suffice. The CRC covers neither the base offset nor the leader epoch, a
// record's value can contain a serialized batch, and a misdirected write leaves intact batches in
// the wrong place. So the package collects evidence on each intact batch (evidence.go), and looks it
// up in a table of labeled cases (cases.go).
//
// Rule J43. Each byte of a segment file belongs to a confirmed batch, to an unconfirmed batch whose
// CRC is valid, or to damage. The placement checksums decide if they can (J44). Otherwise a batch is
// confirmed if it directly follows a confirmed one, or if the log's state or a neighbor's header
// supports its offsets and nothing stronger contradicts them.
// Only confirmed batches are served. An unconfirmed batch is set aside before its file is replaced,
// unless the log start offset has passed it or other replicas supply all offsets of the segment.
// Gaps, without placement checksums: where Apache Kafka has compacted, a base offset that moves within
// an offset gap contradicts nothing.
// If either of two overlapping batches there could be the one that has moved, both are
// unconfirmed. Why: a batch that is served at a wrong offset makes consumers skip the batches up to
// that offset, and makes those look corrupt.
package locate
