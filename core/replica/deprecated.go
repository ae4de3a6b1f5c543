package replica

import (
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// This file keeps former exported names compiling.

// Deprecated: Use HasPendingISRChanges.
func (m *Manager) AsksForISR() bool { return m.HasPendingISRChanges() }

// Deprecated: Use AfterNotifications.
func (m *Manager) WhenTold(f func()) { m.AfterNotifications(f) }

// Deprecated: Use AwaitJournalSpace.
func (p *Partition) AwaitRoom(f func()) { p.AwaitJournalSpace(f) }

// Deprecated: Use LastStableOffset.
func (p *Partition) CommittedEnd() record.Offset { return p.LastStableOffset() }

// Deprecated: Use CountReplicated.
func (p *Partition) CountCopied(follower int32, bytes int) { p.CountReplicated(follower, bytes) }

// Deprecated: Use FollowerOffsets.
func (p *Partition) FollowerHolds(id int32) (start, end record.Offset) { return p.FollowerOffsets(id) }

// Deprecated: Use RemoveFromSession.
func (p *Partition) FollowerLeaves(s *Session) { p.RemoveFromSession(s) }

// Deprecated: Use AddToSession.
func (p *Partition) FollowerStays(s *Session) { p.AddToSession(s) }

// Deprecated: Use ReplicaCounts.
func (p *Partition) InSync() (inSync, replicas, least int) { return p.ReplicaCounts() }

// Deprecated: Use CheckAppend.
func (p *Partition) MayAppend(bytes int) error { return p.CheckAppend(bytes) }

// Deprecated: Use ReplicationAllowance.
func (p *Partition) MayCopy(follower int32) int { return p.ReplicationAllowance(follower) }

// Deprecated: Use ProduceConfig.
type Rules = ProduceConfig

// Deprecated: Use ThrottledReplicas.
type Slowed = ThrottledReplicas

// Deprecated: Use Cancel.
func (w *Wait) GiveUp() { w.Cancel() }

// Deprecated: Use Cancel.
func (w *Watcher) GiveUp() { w.Cancel() }

// Deprecated: Use Cancel.
func (w *WatcherGroup) GiveUp() { w.Cancel() }

// Deprecated: Use WatcherGroup.
type Watchers = WatcherGroup

// Deprecated: Use ExchangeCleanup.
func (p *Partition) ExchangeCleanupLimits(id int32, limits protocol.FetchFollowerCleanup) protocol.FetchLeaderCleanup {
	fetch := protocol.NewFetchPartition()
	fetch.Cleanup = limits
	return p.ExchangeCleanup(id, &fetch)
}
