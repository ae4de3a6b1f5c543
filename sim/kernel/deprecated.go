package kernel

// This file keeps former exported names compiling.

// Deprecated: Use Incarnation.
func (n *Node) Life() int { return n.Incarnation() }
