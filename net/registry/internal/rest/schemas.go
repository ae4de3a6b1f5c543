package rest

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"barnabas/net/registry/internal/access"
	"barnabas/net/registry/internal/format"
	"barnabas/net/registry/internal/state"
)

// schemaBody is a schema in a response, with its version if the request was for one.
type schemaBody struct {
	Subject    string            `json:"subject,omitempty"`
	Version    int32             `json:"version,omitempty"`
	ID         int32             `json:"id,omitempty"`
	GUID       string            `json:"guid"`
	Type       format.Type       `json:"schemaType"`
	References []state.Reference `json:"references,omitempty"`
	Metadata   json.RawMessage   `json:"metadata,omitempty"`
	RuleSet    json.RawMessage   `json:"ruleSet,omitempty"`
	Schema     string            `json:"schema"`
	Deleted    bool              `json:"deleted,omitempty"`
}

// schemaBody applies the parameter format.
func (r *request) schemaBody(s *state.State, schema *state.Schema) (*schemaBody, error) {
	b := &schemaBody{
		GUID: schema.GUID, Type: schema.Type, References: schema.References,
		Metadata: schema.Metadata, RuleSet: schema.RuleSet, Schema: schema.Text,
	}
	switch name := strings.ToLower(r.query.Get("format")); {
	case name == "serialized" && schema.Type == format.Protobuf:
		parsed, err := s.Parse(schema)
		if err != nil {
			return nil, err
		}
		b.Schema = parsed.Serialized()
	case name == "", name == "default", name == "serialized", name == "resolved" && len(schema.References) == 0:
	default:
		return nil, state.Errorf(state.NotPermitted, "The format %.40q is not supported", name)
	}
	return b, nil
}

func (r *request) versionBody(s *state.State, v *state.Version) (*schemaBody, error) {
	b, err := r.schemaBody(s, v.Schema)
	if err != nil {
		return nil, err
	}
	b.Subject, b.Version, b.ID, b.Deleted = v.Subject, v.Number, v.ID, v.IsDeleted
	return b, nil
}

// textOf returns an endpoint that responds with only the schema of another's response.
func textOf(get endpoint) endpoint {
	return func(r *request) (any, error) {
		body, err := get(r)
		if err != nil {
			return nil, err
		}
		return schemaText(body.(*schemaBody).Schema), nil
	}
}

// readCached tries the cached state first. Only the current state can show that something is missing.
func (r *request) readCached(try func(*state.State) (*schemaBody, error)) (any, error) {
	if s := r.log.Cached(); s != nil {
		if body, err := try(s); err == nil {
			return body, nil
		}
	}
	s, err := r.read()
	if err != nil {
		return nil, err
	}
	return try(s)
}

// id returns the id of the path. The parameter subject only selects a context.
func (r *request) id() (int32, error) {
	id, err := strconv.ParseInt(r.PathValue("id"), 10, 32)
	if err != nil {
		return 0, state.Errorf(state.SchemaNotFound, "Schema %.40s not found", r.PathValue("id"))
	}
	_, err = state.Unqualify(r.query.Get("subject"))
	return int32(id), err
}

func (r *request) mayDescribe(v *state.Version) bool { return r.caller.May(access.Describe, v.Subject) }

// byID is State.ByID for a caller that may describe a subject which has or references the schema.
func (r *request) byID(s *state.State, id int32) (*state.Schema, []*state.Version, error) {
	schema, versions := s.ByID(id)
	if schema == nil {
		return nil, nil, state.Errorf(state.SchemaNotFound, "Schema %d not found", id)
	}
	if !slices.ContainsFunc(versions, r.mayDescribe) &&
		!slices.ContainsFunc(s.Referrers(state.LiveOrDeleted, versions...), r.mayDescribe) {
		return nil, nil, state.Errorf(state.Forbidden, "User is denied operation Describe on the subjects of schema %d", id)
	}
	return schema, versions, nil
}

func getSchema(r *request) (any, error) {
	id, err := r.id()
	if err != nil {
		return nil, err
	}
	return r.readCached(func(s *state.State) (*schemaBody, error) {
		schema, _, err := r.byID(s, id)
		if err != nil {
			return nil, err
		}
		return r.schemaBody(s, schema)
	})
}

// idsOfGUID returns the readable ids of the path's GUID, at least one.
func (r *request) idsOfGUID(s *state.State) (ids []int32, err error) {
	guid := strings.ToLower(r.PathValue("guid"))
	err = state.Errorf(state.SchemaNotFound, "Schema %.40s not found", guid)
	for _, id := range s.IDsOfGUID(guid) {
		if _, _, err = r.byID(s, id); err == nil {
			ids = append(ids, id)
		}
	}
	if len(ids) == 0 {
		return nil, err
	}
	return ids, nil
}

func getSchemaByGUID(r *request) (any, error) {
	return r.readCached(func(s *state.State) (*schemaBody, error) {
		ids, err := r.idsOfGUID(s)
		if err != nil {
			return nil, err
		}
		schema, _ := s.ByID(ids[0])
		return r.schemaBody(s, schema)
	})
}

func listIDsOfGUID(r *request) (any, error) {
	s, err := r.read()
	if err != nil {
		return nil, err
	}
	ids, err := r.idsOfGUID(s)
	var all []map[string]any
	for _, id := range ids {
		all = append(all, map[string]any{"context": ".", "id": id})
	}
	return all, err
}

// subjectVersion names a version in a response.
type subjectVersion struct {
	Subject string `json:"subject"`
	Version int32  `json:"version"`
}

// versionsOfID returns the sorted versions that have the path's id, and that the request may list.
func (r *request) versionsOfID() (all []subjectVersion, err error) {
	id, err := r.id()
	if err != nil {
		return nil, err
	}
	s, err := r.read()
	if err != nil {
		return nil, err
	}
	_, versions, err := r.byID(s, id)
	for _, v := range versions {
		if r.mayDescribe(v) && (!v.IsDeleted || r.flag("deleted")) {
			all = append(all, subjectVersion{v.Subject, v.Number})
		}
	}
	slices.SortFunc(all, func(a, b subjectVersion) int {
		return cmp.Or(cmp.Compare(a.Subject, b.Subject), cmp.Compare(a.Version, b.Version))
	})
	return all, err
}

func listVersionsOfID(r *request) (any, error) {
	all, err := r.versionsOfID()
	return page(r, all), err
}

func listSubjectsOfID(r *request) (any, error) {
	all, err := r.versionsOfID()
	var subjects []string
	for _, v := range all {
		subjects = append(subjects, v.Subject)
	}
	return page(r, slices.Compact(subjects)), err
}

func listSchemas(r *request) (any, error) {
	isListed, err := r.subjectFilter()
	if err != nil {
		return nil, err
	}
	s, err := r.read()
	if err != nil {
		return nil, err
	}
	var selected []*state.Version
	for _, subject := range s.Subjects(state.LiveOrDeleted) {
		if versions, err := s.Versions(subject, r.deletion()); err == nil && isListed(subject) {
			if r.flag("latestOnly") {
				versions = versions[len(versions)-1:]
			}
			selected = append(selected, versions...)
		}
	}
	all := []*schemaBody{}
	for _, v := range page(r, selected) {
		body, err := r.versionBody(s, v)
		if err != nil {
			return nil, err
		}
		all = append(all, body)
	}
	return all, nil
}
