// Package workload has the workloads that test topics, configs, the administrative APIs,
// authentication and authorization:
//
//   - The API checker (api_*.go) sends each kind of administrative request and checks the response.
//     One of its steps starts a client that exceeds its quota (quota_client.go).
//   - Racing administrators (racing_admin.go) create, alter and delete one topic concurrently, and
//     record a history that is checked for linearizability.
//   - [TopicModel] is the only client of a topic, so it can predict every response exactly.
//   - [CompactedTopic] checks which records survive compaction, and that compaction completes.
//   - [StartBoundedTopic] keeps a compact,delete topic close to its retention.bytes.
//   - [HealthCheck] times each kind of operation after all faults and other clients have stopped.
//   - The ACL user (acl_user*.go) produces and fetches while the administrator changes its ACLs.
//   - The SASL user (sasl_user*.go) authenticates and reauthenticates while the administrator
//     changes and deletes its SCRAM credentials.
//   - [MinimalClient] checks progress in liveness rounds.
//
// The ACL and SASL users take turns with their administrators, so their permissions are known at every step.
//
// A workload sends requests while faults occur at random, and checks the responses. It must accept
// every outcome that a fault can explain. A test that causes its own faults and expects exactly one
// outcome is a scenario instead; see package sim/scenario.
//
// # Writing a workload
//
// A workload is a plan type and a Start function that runs a task on a [client.Client]. This one
// checks that a broker does not report a negative log start offset:
//
//	type LogStartPlan struct {
//		ID        uint64
//		Partition ledger.Partition
//		Steps     []plan.Ask
//		StopAt    task.Instant
//	}
//
//	func StartLogStartChecker(c *client.Client, p LogStartPlan) {
//		c.Go("check the log start", func(t *task.Task) {
//			for _, step := range p.Steps {
//				t.Sleep(task.Instant(0).Add(step.At))
//				if c.Now() >= p.StopAt {
//					return
//				}
//				address, _ := c.Leader(t, p.Partition)
//				version := 1 + int16(c.Random(7, workload.StreamLogStart, p.ID, step.ID))
//				request := protocoltest.ListOffsets(p.Partition.Topic, p.Partition.Index, client.EarliestTimestamp)
//				reply, err := c.SharedConn(address, true).Send(request, version, client.RequestTimeout).Wait(t)
//				c.Hooks().Operation()
//				if err != nil { // a fault can explain a missing response
//					c.ForgetLeader(p.Partition, address)
//					continue
//				}
//				row := reply.Message.(*protocol.ListOffsetsResponse).Topics[0].Partitions[0]
//				reply.Release()
//				if row.ErrorCode == protocol.ErrNone && row.Offset < 0 {
//					c.Hooks().Violate("WrongAnswer", fmt.Sprintf("%s starts at %d", p.Partition, row.Offset))
//				}
//			}
//		})
//	}
//
// The rules:
//
//   - Take the steps and their times from the plan (package sim/plan), so that a failing run can be
//     replayed and shrunk.
//   - Make random choices with [client.Client.Random]. Add a stream for the workload to streams.go,
//     and key each choice by the ids of the plan and the step. Removing a step then leaves the
//     choices of the other steps unchanged.
//   - Send requests through a [client.Conn], which reports unjustified errors and timeouts. Use
//     [client.Client.NewConn] for a request that blocks, because it delays the requests behind it.
//   - Release each reply, and copy any strings or bytes that must outlive it.
//   - A request that times out may still take effect at any later time. Record its outcome as
//     unknown, or continue under a new name.
//   - Report violations and coverage probes through [client.Hooks].
//   - If the run must wait for the workload, return a value with Done and Pending methods.
//
// Package sim calls the Start function. The order in which tasks start is part of a run's digest,
// so start a new workload after the existing ones. racing_admin.go in package admin is a complete
// example.
package workload
