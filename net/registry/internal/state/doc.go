// Package state is the schema registry's state machine. It does no I/O.
//
// Apply builds a State from the records of the schemas topic, in Confluent's format. It accepts any
// compacted log, and enforces no limit. Operations that change the state, such as Register, only
// return the records to write.
//
// The records that this package writes depend on no earlier record, so compaction cannot change their
// meaning. Compaction does erase a permanently deleted schema, so its id is retired: a NOOP record,
// which other registries skip, keeps the id and a digest of the schema. That id is never assigned
// again, and can be imported only with the same schema.
//
// Each Context has its own subjects and ids. Methods take subjects in the form that Context.Qualify
// returns, and do not resolve aliases, because the caller must authorize the target.
package state
