package scenario

import (
	"fmt"
	"reflect"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/violation"
)

// Run is one task of a running scenario. Only that task may call its blocking methods.
type Run struct {
	Cluster
	*Draws
	*runState
	task *task.Task
}

// runState is shared by all tasks of a scenario.
type runState struct {
	env          env.Env
	conns        []*Conn // all connections
	defaultConns []*Conn // the connections that To returns
	lastStep     string  // the text of the last Step
}

// Go starts another task, for example to send a member's heartbeats. All tasks end when the
// scenario's main task does.
func (r *Run) Go(play func(r *Run)) {
	r.env.Loop.Go("play a scenario", func(t *task.Task) {
		play(&Run{Cluster: r.Cluster, Draws: r.Draws, runState: r.runState, task: t})
	})
}

// Task returns the underlying task, for other kinds of waiting.
func (r *Run) Task() *task.Task { return r.task }

// Env returns the environment of the scenario's process.
func (r *Run) Env() env.Env { return r.env }

// Now returns the virtual time.
func (r *Run) Now() task.Instant { return r.env.Loop.Now() }

// Sleep lets virtual time pass.
func (r *Run) Sleep(span time.Duration) { r.task.Sleep(r.Now().Add(span)) }

// Step describes what the scenario does next. The trace has all steps, and a violation includes the
// last one.
func (r *Run) Step(format string, arguments ...any) {
	r.lastStep = fmt.Sprintf(format, arguments...)
	r.Trace(func() string { return "scenario: " + r.lastStep })
}

// Wrong reports a response that contradicts the model. It does not return.
func (r *Run) Wrong(format string, arguments ...any) {
	r.Violate("UnlikeModel", r.withLastStep(fmt.Sprintf(format, arguments...)))
	r.task.Sleep(task.Never)
}

// Missing reports that something did not happen in time. It does not return.
func (r *Run) Missing(format string, arguments ...any) {
	r.Violate("NotInTime", r.withLastStep(fmt.Sprintf(format, arguments...)))
	r.task.Sleep(task.Never)
}

// Excessive reports that the cluster uses far more of a resource than the work needs. It does not
// return.
func (r *Run) Excessive(format string, arguments ...any) {
	r.Violate("CostsTooMuch", r.withLastStep(fmt.Sprintf(format, arguments...)))
	r.task.Sleep(task.Never)
}

// Unauthorized reports that the controller executed a request that the ACLs deny, and does not
// return.
func (r *Run) Unauthorized(format string, arguments ...any) {
	r.Violate("ForwardedUnauthorized", r.withLastStep(fmt.Sprintf(format, arguments...)))
	r.task.Sleep(task.Never)
}

// Misidentified reports that a credential yields the wrong principal, or none, and does not return.
func (r *Run) Misidentified(format string, arguments ...any) {
	r.Violate("IdentityConfused", r.withLastStep(fmt.Sprintf(format, arguments...)))
	r.task.Sleep(task.Never)
}

func (r *Run) withLastStep(text string) string {
	if r.lastStep == "" {
		return text
	}
	return text + " (last step: " + r.lastStep + ")"
}

// Same reports a violation if got, from the cluster, differs from want, from the model. Nil and
// empty slices or maps are equal.
func Same[T any](r *Run, what string, got, want T) {
	if !reflect.DeepEqual(got, want) && fmt.Sprintf("%+v", got) != fmt.Sprintf("%+v", want) {
		r.Wrong("%s: %s", what, violation.Mismatch(got, want))
	}
}

// Within polls lacks until it returns "", and reports its last result as a violation after the
// timeout. The poll interval grows to 200 ms.
func (r *Run) Within(most time.Duration, lacks func() string) {
	deadline := r.Now().Add(most)
	for pause := 2 * time.Millisecond; ; pause = min(2*pause, 200*time.Millisecond) {
		isLast := r.Now() >= deadline
		reason := lacks()
		if reason == "" {
			return
		}
		if isLast {
			r.Missing("after %v: %s", most, reason)
		}
		r.Sleep(pause)
	}
}
