package access

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/scenario"
)

// timeoutMs is the timeout for requests that carry one.
const (
	timeoutMs      = 10_000
	requestTimeout = timeoutMs * time.Millisecond
)

// userConns holds the users' connections, which stay open across ACL changes.
type userConns struct {
	run  *scenario.Run
	open map[string]*scenario.Conn
}

func (c *userConns) connOf(user string, broker int32) *scenario.Conn {
	key := fmt.Sprint(user, " ", broker)
	if c.open == nil {
		c.open = make(map[string]*scenario.Conn)
	}
	if c.open[key] == nil {
		c.open[key] = c.run.Connect(broker, scenario.Identity{User: user})
	}
	return c.open[key]
}

// authCase is a request and the actions that it must be authorized for.
type authCase struct {
	request        protocol.Message
	version        *int16         // nil for any version
	required       []action       // the whole request fails with the code of the first of these that is denied
	perResource    []action       // a denial of one of these fails only its own resource
	code           protocol.Error // the error code of a denial, if it differs from the action's
	mayOmitResults bool           // the response may omit some resources
	// state describes the part of the named resource that the request modifies. It must change if
	// and only if the resource's result has no error.
	state func(name string) string
}

// checkCase sends the request and checks that exactly the actions that the ACLs forbid are denied.
func (m *aclModel) checkCase(c *scenario.Conn, user string, q authCase) {
	r, version := m.r, m.r.Version(q.request, 0, scenario.Latest)
	if q.version != nil {
		version = *q.version
	}
	api, _ := protocol.APIByKey(q.request.APIKey())
	what := fmt.Sprintf("%s from %s in version %d", api.Name, user, version)
	before, ids, end := q.states(), topicNames(r), r.Image().End
	response := scenario.Call[protocol.Message](c, q.request, version)
	facts, missing := flattenResponse(response, ids), slices.IndexFunc(q.required, func(n action) bool { return !m.isServed(user, n) })
	if missing >= 0 {
		q.checkDenied(r, what, q.required[missing], facts)
		scenario.Same(r, what+" was denied; state of its resources", q.states(), before)
		if len(r.Nodes()) == 1 {
			scenario.Same(r, what+" was denied; metadata end offset", r.Image().End, end)
		}
		return
	}
	after, served := q.states(), slices.Clone(facts)
	for i, n := range q.perResource {
		own := facts.forResource(n.name)
		if q.mayOmitResults && !slices.ContainsFunc(own, func(f responseItem) bool { return f.codes != nil || f.sensitiveField != "" }) {
			continue
		}
		if !m.isServed(user, n) {
			q.checkDenied(r, what, n, own)
			served = slices.DeleteFunc(served, func(f responseItem) bool { return slices.Contains(f.names, n.name) })
		} else if len(own) == 0 && len(facts.forResource("").codes()) == 0 {
			r.Wrong("%s has no result for %s: %s", what, n.name, violation.Outline(response))
		}
		if isDone := len(own) > 0 && len(own.codes()) == 0; q.state != nil && isDone == (after[i] == before[i]) {
			r.Wrong("%s returned %v for %s, whose state was %q and is now %q", what, own.codes(), n.name, before[i], after[i])
		}
	}
	for _, code := range served.codes() {
		if isAuthorizationError(code) || code == q.code {
			r.Wrong("%s was denied with %v although the ACLs allow it; it requires %v and %v: %s", what, code, q.required, q.perResource, violation.Outline(response))
		}
	}
}

func (q *authCase) states() []string {
	if q.state == nil {
		return nil
	}
	return mapSlice(q.perResource, func(n action) string { return q.state(n.name) })
}

// checkDenied checks the part of a response that concerns a denied action.
func (q *authCase) checkDenied(r *scenario.Run, what string, missing action, part responseItems) {
	wanted := missing.deniedError()
	if q.code != protocol.ErrNone {
		wanted = q.code
	}
	scenario.Same(r, fmt.Sprintf("%s lacks permission %+v; error codes", what, missing), slices.Compact(part.codes()), []protocol.Error{wanted})
	for _, f := range part {
		if f.sensitiveField != "" {
			r.Wrong("%s lacks permission %+v, but the response reveals %s", what, missing, f.sensitiveField)
		}
	}
}

func isAuthorizationError(code protocol.Error) bool {
	return slices.ContainsFunc([]int8{resourceTopic, resourceGroup, resourceCluster, resourceTxnID}, func(kind int8) bool { return action{kind: kind}.deniedError() == code })
}

// responseItem summarizes one struct in a response.
type responseItem struct {
	names          []string // the resources named by the struct and its enclosing structs
	codes          []protocol.Error
	sensitiveField string // a populated field that only authorized clients may see
}

type responseItems []responseItem

// topicNames returns the names of all topics by topic ID.
func topicNames(r *scenario.Run) map[protocol.UUID]string {
	names := make(map[protocol.UUID]string)
	for name, t := range r.Image().Topics.All {
		names[t.ID] = name
	}
	return names
}

// flattenResponse converts a response of any type into a list of items.
func flattenResponse(response protocol.Message, topics map[protocol.UUID]string) responseItems {
	return responseItems(nil).appendFrom(reflect.ValueOf(response).Elem(), nil, topics)
}

func (all responseItems) appendFrom(v reflect.Value, around []string, topics map[protocol.UUID]string) responseItems {
	f, inner := responseItem{names: slices.Clone(around)}, []reflect.Value(nil)
	for i := range v.NumField() {
		field, title := v.Field(i), v.Type().Field(i).Name
		if name := resourceName(field, title, topics); name != "" {
			f.names = append(f.names, name)
		}
		if code, is := field.Interface().(protocol.Error); is && code != protocol.ErrNone {
			f.codes = append(f.codes, code)
		}
		if isSensitive(field, title) {
			f.sensitiveField = title
		}
		if field.Kind() == reflect.Slice && field.Type().Elem().Kind() == reflect.Struct && title != "Configs" {
			for k := range field.Len() {
				inner = append(inner, field.Index(k))
			}
		}
	}
	all = append(all, f)
	for _, row := range inner {
		all = all.appendFrom(row, f.names, topics)
	}
	return all
}

// resourceName returns the resource that a field names, or "".
func resourceName(field reflect.Value, title string, topics map[protocol.UUID]string) string {
	switch title {
	case "TopicId":
		return topics[field.Interface().(protocol.UUID)]
	case "Name", "Topic", "TopicName", "ResourceName", "GroupId", "Key", "TransactionalId":
		if text, is := field.Interface().(protocol.NullString); is {
			return text.Value
		}
		return field.String()
	}
	return ""
}

func isSensitive(field reflect.Value, title string) bool {
	switch title {
	case "Records":
		return len(field.Interface().(protocol.Records).Bytes) > 0
	case "Configs", "Members", "ActiveProducers", "ReplicaNodes", "Resources", "CredentialInfos", "Values":
		return field.Len() > 0
	case "HighWatermark", "Offset", "CommittedOffset", "EndOffset", "StartOffset":
		return field.Int() > 0
	}
	return false
}

// forResource returns the items that name a resource. If name is "", it returns those that name
// none.
func (all responseItems) forResource(name string) responseItems {
	return slices.DeleteFunc(slices.Clone(all), func(f responseItem) bool {
		return !slices.Contains(f.names, name) && (name != "" || len(f.names) > 0)
	})
}

func (all responseItems) codes() (codes []protocol.Error) {
	for _, f := range all {
		codes = append(codes, f.codes...)
	}
	return codes
}
