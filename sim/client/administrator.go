package client

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/kernel"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// streamAdministrator is of the draws of administrators.
const streamAdministrator env.Stream = env.StreamSimulator + 320

// AdministratorPlan is what an administrator does.
type AdministratorPlan struct {
	plan.Administrator
	StopAt task.Instant
}

// Administrator does one job after the other, across all faults. Each job has a topic, groups and transactional ids that nobody else uses, so it is
// known what the cluster must say and do afterwards, whichever broker is asked. A request without a good answer is sent again. What never comes
// true is reported when the world has settled.
type Administrator struct {
	client               *Client
	plan                 AdministratorPlan
	task                 *task.Task
	job                  plan.Ask
	randomCount          uint64           // in this job
	conns                map[string]*Conn // for requests that wait for other members of a group
	attempts             int              // of the last request
	indeterminate        bool             // an earlier try of it may take effect at any later time
	configsIndeterminate bool             // an earlier change of a setting may take effect after later ones
	waitingFor           string           // for what it waits
	done                 bool
}

// StartAdministrator starts one.
func (c *Client) StartAdministrator(p AdministratorPlan) *Administrator {
	a := &Administrator{client: c, plan: p, conns: make(map[string]*Conn)}
	jobs := map[string]func(*Administrator){
		"grow": (*Administrator).runGrowJob, "hold": (*Administrator).runHoldJob, "move": (*Administrator).runReassignJob, "transact": (*Administrator).runTxnJob,
		"commit": (*Administrator).runCommitJob, "alter": (*Administrator).runAlterJob,
	}
	c.Go("administrate", func(t *task.Task) {
		a.task = t
		for _, job := range p.Jobs {
			t.Sleep(task.Instant(0).Add(job.At))
			if a.now() >= p.StopAt {
				break
			}
			a.job, a.randomCount = job, 0
			jobs[job.What](a)
			c.Hooks().Probe("administrator-" + job.What)
		}
		a.done = true
	})
	return a
}

// Done says whether all its jobs are.
func (a *Administrator) Done() bool { return a.done }

// Pending describes what it is at.
func (a *Administrator) Pending() string {
	return fmt.Sprintf("an administrator is at job %d (%s), and waits for this: %s", a.job.ID, a.job.What, a.waitingFor)
}

func (a *Administrator) now() task.Instant { return a.client.Now() }

// random draws a number below n for the present job.
func (a *Administrator) random(n int) int {
	a.randomCount++
	return int(a.client.Random(uint64(n), streamAdministrator, a.plan.ID, a.job.ID, kernel.HashBytes([]byte(a.job.What)), a.randomCount))
}

func (a *Administrator) oneIn(n int) bool { return a.random(n) == 0 }

// sleepUpTo waits for up to so long.
func (a *Administrator) sleepUpTo(limit time.Duration) {
	a.task.Sleep(a.now().Add(time.Duration(a.random(int(limit)))))
}

// reportViolation reports what can't be right.
func (a *Administrator) reportViolation(invariant, format string, args ...any) {
	a.client.Hooks().Violate(invariant, fmt.Sprintf("%s, job %d (%s): ", a.name(), a.job.ID, a.job.What)+fmt.Sprintf(format, args...))
}

// jobPrefix is what the names of all that administrators make begin with.
const jobPrefix = "job-"

// IsAdministered says whether a topic is an administrator's: nobody else may change where it is.
func IsAdministered(topic string) bool { return strings.HasPrefix(topic, jobPrefix) }

// name is what the job's topic, its groups and its transactional ids begin with.
func (a *Administrator) name() string {
	return fmt.Sprintf("%s%d-%d", jobPrefix, a.client.options.ID, a.job.ID)
}

// partition returns a partition of the job's topic.
func (a *Administrator) partition(index int) ledger.Partition {
	return ledger.Partition{Topic: a.name(), Index: int32(index)}
}

// await asks again and again until something is true.
func (a *Administrator) await(what string, isTrue func() bool) {
	for pause := 20 * time.Millisecond; !isTrue(); pause = min(2*pause, time.Second) {
		a.waitingFor = what
		a.task.Sleep(a.now().Add(pause))
	}
	a.waitingFor = ""
}

// randomBroker returns the address of a drawn broker.
func (a *Administrator) randomBroker() string {
	return a.client.Brokers()[a.random(len(a.client.Brokers()))]
}

// leader returns who serves clients of a partition.
func (a *Administrator) leader(index int) func() string {
	return func() string {
		address, _ := a.client.Leader(a.task, a.partition(index))
		return address
	}
}

// coordinator returns who coordinates a group or a transactional id, or "" as long as nobody knows.
func (a *Administrator) coordinator(kind int8, key string) func() string {
	finder := &txnInstance{TxnProducer: &TxnProducer{client: a.client, plan: TxnProducerPlan{Transactor: plan.Transactor{ID: a.plan.ID}}, step: a.job}}
	return func() string { return finder.findCoordinator(a.task, kind, key) }
}

// retriedRequest is one that is sent until there is an answer that counts.
type retriedRequest struct {
	message                protocol.Message
	minVersion, maxVersion int16 // versions, if not all
	target                 func() string
	extraTimeout           time.Duration // for others, beyond what an answer takes
}

// send sends a request until it has an answer that is not to be followed by another try. take returns the error code of an answer.
func (a *Administrator) send(r retriedRequest, handle func(response protocol.Message) protocol.Error) protocol.Error {
	api, _ := protocol.APIByKey(r.message.APIKey())
	minVersion, maxVersion := max(r.minVersion, api.Min), api.Max
	if r.maxVersion > 0 {
		maxVersion = min(maxVersion, r.maxVersion)
	}
	version, hooks := minVersion+int16(a.random(int(maxVersion-minVersion)+1)), a.client.Hooks()
	was := a.waitingFor
	defer func() { a.waitingFor = was }()
	for a.attempts, a.indeterminate = 1, false; ; a.attempts++ {
		if address := r.target(); address != "" {
			conn := a.client.SharedConn(address, true)
			if r.extraTimeout > 0 {
				if a.conns[address] == nil {
					a.conns[address] = a.client.NewConn(address, MemberClientID)
				}
				conn = a.conns[address]
			}
			sentAt := a.now()
			reply, err := conn.Send(r.message, version, RequestTimeout+r.extraTimeout).Wait(a.task)
			hooks.CountOperation()
			a.waitingFor = "an answer to " + api.Name
			if err == nil {
				code := handle(reply.Message)
				reply.Release()
				if !IsRetriable(code) && !hooks.FaultInjected(address, sentAt) {
					return code
				}
				a.indeterminate = a.indeterminate || code == protocol.ErrRequestTimedOut
				a.waitingFor += ", and was last told " + code.Error()
			} else {
				a.indeterminate = true
			}
		}
		clear(a.client.topics) // who leads may have changed
		a.client.BackOff(a.task)
	}
}

// expect reports an error code that is none of those wanted, and says whether there is no error.
func (a *Administrator) expect(m protocol.Message, code protocol.Error, wanted ...protocol.Error) bool {
	if code != protocol.ErrNone && !slices.Contains(wanted, code) {
		api, _ := protocol.APIByKey(m.APIKey())
		a.reportViolation("WrongAnswer", "%s: %v", api.Name, code)
	}
	return code == protocol.ErrNone
}
