package rest

import (
	"cmp"
	"context"
	"iter"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/net/registry/internal/access"
	"barnabas/net/registry/internal/format"
	"barnabas/net/registry/internal/state"
)

// schemaBody is a schema in a response, with its version if the request was for one.
type schemaBody struct {
	Subject string      `json:"subject,omitempty"`
	Version int32       `json:"version,omitempty"`
	ID      int32       `json:"id,omitempty"`
	GUID    string      `json:"guid"`
	Type    format.Type `json:"schemaType"`
	Aliases []string    `json:"aliases,omitempty"`

	// writeSchema adds these fields, which can be large.
	references []state.Reference
	contract   state.Contract
	text       string
	isDeleted  bool
}

// schemaBody applies the parameter format.
func (r *request) schemaBody(s *state.State, schema *state.Schema) (b *schemaBody, err error) {
	b = &schemaBody{GUID: schema.GUID, Type: schema.Type, references: schema.References, contract: schema.Contract}
	switch name := strings.ToLower(r.query.Get("format")); {
	case name == "serialized" && schema.Type == format.Protobuf:
		b.text, err = r.convert(s, schema, (*format.Schema).Serialized)
	case name == "resolved" && schema.Type == format.Avro && len(schema.References) > 0:
		b.text, err = r.convert(s, schema, (*format.Schema).Resolved)
	case name == "ignore_extensions" && schema.Type == format.Protobuf:
		b.text, err = r.convert(s, schema, (*format.Schema).WithoutExtensions)
	default: // as in Confluent's registry, so that a client may ask for a newer format
		b.text = schema.Text
	}
	return b, err
}

// convert returns another text of a stored schema.
func (r *request) convert(s *state.State, schema *state.Schema, text func(*format.Schema) string) (string, error) {
	textBytes, parseBytes := s.Footprint(schema)
	if r.Method == http.MethodGet { // a POST has the reservation of its body, and must not stall the writer
		if err := r.reserveTransfer(textBytes); err != nil {
			return "", err
		}
	}
	release, err := r.parsing.reserve(r.Context(), parseBytes)
	if err != nil {
		return "", err
	}
	defer release()
	parsed, err := s.Parse(schema)
	if err != nil {
		return "", err
	}
	return text(parsed), nil
}

func (r *request) versionBody(s *state.State, v *state.Version) (*schemaBody, error) {
	b, err := r.schemaBody(s, v.Schema)
	if err != nil {
		return nil, err
	}
	b.Subject, b.Version, b.ID, b.isDeleted = v.Subject, v.Number, v.ID, v.IsDeleted
	return b, nil
}

// textOf returns an endpoint that responds with only the schema of another's response.
func textOf(get endpoint) endpoint {
	return func(r *request) (any, error) {
		body, err := get(r)
		if err != nil {
			return nil, err
		}
		return schemaText(body.(*schemaBody).text), nil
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

// id returns the number of the path's id.
func (r *request) id() (int32, error) {
	number, err := strconv.ParseInt(r.PathValue("id"), 10, 32)
	if err != nil {
		return 0, state.Errorf(state.SchemaNotFound, "Schema %.40s not found", r.PathValue("id"))
	}
	return int32(number), nil
}

// locate applies the parameter subject, which only selects the context of an id.
func (r *request) locate(s *state.State, number int32) (id state.ID, isGuess bool) {
	return s.LocateID(number, r.context.Qualify(r.query.Get("subject")))
}

// guessTimeout is how long an outage delays a known id that the request's subject does not have.
const guessTimeout = time.Second

// refreshIfGuessing updates the cached state if another context may have just given the id to the
// request's subject. A registry without contexts continues during an outage.
func (r *request) refreshIfGuessing(number int32) error {
	s := r.log.Cached()
	if s == nil {
		return nil
	}
	if _, isGuess := r.locate(s, number); !isGuess {
		return nil
	}
	if s.HasContexts() {
		_, err := r.read()
		return err
	}
	ctx, cancel := context.WithTimeout(r.Context(), guessTimeout)
	defer cancel()
	_, _ = r.log.Read(ctx)
	return nil
}

func (r *request) mayDescribe(v *state.Version) bool { return r.caller.May(access.Describe, v.Subject) }

// byID is State.ByID for a caller that may describe a subject which has or references the schema.
func (r *request) byID(s *state.State, id state.ID) (*state.Schema, []*state.Version, error) {
	schema, versions := s.ByID(id)
	if schema == nil {
		return nil, nil, state.Errorf(state.SchemaNotFound, "Schema %d not found", id.Number)
	}
	if !slices.ContainsFunc(versions, r.mayDescribe) &&
		!slices.ContainsFunc(s.Referrers(state.LiveOrDeleted, versions...), r.mayDescribe) {
		return nil, nil, state.Errorf(state.Forbidden, state.SchemaDenied+" %d", id.Number)
	}
	return schema, versions, nil
}

func getSchema(r *request) (any, error) {
	number, err := r.id()
	if err != nil {
		return nil, err
	}
	if err := r.refreshIfGuessing(number); err != nil {
		return nil, err
	}
	return r.readCached(func(s *state.State) (*schemaBody, error) {
		id, _ := r.locate(s, number)
		schema, _, err := r.byID(s, id)
		if err != nil {
			return nil, err
		}
		return r.schemaBody(s, schema)
	})
}

// idsOfGUID returns the readable ids of the path's GUID, at least one.
func (r *request) idsOfGUID(s *state.State) (ids []state.ID, err error) {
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
		all = append(all, map[string]any{"context": id.Context.Name(), "id": id.Number})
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
	number, err := r.id()
	if err != nil {
		return nil, err
	}
	s, err := r.read()
	if err != nil {
		return nil, err
	}
	id, _ := r.locate(s, number)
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
	return page(r, slices.Values(all)), err
}

func listSubjectsOfID(r *request) (any, error) {
	all, err := r.versionsOfID()
	var subjects []string
	for _, v := range all {
		subjects = append(subjects, v.Subject)
	}
	return page(r, slices.Values(slices.Compact(subjects))), err
}

func listSchemas(r *request) (any, error) {
	s, err := r.read()
	if err != nil {
		return nil, err
	}
	isListed, aliases := r.subjectFilter(state.DefaultContext), map[string][]string{}
	if r.flag("aliases") {
		for alias, target := range s.Aliases {
			if isListed(alias) && r.caller.May(access.Describe, target) {
				aliases[target] = append(aliases[target], alias)
			}
		}
	}
	versions := r.listedVersions(s, func(subject string) bool { return isListed(subject) || aliases[subject] != nil })
	return list(func(yield func(any) bool) {
		for v := range page(r, versions) {
			body, err := r.versionBody(s, v.(*state.Version))
			if err != nil {
				yield(err)
				return
			}
			body.Aliases = aliases[body.Subject]
			if !yield(body) {
				return
			}
		}
	}), nil
}

// listedVersions applies the parameters deleted, latestOnly and ruleType.
func (r *request) listedVersions(s *state.State, isListed func(subject string) bool) iter.Seq[*state.Version] {
	ruleType := r.query.Get("ruleType")
	return func(yield func(*state.Version) bool) {
		for subject := range s.Subjects(state.LiveOrDeleted) {
			versions, err := s.Versions(subject, r.deletion())
			if err != nil || !isListed(subject) {
				continue
			}
			if r.flag("latestOnly") {
				versions = versions[len(versions)-1:]
			}
			for _, v := range versions {
				if (ruleType == "" || v.HasRule(ruleType)) && !yield(v) {
					return
				}
			}
		}
	}
}
