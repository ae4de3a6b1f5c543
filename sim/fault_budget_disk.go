package sim

import "slices"

// A machine may also be lost while its replicas are in sync, and its successor be there at once. The cluster knows that from the new disk, when
// the successor registers: until then the metadata count on replicas that are gone. So this happens only while each of its partitions has
// another replica in sync that lives. A voter is known by its disk where the metadata log names that, and then all others have to vote.

// mayHinder says whether brokers may be hindered now: not while a partition counts on a disk that is lost. The controller could take its former
// owner for the last replica in sync.
func (c *cluster) mayHinder() bool { return !slices.ContainsFunc(c.world.brokers, c.isSwapped) }

// isCovered says whether others have everything that the broker has.
func (c *cluster) isCovered(b *broker) bool {
	if registered, ok := c.image.Brokers.Get(b.id); !ok || registered.Epoch == 0 || c.isSwapped(b) {
		return false
	}
	if slices.ContainsFunc(c.world.splits, func(s *split) bool { return s.undo != nil }) {
		return false
	}
	if c.votes(b) && (!c.areNamed() || !c.haveSeats()) {
		return false
	}
	for _, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			if slices.Contains(p.ELR, b.id) && !c.isElsewhere(b, p) || p.IsInISR(b.id) && !slices.ContainsFunc(p.ISR, func(id int32) bool {
				other := c.world.broker(id)
				return other != b && other.up && !other.stopping && other.paused <= c.world.kernel.Now() && !other.unclean && !other.trouble.damaged && !other.trouble.harmed && !c.isSwapped(other)
			}) {
				return false
			}
		}
	}
	return true
}

// noteSwapped remembers as whom the broker lost its disk.
func (c *cluster) noteSwapped(b *broker) {
	if registered, ok := c.image.Brokers.Get(b.id); ok && !c.isGone(b, true) {
		b.swapped = registered.Epoch
		c.world.sometimes("disk-replaced-in-sync")
	}
}

// isSwapped says whether the broker has lost its disk, and no successor has registered yet.
func (c *cluster) isSwapped(b *broker) bool {
	registered, ok := c.image.Brokers.Get(b.id)
	return ok && b.swapped > 0 && registered.Epoch == b.swapped
}

// coversSwapped says whether the broker is the last one that has everything of a partition which also counts on a disk that is lost. If it went,
// the controller could take the lost disk for the last replica in sync.
func (c *cluster) coversSwapped(b *broker) bool {
	for _, t := range c.image.Topics.All {
		for _, p := range t.Partitions.All {
			isSwapped := func(id int32) bool { return c.isSwapped(c.world.broker(id)) }
			if p.IsInISR(b.id) && slices.ContainsFunc(p.ISR, isSwapped) &&
				!slices.ContainsFunc(p.ISR, func(id int32) bool { return id != b.id && c.world.broker(id).up && !isSwapped(id) }) {
				return true
			}
		}
	}
	return false
}
