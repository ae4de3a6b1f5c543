package access

import (
	"strconv"
	"time"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// withAuthorizer enables ACLs. Brokers and the scenario's default connections are ANONYMOUS, which
// is a super user. If open is set, resources without ACLs are accessible to everyone.
func withAuthorizer(s scenario.Setup, open bool) scenario.Setup {
	return s.With("authorizer.class.name", config.StandardAuthorizer, "super.users", "User:ANONYMOUS;User:"+superUser,
		"allow.everyone.if.no.acl.found", strconv.FormatBool(open))
}

// withFrequentSnapshots returns a setup of one or three brokers that usually snapshot the metadata
// every few records.
func withFrequentSnapshots(d *scenario.Draws) scenario.Setup {
	s := scenario.Setup{Brokers: scenario.Pick(d, 1, 1, 3)}
	return s.With("metadata.log.max.record.bytes.between.snapshots", scenario.Pick(d, "200", "600", "2000", "1000000"))
}

// intConfig returns an integer config that the scenario's setup has set.
func intConfig(r *scenario.Run, configName string) int {
	n, _ := strconv.Atoi(r.Setting(configName))
	return n
}

// durationConfig returns a config in milliseconds that the scenario's setup has set, as a duration.
func durationConfig(r *scenario.Run, configName string) time.Duration {
	return time.Duration(intConfig(r, configName)) * time.Millisecond
}

// changeOnAllBrokers sends a request whose response must wait until all live brokers have applied
// the result. If the request changes something, another broker may be stalled briefly, and the
// response must wait for that broker too.
func changeOnAllBrokers[T protocol.Message](r *scenario.Run, request protocol.Message, changes bool) T {
	to, version := r.Any(), r.Version(request, 0, scenario.Latest)
	slow := scenario.Pick(r, r.Serving()...)
	if !changes || len(r.Serving()) < 3 || slow == to.Broker || slow == r.Controller() || r.OneIn(2) {
		return scenario.Call[T](to, request, version)
	}
	r.Freeze(slow)
	sent := to.Send(request, version)
	if r.Sleep(150 * time.Millisecond); sent.Ended != 0 {
		r.Wrong("a change was acknowledged before live broker %d applied it", slow)
	}
	r.Thaw(slow)
	return scenario.Await[T](sent)
}

// withNodeDown takes one of three nodes out of the cluster while a change is made. The node catches
// up afterward, often from a snapshot. Its process keeps running unless restarts is set.
func withNodeDown(r *scenario.Run, id int32, restarts bool, during func()) {
	r.Step("node %d goes down", id)
	back := r.Mend
	if restarts {
		r.End(id)
		back = func() { r.Start(id) }
	} else {
		r.Cut(id)
	}
	r.Settle()
	during()
	r.Step("node %d comes back", id)
	back()
	r.Calm()
}

// disruptNode makes a node lose its in-memory state or miss some changes.
func disruptNode(r *scenario.Run, change func()) {
	id := scenario.Pick(r, r.Nodes()...)
	if r.Calm(); len(r.Nodes()) == 1 || r.OneIn(3) {
		r.Step("disrupt node %d", id)
		r.DiscardState(id)
		return
	}
	withNodeDown(r, id, r.OneIn(3), func() {
		for range r.Between(2, 8) {
			change()
		}
	})
}
