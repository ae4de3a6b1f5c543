package core

// LeaveController does to the broker's connections what the election of another controller does.
func (b *Broker) LeaveController() { b.closeStaleControllerPeers(-1) }
