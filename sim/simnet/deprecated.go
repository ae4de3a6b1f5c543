package simnet

import (
	"barnabas/sim/kernel"
)

// This file keeps former exported names compiling.

// Deprecated: Use SetSubject.
func (n *Network) Certify(node *kernel.Node, subject string) { n.SetSubject(node, subject) }

// Deprecated: Use HeldResources.
func (n *Network) Held(node *kernel.Node) (connections, frames int) { return n.HeldResources(node) }

// Deprecated: Use TransferNames.
func (n *Network) Succeed(former, next *kernel.Node) { n.TransferNames(former, next) }

// Deprecated: Use ListenerForSubject.
func Shows(subject string) string { return ListenerForSubject(subject) }
