package access

import (
	"slices"
	"strconv"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The requests*.go files list the permissions that each request requires in Kafka.

func requestsSetup(d *scenario.Draws) scenario.Setup {
	return withAuthorizer(scenario.Setup{Brokers: 1}, d.OneIn(4)).With("authorizer.trial", strconv.FormatBool(d.OneIn(10)))
}

// The resources that the requests use. Permanent topics always exist; the others are created and
// deleted.
func permanentTopics() []string { return []string{"red", "green", "blue"} }
func transientTopics() []string { return []string{"dawn", "dusk"} }
func allTopics() []string       { return append(permanentTopics(), transientTopics()...) }
func offsetGroups() []string    { return []string{"readers", "auditors"} }
func transactionIDs() []string  { return []string{"billing", "shipping"} }

const shareGroup = "workers"

// requestsRun sends the requests of each user in turn.
type requestsRun struct {
	aclModel
	userConns
	user         string
	group, txnID string                       // the group and transactional ID of the current request
	producers    map[string]scenario.Producer // by transactional ID
	count        int64                        // the number of requests so far, used to generate unique values
}

// newRequestsRun creates the resources that the requests use.
func newRequestsRun(r *scenario.Run) *requestsRun {
	w := &requestsRun{aclModel: aclModel{r: r}, userConns: userConns{run: r}, producers: make(map[string]scenario.Producer)}
	for _, name := range permanentTopics() {
		r.MakeTopic(name, 1)
		r.Write(name, 0, r.Values("one"))
	}
	for _, w.txnID = range transactionIDs() {
		w.newProducer()
	}
	for _, w.group = range offsetGroups() {
		w.commitAll()
	}
	r.MakeTopic(nobody, 1)
	// no request names this topic, so the group always has state and is never deleted
	joinShareGroup(r, r.Any(), nobody, nobody)
	r.Expect(requestWhenLoaded[protocol.Message](r.Any(), &protocol.ShareGroupHeartbeatRequest{GroupId: shareGroup, MemberId: nobody, MemberEpoch: -1}))
	return w
}

func playRequests(r *scenario.Run) {
	w := newRequestsRun(r)
	users := []string{"ann", "bob", "eve"}
	w.create(slices.Concat(mapSlice(users, w.randomACLs)...)...)
	if r.OneIn(4) {
		r.DiscardState(1)
		w.awaitCoordinators()
	}
	for _, w.user = range users {
		w.checkAllRequests()
	}
}

// randomACLs grants a user none, one, all but one, or a random subset of the operations on each
// resource.
func (w *requestsRun) randomACLs(user string) (all []acl) {
	r := w.r
	for _, of := range slices.Concat(onEach(0, resourceTopic, allTopics()), onEach(0, resourceGroup, append(offsetGroups(), shareGroup)),
		onEach(0, resourceTxnID, transactionIDs()), []action{onCluster(0)}) {
		operations := operationsOf(of.kind)
		add := func(permission, operation int8) {
			all = append(all, aclFor(user, permission, on(operation, of.kind, of.name)))
		}
		switch of.kind {
		case resourceGroup:
			operations = append(operations, opDescribeConfigs, opAlterConfigs)
		case resourceCluster:
			operations = append(operations, opDelete)
		}
		switch r.Below(7) {
		case 0:
		case 1, 2:
			add(allow, scenario.Pick(r, operations...))
		case 3, 4:
			add(allow, opAll)
			add(deny, scenario.Pick(r, operations...))
		default:
			for _, operation := range scenario.Some(r, operations) {
				add(allow, operation)
			}
		}
	}
	return all
}

// awaitCoordinators waits until the coordinators have loaded their partitions.
func (w *requestsRun) awaitCoordinators() {
	for _, request := range []protocol.Message{protocol.NewListGroupsRequest(), protocol.NewListTransactionsRequest()} {
		scenario.CallWithRetry[protocol.Message](w.r.Any, request, scenario.Latest, protocol.ErrCoordinatorLoadInProgress)
	}
}

func (w *requestsRun) conn() *scenario.Conn { return w.connOf(w.user, 1) }

// checkAllRequests sends each request type once.
func (w *requestsRun) checkAllRequests() {
	r, ofTransactions := w.r, w.transactionCases()
	all := slices.Concat(w.topicCases(), w.groupCases(), w.shareCases(), w.clusterCases())
	for _, generate := range ofTransactions {
		all = append(all, func() authCase {
			q := generate()
			w.checkCase(w.conn(), w.user, q)
			w.newProducer() // this waits for the markers of any transaction that the request began
			return w.describeTransactions()
		})
	}
	r.Step("%s sends requests with ACLs %v", w.user, slices.DeleteFunc(slices.Clone(w.acls), func(a acl) bool { return a.Principal != "User:"+w.user }))
	for _, generate := range scenario.Shuffled(r, all) {
		w.count++
		w.group, w.txnID = scenario.Pick(r, offsetGroups()...), scenario.Pick(r, transactionIDs()...)
		w.checkCase(w.conn(), w.user, generate())
	}
	w.checkListings()
	w.checkAutoCreation()
	w.checkAuthorizedOperations(w.conn(), w.user, permanentTopics())
}

// chooseVersion chooses a random version of a request.
func (w *requestsRun) chooseVersion(request protocol.Message, minimum, limit int16) *int16 {
	version := w.r.Version(request, minimum, limit)
	return &version
}

// chooseTopics chooses random topics. If the request names topics by ID, only existing ones are
// chosen.
func (w *requestsRun) chooseTopics(byID bool) []string {
	if byID {
		return scenario.Some(w.r, permanentTopics())
	}
	return scenario.Some(w.r, allTopics())
}

// topicID returns a topic's ID, or the zero ID if the topic does not exist.
func (w *requestsRun) topicID(name string) protocol.UUID {
	if w.r.Partition(name, 0) == nil {
		return protocol.UUID{}
	}
	return w.r.TopicID(name)
}

// requiring returns the case for a request without per-resource results.
func requiring(request protocol.Message, gates ...action) authCase {
	return authCase{request: request, required: gates}
}
