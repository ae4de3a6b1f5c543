package replicas

// This file keeps former exported names compiling.

// Deprecated: Use NoLeader.
const Nobody = NoLeader

// Deprecated: Use IsLeader.
func (r *Replica) Leads() bool { return r.IsLeader() }

// Deprecated: Use ApplyMetadata.
func (r *Replica) Learn(p Partition) { r.ApplyMetadata(p) }
