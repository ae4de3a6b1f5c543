package serde

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"barnabas/net/registry/internal/state"
)

const (
	contextsTTL     = time.Minute     // how long a new context can go unnoticed
	contextsTimeout = 5 * time.Second // how long an outage delays records whose schemas are known
)

// AmbiguityWarning returns a warning if the result of Decode depends on the context that the
// registry chooses for the record, or if that cannot be determined. Otherwise it returns "".
func (c *Client) AmbiguityWarning(ctx context.Context, data, header []byte, opts DecodeOptions) string {
	key, _, err := splitPayload(data, header, opts)
	if err != nil || opts.Context != "" || c.hasContextInURL {
		return ""
	}
	candidates, isFresh := c.candidates.get(key)
	if !isFresh {
		candidates.contexts, candidates.err = c.findContexts(ctx, key)
		candidates.expires = time.Now().Add(contextsTTL)
		c.candidates.put(key, candidates, maxCacheBytes)
	}
	if candidates.err != nil {
		return fmt.Sprintf("cannot tell whether several contexts have %v: %v", key, candidates.err)
	}
	if len(candidates.contexts) < 2 {
		return ""
	}
	shown, _ := c.Decode(ctx, data, header, opts)
	var used, others []string
	for _, opts.Context = range candidates.contexts {
		switch reading, err := c.Decode(ctx, data, header, opts); {
		case err != nil && !errors.Is(err, ErrUnavailable):
		case slices.Equal(reading.JSON, shown.JSON):
			used = append(used, opts.Context)
		default:
			others = append(others, opts.Context)
		}
	}
	switch {
	case others == nil:
		return ""
	case used == nil:
		return fmt.Sprintf("%v fits the data in the contexts %q", key, others)
	}
	return fmt.Sprintf("%v is shown as in the context %q, but has another reading in %q", key, used[0], others)
}

// findContexts returns the contexts that a record may belong to: those in which its subject has its
// schema, and the default context. If the subject has the schema nowhere, all with the schema qualify.
func (c *Client) findContexts(ctx context.Context, key schemaKey) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, contextsTimeout)
	defer cancel()
	ids, err := c.possibleIDs(ctx, key)
	if err != nil || len(ids) < 2 {
		return nil, err
	}
	var all, likely []string
	isSubjectFound := false
	for _, id := range ids {
		prefix := ":" + id.Context + ":"
		subjects, err := c.subjectsOfID(ctx, id.ID, prefix)
		if err != nil {
			return nil, err
		}
		own := state.ContextOf(prefix)
		hasSubject := slices.Contains(subjects, own.Qualify(key.subject))
		isSubjectFound = isSubjectFound || hasSubject
		if len(subjects) > 0 {
			all = append(all, id.Context)
		}
		if hasSubject || len(subjects) > 0 && own == state.DefaultContext {
			likely = append(likely, id.Context)
		}
	}
	if isSubjectFound {
		return likely, nil
	}
	return all, nil
}

// contextID is a schema id with the name of its context.
type contextID struct {
	Context string `json:"context"`
	ID      int    `json:"id"`
}

// possibleIDs returns the ids of a GUID, or an id in every context. It returns none for a registry
// that does not reveal contexts.
func (c *Client) possibleIDs(ctx context.Context, key schemaKey) (ids []contextID, err error) {
	var names []string
	if key.guid != "" {
		err = c.registry.Do(ctx, http.MethodGet, "/schemas/guids/"+key.guid+"/ids", nil, &ids)
	} else {
		err = c.registry.Do(ctx, http.MethodGet, "/contexts", nil, &names)
	}
	if err != nil && !isRejected(err) {
		return nil, requestError(err)
	}
	for _, name := range names {
		ids = append(ids, contextID{name, key.id})
	}
	return ids, nil
}
