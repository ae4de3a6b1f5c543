// Package fault injects faults into brokers. Each fault is described by one line of text.
//
// [Set.Do] injects a fault, [Set.List] tells how often each has happened, and [Check] validates a line. A
// test usually calls the method Fail of package brokertest or clustertest, which takes the same lines.
//
// A request fault is a Rule: an API name, filters, an effect and a frequency.
//
//	OffsetCommit group=billing error=REBALANCE_IN_PROGRESS times=1
//	Produce topic=orders lose=response every=10
//	Fetch client=report-* delay=2s
//
// A BrokerFault affects a broker, its disk, a partition leader or a coordinator.
//
//	broker=2 kill for=30s
//	broker=2 isolate
//	broker=2 disk=full
//	broker=2 heal
//	topic=orders partition=3 move
//
// A Set holds the faults of one or more brokers. It is passed to a broker at startup
// (core.Options.Faults), and selects at most one fault for each client request. Parse and Set.Add
// handle only request faults. Set.Do accepts both kinds, and passes broker faults to the Set's
// Target. For real brokers that is Machines, which wraps each broker's process, disk and network.
//
// The package never corrupts data and has no HTTP interface. It does not start brokers either: the
// code that runs one calls Machine.AwaitRestart to learn when to restart it.
package fault
