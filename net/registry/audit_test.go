package registry_test

import (
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"barnabas/core/event"
	"barnabas/net/registry"
)

type auditLines []string

func (l *auditLines) logLine(line string) { *l = append(*l, line) }

// The cluster has no ACLs, so only the audit log needs to know the user.
func TestEveryChangeIsAudited(t *testing.T) {
	c := startSASLCluster(t)
	var lines auditLines
	n := c.start(registry.Options{SASL: identity("admin"), AuditLog: event.Func(lines.logLine)})
	const schema, subject = `{"schema": "\"string\""}`, `resource="subject" name="orders-value" `
	for _, step := range []struct{ request, body, want string }{
		{"POST /subjects/orders-value/versions", schema, `"POST /subjects/{subject}/versions" ` + subject + `change="register version 1 with id 1"`},
		{"POST /subjects/orders-value/versions", schema, ""}, // already registered
		{"POST /subjects/orders-value", schema, ""},
		{"DELETE /subjects/absent", "", ""},
		{"PUT /config", `{"compatibility": "none"}`, `"PUT /config" resource="schema context" name="." change="set compatibility=NONE"`},
		{
			"PUT /config/orders-value", `{"normalize": true, "defaultMetadata": {"properties": {"key": "hunter2"}}}`,
			`"PUT /config/{subject}" ` + subject + `change="set defaultMetadata, set normalize=true"`,
		},
		{"DELETE /config/orders-value", "", `"DELETE /config/{subject}" ` + subject + `change="delete the config"`},
		{"PUT /mode/orders-value", `{"mode": "READONLY"}`, `"PUT /mode/{subject}" ` + subject + `change="set mode=READONLY"`},
		{"DELETE /mode/orders-value/", "", `"DELETE /mode/{subject}" ` + subject + `change="delete the mode"`},
		{"PUT /config/short", `{"alias": "orders-value"}`, `"PUT /config/{subject}" resource="subject" name="short" change="set alias=orders-value"`},
		{"DELETE /subjects/short/versions/latest", "", `"DELETE /subjects/{subject}/versions/{version}" ` + subject + `change="delete version 1"`},
		{"DELETE /subjects/orders-value?permanent=true", "", `"DELETE /subjects/{subject}" ` + subject + `change="delete versions [1] (permanent)"`},
	} {
		method, path, _ := strings.Cut(step.request, " ")
		request, response := httptest.NewRequest(method, path, strings.NewReader(step.body)), httptest.NewRecorder()
		as("admin")(request)
		lines = nil
		n.ServeHTTP(response, request)
		var want auditLines
		if step.want != "" {
			want.logLine(`audit: change: principal="User:admin" address="192.0.2.1" request=` + step.want + ` result="NONE"`)
		}
		if !slices.Equal(lines, want) {
			t.Errorf("%s, with response %s\ngot  %s\nwant %s", step.request, response.Body, lines, want)
		}
	}
}
