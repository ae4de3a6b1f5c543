package access

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/sim/scenario"
)

// The model of the table of clients (barnabas client list) has one row for each open connection, and one
// for all closed connections of a client.

const (
	listedClient = "listed-" // the prefix of the client IDs that the model covers
	// Recent counts cover at least the last minRecent, and at most twice that.
	minRecent = 15 * time.Second
)

// The kinds of protocol.ClientUse.
const (
	writesTopic int8 = iota
	readsTopic
	memberOfGroup
)

type clientUse struct {
	kind int8
	name string
}

type clientRow struct {
	user, id    string
	conn        *rawConn // nil once it is closed
	connections int32
	requests    []task.Instant
	bytesIn     int64
	errors      int64
	uses        map[clientUse]int64 // the bytes of records
}

type clientsWalk struct {
	r    *scenario.Run
	rows []*clientRow
}

func clientsSetup(*scenario.Draws) scenario.Setup {
	return withAuthorizer(scenario.Setup{Brokers: 1}, true)
}

func playClients(r *scenario.Run) {
	w := &clientsWalk{r: r}
	(&aclModel{r: r}).create(aclFor(nobody, allow, onCluster(opAlter))) // closes the cluster to the others
	for _, name := range permanentTopics() {
		r.MakeTopic(name, 1)
	}
	r.Coordinator(scenario.GroupCoordinator, offsetGroups()[0])
	for range 60 {
		open := slices.DeleteFunc(slices.Clone(w.rows), func(c *clientRow) bool { return c.conn == nil })
		switch step := r.Below(20); {
		case step < 3 || len(open) == 0:
			w.connect()
		case step < 6:
			w.disconnect(scenario.Pick(r, open...))
		case step < 7:
			r.Sleep(time.Duration(r.Between(1, 20)) * time.Second)
		case step < 8:
			w.recreateTopic(scenario.Pick(r, permanentTopics()...))
		case step < 11:
			w.check()
		default:
			w.use(scenario.Pick(r, open...))
		}
	}
	w.check()
}

func (w *clientsWalk) connect() {
	c := &clientRow{user: scenario.Pick(w.r, "ann", "bob"), id: listedClient + scenario.Pick(w.r, "a", "b"), connections: 1}
	c.conn, c.uses = dial(w.r, w.r.Address(1), c.user), make(map[clientUse]int64)
	c.conn.clientID = c.id
	w.rows = append(w.rows, c)
	c.call(&protocol.ApiVersionsRequest{ClientSoftwareName: "library", ClientSoftwareVersion: "1.0", NodeId: -1})
}

func (c *clientRow) call(request protocol.Message) protocol.Message {
	sent := c.conn.send(request, scenario.Latest)
	response := c.conn.mustReceive(sent)
	c.requests, c.bytesIn = append(c.requests, sent.respondedAt), c.bytesIn+int64(len(sent.bytes))
	return response
}

func (w *clientsWalk) disconnect(c *clientRow) {
	c.conn.close()
	w.r.Sleep(slack)
	at := slices.IndexFunc(w.rows, func(o *clientRow) bool { return o.conn == nil && o.user == c.user && o.id == c.id })
	if c.conn = nil; at < 0 {
		return
	}
	closed := w.rows[at]
	closed.connections++
	closed.requests = append(closed.requests, c.requests...)
	closed.bytesIn += c.bytesIn
	closed.errors += c.errors
	for use, bytes := range c.uses {
		closed.uses[use] += bytes
	}
	w.rows = slices.DeleteFunc(w.rows, func(o *clientRow) bool { return o == c })
}

// recreateTopic checks the table while the topic is deleted, which removes it from all rows.
func (w *clientsWalk) recreateTopic(name string) {
	w.r.DeleteTopic(name)
	for _, c := range w.rows {
		maps.DeleteFunc(c.uses, func(use clientUse, _ int64) bool { return use.name == name })
	}
	w.check()
	w.r.MakeTopic(name, 1)
}

func (w *clientsWalk) use(c *clientRow) {
	r, topic := w.r, scenario.Pick(w.r, permanentTopics()...)
	switch r.Below(4) {
	case 0:
		batch := r.Values(strings.Repeat("v", r.Below(100))).Bytes()
		r.Expect(c.call(r.ProduceRequest(topic, 0, batch)))
		c.uses[clientUse{writesTopic, topic}] += int64(len(batch))
	case 1:
		response := c.call(r.FetchRequest(topic, 0, 0)).(*protocol.FetchResponse)
		c.uses[clientUse{readsTopic, topic}] += int64(len(response.Responses[0].Partitions[0].Records.Bytes))
	case 2:
		request := protocoltest.OffsetCommit(offsetGroups()[0], topic, protocol.OffsetCommitRequestPartition{CommittedLeaderEpoch: -1})
		request.Topics[0].TopicId = r.TopicID(topic)
		r.Expect(c.call(request), protocol.ErrNone, protocol.ErrCoordinatorLoadInProgress)
		c.uses[clientUse{memberOfGroup, request.GroupId}] = 0
	default:
		response := c.call(clientsRequest()).(*protocol.DescribeClusterResponse)
		r.Expect(response, protocol.ErrClusterAuthorizationFailed)
		scenario.Same(r, "table for an unauthorized client", response.Clients, nil)
		c.errors++
	}
}

func clientsRequest() protocol.Message {
	request := protocol.NewDescribeClusterRequest()
	request.IncludesClients = true
	return request
}

func (w *clientsWalk) check() {
	r := w.r
	r.Step("list the clients")
	response := scenario.Call[*protocol.DescribeClusterResponse](r.To(1), clientsRequest(), scenario.Latest)
	r.Expect(response)
	const format = "%s %s of library 1.0: closed %t, %d connections, %d requests, %d bytes, %d errors, uses %v"
	var got, want []string
	var recent, atLeast, atMost int64
	for _, e := range response.Clients.Entries {
		if !strings.HasPrefix(e.ClientId, listedClient) {
			continue
		}
		uses := make(map[clientUse]int64)
		for _, use := range e.Uses {
			uses[clientUse{use.Kind, use.Name}] = use.Bytes
		}
		scenario.Same(r, "software of "+e.ClientId, e.Software+" "+e.SoftwareVersion, "library 1.0")
		got = append(got, fmt.Sprintf(format, e.User, e.ClientId, e.IsClosed, e.Connections, e.Total.Requests, e.Total.BytesIn, e.Total.Errors, uses))
		recent += e.Recent.Requests
	}
	for _, c := range w.rows {
		want = append(want, fmt.Sprintf(format, c.user, c.id, c.conn == nil, c.connections, len(c.requests), c.bytesIn, c.errors, c.uses))
		for _, at := range c.requests {
			if r.Now().Sub(at) < minRecent-slack {
				atLeast++
			}
			if r.Now().Sub(at) < 2*minRecent+slack {
				atMost++
			}
		}
	}
	sameSet(r, "table of clients", got, want)
	if recent < atLeast || recent > atMost {
		r.Wrong("recent requests of all clients: got %d, want %d to %d", recent, atLeast, atMost)
	}
}
