package fence

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	_ "barnabas/fuzz/seeded"
)

// modelConnection is a connection whose requests the network delivers in order, at any time.
type modelConnection struct {
	Connection
	inTransit   []modelRequest
	isAbandoned bool
	abandonedAt int // the number of requests that were sent before
	isClosed    bool
}

type modelRequest struct {
	report string
	index  int // among the requests of all connections
}

func TestAbandonedRequestNeverFollowsALaterOne(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		sender, receiver := &Sender{ID: "node"}, &Receiver[*modelConnection]{}
		connections, sent, newestHandled := []*modelConnection{{}}, 0, -1
		choose := func(t *rapid.T) *modelConnection {
			return connections[rapid.IntRange(0, len(connections)-1).Draw(t, "connection")]
		}
		t.Repeat(map[string]func(*rapid.T){
			"dial": func(*rapid.T) { connections = append(connections, &modelConnection{}) },
			"send": func(t *rapid.T) {
				if c := choose(t); !c.isAbandoned {
					c.inTransit = append(c.inTransit, modelRequest{sender.Report(&c.Connection), sent})
					sender.Reported(&c.Connection)
					sent++
				}
			},
			"abandon": func(t *rapid.T) {
				if c := choose(t); !c.isAbandoned {
					sender.Close(&c.Connection, len(c.inTransit) > 0)
					c.isAbandoned, c.abandonedAt = true, sent
				}
			},
			"deliver": func(t *rapid.T) {
				c := choose(t)
				if c.isClosed || len(c.inTransit) == 0 {
					return
				}
				request := c.inTransit[0]
				c.inTransit = c.inTransit[1:]
				for _, closed := range receiver.Receive(c, "User:node", request.report) {
					if !closed.isAbandoned {
						t.Fatal("the receiver has closed a connection that is in use")
					}
					closed.isClosed = true
					receiver.Remove(closed)
				}
				if c.isClosed {
					return
				}
				if c.isAbandoned && newestHandled >= c.abandonedAt {
					t.Fatalf("abandoned request %d was handled after request %d", request.index, newestHandled)
				}
				newestHandled = max(newestHandled, request.index)
			},
		})
	})
}

func TestOnlyTheSendersOwnReportsCloseItsConnections(t *testing.T) {
	var r Receiver[int]
	r.Receive(1, "User:node", "a 1 1 1")
	for i, c := range []struct{ principal, report string }{
		{"User:client", "a 9 9 9"},
		{"User:node", "b 9 9 9"},
		{"User:node", "a 9"},
		{"User:node", "a 9 9 nine"},
		{"User:node", "a 9 9" + strings.Repeat(" 9", maxReportBytes)},
	} {
		if closed := r.Receive(2+i, c.principal, c.report); closed != nil {
			t.Errorf("%.20q from %s: closed connections: got %v, want none", c.report, c.principal, closed)
		}
	}
	if closed := r.Receive(9, "User:node", "a 9 9 9"); !slices.Equal(closed, []int{1}) {
		t.Errorf("closed connections: got %v, want [1]", closed)
	}
}

func TestIdleSendersAreBounded(t *testing.T) {
	var r Receiver[int]
	visit := func(id string) {
		r.Receive(0, "", id+" 2 2 2")
		r.Remove(0)
	}
	visit("connected")
	r.Receive(1, "", "connected 2 2 2")
	for i := range 2 * maxIdleSenders {
		visit(strconv.Itoa(i))
	}
	for range 2 * maxIdleSenders {
		visit("flapping")
	}
	if len(r.senders) != maxIdleSenders+1 {
		t.Errorf("senders: got %d, want %d", len(r.senders), maxIdleSenders+1)
	}
	for i, id := range []string{"connected", strconv.Itoa(maxIdleSenders + 1)} {
		if closed := r.Receive(2+i, "", id+" 1 1 1"); len(closed) != 1 {
			t.Errorf("sender %s was forgotten", id)
		}
	}
}
