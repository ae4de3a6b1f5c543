package access

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/scenario"
)

// An error that is injected for a resource (docs/FAULTS.md) must act like a denial of that resource:
// the response has the error in the same places, and the resource stays unchanged. So this scenario
// sends the requests of access-requests as a super user, and checks them against the same model.

// faultedClient is the client ID that the faults select, which spares the requests that read the state.
const faultedClient = "faulted"

func injectedSetup(*scenario.Draws) scenario.Setup {
	return withAuthorizer(scenario.Setup{Brokers: 1, RequestFaults: true}, false)
}

func playInjected(r *scenario.Run) {
	w := newRequestsRun(r)
	w.user = superUser
	c := r.Connect(1, scenario.Identity{User: superUser, ClientID: faultedClient})
	all := slices.Concat(w.topicCases(), w.groupCases(), w.shareCases(), w.transactionCases(), w.adminCases())
	for _, generate := range scenario.Shuffled(r, append(all, w.describeTransactions)) {
		for _, selectsResource := range []bool{false, true} {
			w.count++
			w.group, w.txnID = scenario.Pick(r, offsetGroups()...), scenario.Pick(r, transactionIDs()...)
			q := generate()
			if isFromFollower := q.code != protocol.ErrNone; !isFromFollower {
				w.checkInjected(c, q, selectsResource)
			}
			w.newProducer() // this waits for the markers of any transaction that the request began
		}
	}
}

// adminCases returns requests that need a cluster permission. Those that name a topic fail as a whole
// if a fault selects it.
func (w *requestsRun) adminCases() (all []func() authCase) {
	topic := permanentTopics()[0]
	listing := &protocol.ListPartitionReassignmentsRequest{
		Topics: []protocol.ListPartitionReassignmentsTopics{{Name: topic, PartitionIndexes: []int32{0}}},
	}
	others := []protocol.Message{listing, protocol.NewListGroupsRequest(), protocol.NewListTransactionsRequest(), protocol.NewDescribeClusterRequest()}
	for _, request := range slices.Concat(describeRequests(), w.alterRequests(), w.configRequests(), others) {
		q := requiring(request)
		switch request.(type) {
		case *protocol.ElectLeadersRequest, *protocol.AlterPartitionReassignmentsRequest, *protocol.AlterReplicaLogDirsRequest:
			q.required = []action{on(opAlter, resourceTopic, topic)}
		}
		if request == listing {
			q.required = []action{on(opDescribe, resourceTopic, topic)}
		}
		all = append(all, func() authCase { return q })
	}
	return all
}

// checkInjected injects an error into the whole request or for one of its resources, and sends it.
func (w *requestsRun) checkInjected(c *scenario.Conn, q authCase, selectsResource bool) {
	r := w.r
	api, _ := protocol.APIByKey(q.request.APIKey())
	q.code = scenario.Pick(r, protocol.ErrUnknownServerError, protocol.ErrPolicyViolation)
	rule := fmt.Sprintf("%s client=%s error=%s times=1", api.Name, faultedClient, q.code.Name())
	target := onCluster(opAll)
	if named := slices.Concat(q.required, q.perResource); selectsResource && len(named) > 0 {
		target = scenario.Pick(r, named...)
		field := map[int8]string{resourceTopic: "topic", resourceGroup: "group", resourceTxnID: "transaction"}[target.kind]
		rule += fmt.Sprintf(" %s=%s", field, target.name)
	} else {
		q.required = []action{target}
	}
	r.Step("inject %s", rule)
	r.Inject(nemesis.Encode(&nemesis.RequestFault{Header: nemesis.Header{Broker: 1}, Rule: rule}))
	r.Sleep(time.Millisecond)
	w.faulted = &target
	w.checkCase(c, w.user, q)
	w.faulted = nil
}
