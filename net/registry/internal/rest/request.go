package rest

import (
	"encoding/json"
	"io"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"barnabas/net/registry/internal/access"
	"barnabas/net/registry/internal/format"
	"barnabas/net/registry/internal/schemalog"
	"barnabas/net/registry/internal/state"
)

// maxBodyBytes leaves room for the formatting of a schema whose record has the maximum size.
const maxBodyBytes = 4 << 20

// request is an authenticated request.
type request struct {
	*http.Request
	log     *schemalog.Log
	caller  *access.Caller
	query   url.Values
	subject string // of the path; state.Global if it has none
}

// read returns the current state, if the caller may describe the request's subject.
func (r *request) read() (*state.State, error) {
	if r.subject != state.Global {
		if err := r.caller.Require(access.Describe, r.subject); err != nil {
			return nil, err
		}
	}
	return r.log.Read(r.Context())
}

// update applies a decision, if the caller may perform the operation on the request's subject.
func update[T any](r *request, o access.Operation, decide func(*state.State) (T, []state.Record, error)) (result T, err error) {
	if err := r.caller.Require(o, r.subject); err != nil {
		return result, err
	}
	err = r.log.Update(r.Context(), func(s *state.State) (records []state.Record, err error) {
		result, records, err = decide(s)
		return records, err
	})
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

// subjectFilter returns the test for the subjects that a list may show.
func (r *request) subjectFilter() (func(subject string) bool, error) {
	prefix, err := state.Unqualify(strings.TrimPrefix(r.query.Get("subjectPrefix"), ":*:")) // all contexts
	return func(subject string) bool {
		return strings.HasPrefix(subject, prefix) && r.caller.May(access.Describe, subject)
	}, err
}

// page applies the parameters offset and limit. Its result is never nil, which would be encoded as null.
func page[T any](r *request, all []T) []T {
	if offset, err := strconv.Atoi(r.query.Get("offset")); err == nil {
		all = all[min(max(offset, 0), len(all)):]
	}
	if limit, err := strconv.Atoi(r.query.Get("limit")); err == nil && limit > 0 {
		all = all[:min(limit, len(all))]
	}
	if all == nil {
		return []T{}
	}
	return all
}

// decode reads the body into each of the targets.
func (r *request) decode(targets ...any) error {
	if header := r.Header.Get("Content-Type"); header != "" {
		media, _, _ := mime.ParseMediaType(header)
		if media != "application/json" && media != "application/octet-stream" && !strings.HasSuffix(media, "+json") {
			return state.Errorf(http.StatusUnsupportedMediaType, "HTTP 415 Unsupported Media Type: want %s", contentType)
		}
	}
	var body []byte
	var err error
	if r.ContentLength <= maxBodyBytes {
		body, err = io.ReadAll(io.LimitReader(r.Body, maxBodyBytes+1))
	}
	if r.ContentLength > maxBodyBytes || len(body) > maxBodyBytes {
		return state.Errorf(state.SchemaTooLarge,
			"Register operation failed because schema is too large: a request may have %d MiB", maxBodyBytes>>20)
	}
	for _, target := range targets {
		if err == nil {
			err = json.Unmarshal(body, target)
		}
	}
	if err != nil {
		return state.Errorf(state.BadRequest, "Invalid request body: %v", err)
	}
	return nil
}

// decodeSupported is decode that rejects the named fields, unless they are empty.
func (r *request) decodeSupported(target any, unsupported ...string) error {
	var fields map[string]json.RawMessage
	if err := r.decode(target, &fields); err != nil {
		return err
	}
	for _, name := range unsupported {
		if !state.IsEmpty(fields[name]) {
			return state.Errorf(state.NotPermitted, "The field %s is not supported", name)
		}
	}
	return nil
}

// proposal reads the schema in the body. The caller needs the operation on the subject, and Describe
// on the references, which the schema's id reveals.
func (r *request) proposal(o access.Operation) (p state.Proposal, err error) {
	if err := r.caller.Require(o, r.subject); err != nil {
		return p, err
	}
	var body struct {
		Schema      string
		SchemaType  format.Type
		References  []state.Reference
		ID, Version int32
	}
	if err := r.decodeSupported(&body, "metadata", "ruleSet", "schemaTagsToAdd", "schemaTagsToRemove"); err != nil {
		return p, err
	}
	if len(body.References) > format.MaxReferences {
		return p, state.Errorf(state.SchemaTooLarge,
			"Register operation failed because schema is too large: it has more than %d references", format.MaxReferences)
	}
	for i := range body.References {
		subject := &body.References[i].Subject
		if *subject, err = state.Unqualify(*subject); err != nil {
			return p, err
		}
		if err := r.caller.Require(access.Describe, *subject); err != nil {
			return p, err
		}
	}
	// Python's client caches the response by id, and its deserializer can only read a descriptor.
	if body.SchemaType == format.Protobuf && !strings.ContainsAny(body.Schema, ";{") && !r.query.Has("format") {
		r.query = r.URL.Query() // it is nil for a request without parameters
		r.query.Set("format", "serialized")
	}
	return state.Proposal{
		Subject: r.subject, Type: body.SchemaType, Text: body.Schema, References: body.References,
		Normalize: r.flag("normalize"), ID: max(body.ID, 0), Version: max(body.Version, 0),
	}, nil
}
