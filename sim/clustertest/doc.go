// Package clustertest runs a Go test against simulated clusters of real brokers, in virtual time:
//
//	func TestEveryOrderIsShippedOnce(t *testing.T) {
//		// 100 seeds, 3 brokers
//		clustertest.Explore(t, 100, 3, func(t *testing.T, c *clustertest.Cluster) {
//			client, err := kgo.NewClient(kgo.SeedBrokers(c.Addresses()...), kgo.Dialer(c.Dial))
//			…
//			c.Leader("orders", 0).CutOff()
//			time.Sleep(10 * time.Minute) // takes less than a second
//			c.RandomFaults(time.Minute)  // random faults, chosen by the seed
//			…
//		})
//	}
//
// Run it with go test -tags synctests. franz-go needs that tag to let virtual time advance while it
// waits.
//
// The brokers run the same code as barnabas start. Their network, disks and clocks are simulated,
// so a test can partition a broker, cut its power or fail its disk, and ten virtual minutes take
// less than a second. Each seed has different faults. A seed always repeats its faults, but the
// test's goroutines may be scheduled differently.
//
// [Cluster.Start] runs an instance of your service, which can be killed, paused, partitioned or
// replaced by a successor. [Cluster.RandomFaults] injects these faults too. [Cluster.AssertNoLag],
// [Cluster.AssertExactlyOnce] and [Cluster.AssertKeyOrder] check the result. After a failure,
// [Explore] writes a timeline and prints the faults that matter as a test that calls [Replay].
package clustertest
