package rest

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"

	"barnabas/core/event"
	"barnabas/net/registry/internal/access"
	"barnabas/net/registry/internal/state"
)

// audit logs an update that had records to write, in the format of the brokers' audit log. After a
// failure of the topic or a timeout, the change may still take effect.
func (r *request) audit(change string, err error) {
	result := "NONE"
	if err != nil {
		if statusOf(asError(err)) < http.StatusInternalServerError {
			return
		}
		result = "REQUEST_TIMED_OUT"
	}
	resource, name := "subject", r.subject
	if state.IsContext(r.subject) {
		resource, name = "schema context", state.ContextOf(r.subject).Name()
	}
	client, route := access.ClientOf(r.caller, r.Request), strings.TrimSuffix(r.Pattern, "/{$}")
	event.SecurityAdminChange.Logf(r.auditLog,
		"audit: change: principal=%.256q address=%.64q request=%q resource=%q name=%.256q change=%.4096q result=%q",
		client.Principal.String(), client.Host, r.Method+" "+route, resource, name, change, result)
}

// describeConfigUpdate omits the values that are objects, because the metadata and rules of a data
// contract may hold secrets.
func describeConfigUpdate(update state.ConfigUpdate) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(update)) {
		var value any
		_ = json.Unmarshal(update[name], &value) // a removed field stays nil
		switch value.(type) {
		case nil:
			parts = append(parts, "delete "+name)
		case string, bool:
			parts = append(parts, "set "+name+"="+strings.Trim(string(update[name]), `"`))
		default:
			parts = append(parts, "set "+name)
		}
	}
	return strings.Join(parts, ", ")
}

// withFlag appends the name of a boolean parameter to a description if the parameter is set.
func (r *request) withFlag(description, name string) string {
	if r.flag(name) {
		return description + " (" + name + ")"
	}
	return description
}
