package core

import (
	"fmt"
	"time"

	"barnabas/core/api"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// auditLog logs denied requests, failed authentications and administrative changes. Each kind of
// failure has its own rate limit, so a flood of one does not hide the others.
// Text from clients is quoted and truncated.
type auditLog struct {
	env                            env.Env
	denials, logins, failedChanges auditWindow
	resets                         recentResets
}

// The limits on logging one kind of audit event in one rate-limiting window.
const (
	auditInterval          = time.Minute
	maxAuditLines          = 200
	maxAuditLinesPerSource = 20
)

// auditWindow is what was logged of one kind of event in the current interval.
type auditWindow struct {
	until      task.Instant
	logged     map[string]bool // by line
	perSource  map[string]int
	suppressed int // events since the last line, repeats included
}

// denied logs a denied request. Its source is the principal.
func (a *auditLog) denied(r *wire.Request, action api.Action) {
	client := r.Client()
	a.log(&a.denials, client.Principal.Name, func(log event.Logger) {
		request, _ := protocol.APIByKey(r.Header.RequestApiKey)
		event.SecurityRequestDenied.Logf(log,
			"audit: request denied: principal=%.256q address=%.64q operation=%q resource=%q name=%.256q request=%q",
			client.Principal.String(), client.Host, action.Operation.String(), action.Resource.String(), action.Name, request.Name)
	})
}

// loginFailed logs a failed authentication. Its source is the address, since the name is unproven.
func (a *auditLog) loginFailed(c *wire.Connection, mechanism, user string, err error) {
	host := c.Client().Host
	a.log(&a.logins, host, func(log event.Logger) {
		event.SecurityLoginFailed.Logf(log, "audit: login failed: user=%.256q address=%.64q mechanism=%.64q reason=%.256q",
			user, host, mechanism, err.Error())
	})
}

func (a *auditLog) log(w *auditWindow, source string, write func(event.Logger)) {
	if now := a.env.Loop.Now(); w.logged == nil || now >= w.until {
		w.until, w.logged, w.perSource = now.Add(auditInterval), make(map[string]bool), make(map[string]int)
	}
	if len(w.logged) >= maxAuditLines || w.perSource[source] >= maxAuditLinesPerSource {
		w.suppressed++
		return
	}
	write(event.Handler(func(entry event.Entry) {
		if w.logged[entry.Text] {
			w.suppressed++
			return
		}
		w.logged[entry.Text] = true
		w.perSource[source]++
		if w.suppressed > 0 {
			entry.Text += fmt.Sprintf(" suppressed=%d", w.suppressed)
			entry, w.suppressed = entry.Add("suppressed", w.suppressed), 0
		}
		if len(w.logged) == maxAuditLines || w.perSource[source] == maxAuditLinesPerSource {
			entry.Text += " limit=reached"
		}
		entry.Forward(a.env.Log)
	}))
}
