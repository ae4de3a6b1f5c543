package access

import (
	"slices"
	"strconv"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The files whose names begin with requests know which rights each request needs in Kafka.

func requestsSetup(d *scenario.Draws) scenario.Setup {
	return guarded(scenario.Setup{Brokers: 1}, d.OneIn(4)).With("authorizer.trial", strconv.FormatBool(d.OneIn(10)))
}

// The resources of the requests. Lasting topics always exist, and passing ones come and go.
func lastingTopics() []string  { return []string{"red", "green", "blue"} }
func passingTopics() []string  { return []string{"dawn", "dusk"} }
func allTopics() []string      { return append(lastingTopics(), passingTopics()...) }
func offsetGroups() []string   { return []string{"readers", "auditors"} }
func transactionIDs() []string { return []string{"billing", "shipping"} }

const shareGroup = "workers"

// table makes the requests of one user after the other.
type table struct {
	rules
	clients
	user      string
	group, id string                       // the group and the transactional id of the present request
	producers map[string]scenario.Producer // by transactional id
	count     int64                        // of the requests, for values that no request had before
}

func playRequests(r *scenario.Run) {
	w := &table{rules: rules{r: r}, clients: clients{run: r}, producers: make(map[string]scenario.Producer)}
	for _, name := range lastingTopics() {
		r.MakeTopic(name, 1)
		r.Write(name, 0, r.Values("one"))
	}
	for _, w.id = range transactionIDs() {
		w.newProducer()
	}
	for _, w.group = range offsetGroups() {
		w.commitAll()
	}
	r.MakeTopic(nobody, 1)
	joinShares(r, r.Any(), nobody, nobody) // no request names this topic, so the group always has a state, and stays
	r.Expect(askLoaded[protocol.Message](r.Any(), &protocol.ShareGroupHeartbeatRequest{GroupId: shareGroup, MemberId: nobody, MemberEpoch: -1}))
	users := []string{"ann", "bob", "eve"}
	w.create(slices.Concat(each(users, w.drawRules)...)...)
	if r.OneIn(4) {
		r.Shake(1)
		w.awaitCoordinators()
	}
	for _, w.user = range users {
		w.askAll()
	}
}

// drawRules gives a user none, one, all but one or some of the rights to each resource.
func (w *table) drawRules(user string) (all []rule) {
	r := w.r
	for _, of := range slices.Concat(onEach(0, ofTopic, allTopics()), onEach(0, ofGroup, append(offsetGroups(), shareGroup)),
		onEach(0, ofTransaction, transactionIDs()), []right{onCluster(0)}) {
		operations := operationsOf(of.kind)
		add := func(permission, operation int8) {
			all = append(all, ruleFor(user, permission, on(operation, of.kind, of.name)))
		}
		switch of.kind {
		case ofGroup:
			operations = append(operations, opDescribeConfigs, opAlterConfigs)
		case ofCluster:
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

// awaitCoordinators waits until the coordinators have read their logs.
func (w *table) awaitCoordinators() {
	for _, request := range []protocol.Message{protocol.NewListGroupsRequest(), protocol.NewListTransactionsRequest()} {
		scenario.AskAgain[protocol.Message](w.r.Any, request, scenario.Latest, protocol.ErrCoordinatorLoadInProgress)
	}
}

func (w *table) conn() *scenario.Conn { return w.of(w.user, 1) }

// askAll sends each kind of request once.
func (w *table) askAll() {
	r, ofTransactions := w.r, w.transactionQuestions()
	all := slices.Concat(w.topicQuestions(), w.groupQuestions(), w.shareQuestions(), w.clusterQuestions())
	for _, draw := range ofTransactions {
		all = append(all, func() question {
			q := draw()
			w.judge(w.conn(), w.user, q)
			w.newProducer() // which waits for the markers of what the request has begun
			return w.describeTransactions()
		})
	}
	r.Step("%s sends requests, and has these ACLs: %v", w.user, slices.DeleteFunc(slices.Clone(w.all), func(a rule) bool { return a.Principal != "User:"+w.user }))
	for _, draw := range scenario.Shuffled(r, all) {
		w.count++
		w.group, w.id = scenario.Pick(r, offsetGroups()...), scenario.Pick(r, transactionIDs()...)
		w.judge(w.conn(), w.user, draw())
	}
	w.judgeLists()
	w.judgeAutoCreation()
	w.judgeOperations(w.conn(), w.user, lastingTopics())
}

// versionOf draws a version of a request.
func (w *table) versionOf(request protocol.Message, least, most int16) *int16 {
	version := w.r.Version(request, least, most)
	return &version
}

// topics draws some topics. Where a request names them by their ids, they must exist.
func (w *table) topics(byID bool) []string {
	if byID {
		return scenario.Some(w.r, lastingTopics())
	}
	return scenario.Some(w.r, allTopics())
}

// idOf returns the id of a topic, or the zero id if there is no such topic.
func (w *table) idOf(name string) protocol.UUID {
	if w.r.Partition(name, 0) == nil {
		return protocol.UUID{}
	}
	return w.r.TopicID(name)
}

// gated returns the question about a request without rows.
func gated(request protocol.Message, gates ...right) question {
	return question{request: request, gates: gates}
}
