package api

import (
	"barnabas/core/assert"
	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// readFenced is read for an OffsetFetch that requires stable offsets. A coordinator that was
// replaced and does not know it yet has outdated offsets, from which a transactional application
// would process records twice. So the response waits for a record to commit, which fails on such a
// coordinator. The record is a tombstone for an offset that cannot exist.
//
// Clusters without transactions skip the record, and so does a coordinator that cannot append while
// its broker has a session.
func (g *groupCoordinator) readFenced(r *wire.Request, o Operation, id string, decide func(*group.Groups), reject func(error)) {
	shard, err := g.shardOf(r, o, id)
	if err != nil || g.handlers.image().Topics.At(transactionsTopic) == nil {
		g.read(r, o, id, decide, reject)
		return
	}
	shard.DecideBounded(offsetRecordBytes, func() {
		key, err := protocol.AppendKey(nil, &protocol.OffsetCommitKey{Partition: -1})
		assert.That(err == nil, "the key must be encodable")
		shard.Append(key, nil)
		decide(shard.Machine())
	}, func(error) {
		if mayBeFenced := g.handlers.options.MayBeFenced; mayBeFenced != nil && mayBeFenced() {
			reject(protocol.ErrCoordinatorNotAvailable)
			return
		}
		g.read(r, o, id, decide, reject)
	})
}
