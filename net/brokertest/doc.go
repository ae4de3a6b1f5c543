// Package brokertest gives a Go test a real Kafka broker, as net/http/httptest gives it a web
// server:
//
//	func TestOrders(t *testing.T) {
//		broker := brokertest.Start(t)
//		client, err := kgo.NewClient(
//			kgo.SeedBrokers(broker.Address()),
//			kgo.AllowAutoTopicCreation(),
//			kgo.ConsumeTopics("orders"),
//		)
//		if err != nil {
//			t.Fatal(err)
//		}
//		defer client.Close()
//
//		sent := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("two teapots")})
//		if err := sent.FirstErr(); err != nil {
//			t.Fatal(err)
//		}
//		broker.Kill() // as kill -9 does
//		broker.Restart()
//
//		for _, record := range client.PollFetches(t.Context()).Records() {
//			t.Logf("offset %d: %s", record.Offset, record.Value)
//		}
//	}
//
// This example uses franz-go, but any client works. The broker is the one that barnabas start runs,
// with the same durability, errors and recovery. It runs inside the test process, so there is
// nothing to install or clean up. Each Start creates a separate broker, so tests can run in
// parallel.
//
// The broker logs to the test's log, which go test shows on failure or with -v.
//
// SchemaRegistry starts a schema registry for the broker, and returns its URL.
//
// Fail injects faults into requests, the broker or its disk, to test how a client handles them.
//
// Kill simulates a process crash, not a power loss: written data survives even if it was not
// synced. Package clustertest also simulates power losses and unreliable networks.
package brokertest
