package wire_test

import (
	"fmt"
	"testing"

	"barnabas/core/env"
	"barnabas/core/security"
	"barnabas/core/wire"
)

// A client's principal comes from its certificate only on listeners that have a principal mapping.
func TestClientsAreNamedAfterTheirCertificates(t *testing.T) {
	for _, c := range []struct{ subject, rules, want string }{
		{"", "DEFAULT", "[User:ANONYMOUS User:ANONYMOUS]"},
		{env.EmptySubject, "DEFAULT", "[User: User:ANONYMOUS]"},
		{env.EmptySubject, "RULE:CN=(.*)/$1/", "[closed User:ANONYMOUS]"},
		{"CN=Duke,O=Org", "DEFAULT", "[User:CN=Duke,O=Org User:ANONYMOUS]"},
		{"CN=Duke,O=Org", "RULE:CN=(.*),O=.*/$1/L", "[User:duke User:ANONYMOUS]"},
		{"CN=Duke,O=Org", "RULE:CN=(.*),O=Other/$1/", "[closed User:ANONYMOUS]"},
	} {
		w := newHarness(t)
		w.Network.SetSubject(w.clientNode, c.subject)
		mapping, err := security.ParsePrincipalMapper(c.rules)
		if err != nil {
			t.Fatal(err)
		}
		var principals []string
		w.on(w.serverNode, func() {
			e := w.env(w.serverNode)
			server := wire.NewServer(e, wire.Limits{IdleMax: -1}, nil, func(*wire.Request) {})
			server.SetPrincipalMapping(0, mapping)
			for i := range 2 {
				accept := server.Accept(i)
				e.Network.Listen(fmt.Sprintf("n1:%d", 9092+i), env.ConnOptions{FrameBytesMax: 1, FramesHeldMax: 1}, func(c env.Conn) env.ConnHandler {
					h := accept(c)
					if h == nil {
						principals = append(principals, "closed")
						return nil
					}
					principals = append(principals, h.(*wire.Connection).Principal().String())
					return h
				})
			}
		})
		for i := range 2 {
			w.on(w.clientNode, func() {
				w.env(w.clientNode).Network.Dial(fmt.Sprintf("%s:%d", w.Network.HostOf(w.serverNode), 9092+i), env.ConnOptions{FrameBytesMax: 1, FramesHeldMax: 1}, &fakeServerConn{})
			})
		}
		if got := fmt.Sprint(principals); got != c.want {
			t.Errorf("%s by %s: %s, want %s", c.subject, c.rules, got, c.want)
		}
	}
}
