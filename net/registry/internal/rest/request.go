package rest

import (
	"encoding/json"
	"iter"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"barnabas/net/registry/internal/access"
	"barnabas/net/registry/internal/format"
	"barnabas/net/registry/internal/state"
)

// request is an authenticated request.
type request struct {
	*http.Request
	*server
	control *http.ResponseController
	caller  *access.Caller
	query   url.Values

	context state.Context // of the path
	// subject is that of the path, or its context if it has none. With followsAlias, read and update
	// replace it with the target of its alias.
	subject      string
	followsAlias bool

	releaseTransfer func() // nil without a reservation
}

func (r *request) pathSubject() string { return r.context.Qualify(r.PathValue("subject")) }

// resolveAlias applies the aliases of a state. The caller needs the operation on the target too.
func (r *request) resolveAlias(s *state.State, o access.Operation) error {
	if !r.followsAlias {
		return nil
	}
	r.subject = s.ResolveAlias(r.pathSubject())
	return r.caller.Require(o, r.subject)
}

// read returns the current state, if the caller may describe the request's subject.
func (r *request) read() (*state.State, error) {
	if !state.IsContext(r.subject) {
		if err := r.caller.Require(access.Describe, r.subject); err != nil {
			return nil, err
		}
	}
	s, err := r.log.Read(r.Context())
	if err != nil {
		return nil, err
	}
	return s, r.resolveAlias(s, access.Describe)
}

// update applies a decision, if the caller may perform the operation on the request's subject. If that
// changes anything, it writes the description of the result to the audit log.
func update[T any](
	r *request, o access.Operation, describe func(T) string, decide func(*state.State) (T, []state.Record, error),
) (result T, err error) {
	if err := r.caller.Require(o, r.subject); err != nil {
		return result, err
	}
	isChange := false // according to the latest decision
	err = r.log.Update(r.Context(), func(s *state.State) (records []state.Record, err error) {
		if err = r.resolveAlias(s, o); err == nil {
			result, records, err = decide(s)
		}
		isChange = err == nil && len(records) > 0
		return records, err
	})
	if isChange {
		r.audit(describe(result), err)
	}
	return result, err
}

// flag reports whether a boolean parameter is set under one of its names.
func (r *request) flag(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(r.query.Get(name), "true") })
}

func (r *request) deletion() state.Deletion {
	switch {
	case r.flag("deletedOnly", "deleted_only"):
		return state.Deleted
	case r.flag("deleted"):
		return state.LiveOrDeleted
	}
	return state.Live
}

// version returns the version of the path, or 0 if it has none.
func (r *request) version() (int32, error) {
	text := r.PathValue("version")
	if text == "" {
		return 0, nil
	}
	if text == "-1" || strings.EqualFold(text, "latest") {
		return state.Latest, nil
	}
	number, err := strconv.ParseInt(text, 10, 32)
	if err != nil || number < 1 {
		return 0, state.Errorf(state.InvalidVersion, "The specified version '%.40s' is not a valid version id. "+
			`Allowed values are between [1, 2^31-1] and the string "latest"`, text)
	}
	return int32(number), nil
}

// subjectFilter returns the test for the subjects that a list may show. The default prefix applies if
// the request has neither a prefix nor a context.
func (r *request) subjectFilter(defaultPrefix state.Context) func(subject string) bool {
	wanted, prefix := state.SplitSubject(r.context.Qualify(r.query.Get("subjectPrefix")))
	if !r.query.Has("subjectPrefix") && r.PathValue("context") == "" {
		wanted = defaultPrefix
	}
	return func(subject string) bool {
		c, name := state.SplitSubject(subject)
		isInContext := c == wanted || wanted == state.AnyContext
		return isInContext && strings.HasPrefix(name, prefix) && r.caller.May(access.Describe, subject)
	}
}

// page applies the parameters offset and limit.
func page[T any](r *request, items iter.Seq[T]) list {
	offset, _ := strconv.Atoi(r.query.Get("offset")) // an invalid number is ignored
	limit, _ := strconv.Atoi(r.query.Get("limit"))
	return func(yield func(any) bool) {
		count := -max(offset, 0)
		for item := range items {
			count++
			if count > 0 && (!yield(item) || count == limit) {
				return
			}
		}
	}
}

// proposal reads the schema in the body. The caller needs the operation on the subject, and Describe
// on the references, which the schema's id reveals. The subject is left to be set once its alias is
// resolved.
func (r *request) proposal(o access.Operation) (p state.Proposal, err error) {
	if err := r.caller.Require(o, r.subject); err != nil {
		return p, err
	}
	var body struct {
		Schema      string
		SchemaType  format.Type
		References  []state.Reference
		ID, Version int32
		state.Contract

		SchemaTagsToAdd, SchemaTagsToRemove json.RawMessage
	}
	if err := r.decode(&body); err != nil {
		return p, err
	}
	if len(body.References) > format.MaxReferences {
		return p, state.Errorf(state.SchemaTooLarge,
			"Register operation failed because schema is too large: it has more than %d references", format.MaxReferences)
	}
	for _, reference := range body.References {
		if err := r.caller.Require(access.Describe, reference.Subject); err != nil {
			return p, err
		}
	}
	if !state.IsEmpty(body.SchemaTagsToAdd) || !state.IsEmpty(body.SchemaTagsToRemove) {
		return p, state.Errorf(state.NotPermitted, "The fields schemaTagsToAdd and schemaTagsToRemove are not supported")
	}
	contract, err := body.Canonical()
	if err != nil {
		return p, err
	}
	// Python's client caches the response by id, and its deserializer can only read a descriptor.
	isDescriptor := body.SchemaType == format.Protobuf && body.Schema != "" && !strings.ContainsAny(body.Schema, ";{")
	if isDescriptor && !r.query.Has("format") {
		r.query = r.URL.Query() // it is nil for a request without parameters
		r.query.Set("format", "serialized")
	}
	return state.Proposal{
		Type: body.SchemaType, Text: body.Schema, References: body.References, Contract: contract,
		Normalize: r.flag("normalize"), ID: max(body.ID, 0), Version: max(body.Version, 0),
		MustBeLatest: body.Version == state.Latest && body.ID <= 0,
	}, nil
}
