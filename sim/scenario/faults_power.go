package scenario

import "strconv"

// WithPageCache returns the setup with durability=replicated, under which every produced batch is a
// large append: it is acknowledged from the page cache and synced about a second later.
func (s Setup) WithPageCache() Setup {
	return s.With("durability", "replicated", "large.append.bytes", "1")
}

// SyncJournals makes what the brokers have journaled so far durable, and leaves the partition logs'
// files unsynced. It creates a topic, since metadata is always synced.
func (r *Run) SyncJournals() { r.MakeTopic("sync"+strconv.Itoa(r.Image().Topics.Len()), 1) }

// LosePower cuts the power of all nodes at once, starts them, and waits until the cluster is calm.
func (r *Run) LosePower() {
	r.Step("all nodes lose power")
	for _, id := range r.Nodes() {
		r.Crash(id, true)
		r.closeConns(id)
	}
	r.Start(r.Nodes()...)
	r.Calm()
}
