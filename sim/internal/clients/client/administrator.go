package client

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
)

// streamAdministrator is the random stream of administrators.
const streamAdministrator env.Stream = env.StreamSimulator + 320

// AdministratorPlan configures an Administrator.
type AdministratorPlan struct {
	plan.Administrator
	StopAt task.Instant
}

// Administrator runs jobs in sequence while faults occur. Each job has its own topic, groups and
// transactional IDs, so the expected result is known whichever broker receives the requests. Failed
// requests are retried. A condition that never becomes true is reported after the simulation has
// settled.
type Administrator struct {
	client               *Client
	plan                 AdministratorPlan
	task                 *task.Task
	job                  plan.Action
	randomCount          uint64           // random choices made in this job
	conns                map[string]*Conn // for requests that block on other group members
	attempts             int              // attempts of the last request
	indeterminate        bool             // an earlier attempt may still take effect
	configsIndeterminate bool             // an earlier config change may take effect after later ones
	waitingFor           string           // the awaited condition, for Pending
	done                 bool
}

// StartAdministrator starts a task that runs the jobs of p.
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
			jobs[job.Kind](a)
			c.Hooks().Probe("administrator-" + job.Kind)
		}
		a.done = true
	})
	return a
}

// Done reports whether all jobs have finished.
func (a *Administrator) Done() bool { return a.done }

// Pending describes the current job and the condition that it waits for.
func (a *Administrator) Pending() string {
	return fmt.Sprintf("administrator is at job %d (%s), waiting for: %s", a.job.ID, a.job.Kind, a.waitingFor)
}

func (a *Administrator) now() task.Instant { return a.client.Now() }

// random returns a random number in [0, n), keyed by the current job.
func (a *Administrator) random(n int) int {
	a.randomCount++
	return int(a.client.Random(uint64(n), streamAdministrator, a.plan.ID, a.job.ID, kernel.HashBytes([]byte(a.job.Kind)), a.randomCount))
}

func (a *Administrator) oneIn(n int) bool { return a.random(n) == 0 }

// sleepUpTo sleeps for a random duration below limit.
func (a *Administrator) sleepUpTo(limit time.Duration) {
	a.task.Sleep(a.now().Add(time.Duration(a.random(int(limit)))))
}

// reportViolation reports a violation of an invariant in the current job.
func (a *Administrator) reportViolation(invariant, format string, args ...any) {
	hooks := a.client.Hooks()
	hooks.reportf(invariant, "%s, job %d (%s): %s", a.name(), a.job.ID, a.job.Kind, hooks.Subjects.Sprintf(format, args...))
}

// jobPrefix is the prefix of every topic, group and transactional ID that an administrator creates.
const jobPrefix = "job-"

// IsAdministered reports whether a topic belongs to an Administrator. Other clients must not
// reassign such a topic.
func IsAdministered(topic string) bool { return strings.HasPrefix(topic, jobPrefix) }

// name returns the name of the job's topic, which is also the prefix of its group and transactional
// IDs.
func (a *Administrator) name() string {
	return fmt.Sprintf("%s%d-%d", jobPrefix, a.client.options.ID, a.job.ID)
}

// partition returns a partition of the job's topic.
func (a *Administrator) partition(index int) ledger.Partition {
	return ledger.Partition{Topic: a.name(), Index: int32(index)}
}

// await polls isTrue, with exponential backoff, until it returns true.
func (a *Administrator) await(what string, isTrue func() bool) {
	for pause := 20 * time.Millisecond; !isTrue(); pause = min(2*pause, time.Second) {
		a.waitingFor = what
		a.task.Sleep(a.now().Add(pause))
	}
	a.waitingFor = ""
}

// randomBroker returns the address of a randomly chosen broker.
func (a *Administrator) randomBroker() string {
	return a.client.Brokers()[a.random(len(a.client.Brokers()))]
}

// leader returns a function that looks up the address of a partition's leader.
func (a *Administrator) leader(index int) func() string {
	return func() string {
		address, _ := a.client.Leader(a.task, a.partition(index))
		return address
	}
}

// coordinator returns a function that looks up the coordinator of a group or transactional ID. The
// function returns "" if the lookup fails.
func (a *Administrator) coordinator(kind int8, key string) func() string {
	finder := &txnInstance{TxnProducer: &TxnProducer{client: a.client, plan: TxnProducerPlan{Transactor: plan.Transactor{ID: a.plan.ID}}, step: a.job}}
	return func() string { return finder.findCoordinator(a.task, kind, key) }
}

// retriedRequest is a request that is retried until it gets a final response.
type retriedRequest struct {
	message                protocol.Message
	minVersion, maxVersion int16 // zero: no restriction
	target                 func() string
	extraTimeout           time.Duration // added to the timeout, for requests that block on other members
}

// send retries a request until it gets a response with a non-retriable code, and returns that code.
// handle extracts the error code from a response.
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
			a.waitingFor = "a response to " + api.Name
			if err == nil {
				code := handle(reply.Message)
				reply.Release()
				if !IsRetriable(code) && !hooks.FaultInjected(address, sentAt) {
					return code
				}
				a.indeterminate = a.indeterminate || code == protocol.ErrRequestTimedOut
				a.waitingFor += ", last error: " + code.Error()
			} else {
				a.indeterminate = true
			}
		}
		clear(a.client.topics) // leaders may have changed
		a.client.BackOff(a.task)
	}
}

// expect reports a violation if code is an error that is not in wanted. It returns true if code is
// ErrNone.
func (a *Administrator) expect(m protocol.Message, code protocol.Error, wanted ...protocol.Error) bool {
	if code != protocol.ErrNone && !slices.Contains(wanted, code) {
		api, _ := protocol.APIByKey(m.APIKey())
		a.reportViolation("WrongAnswer", "%s: %v", api.Name, code)
	}
	return code == protocol.ErrNone
}
