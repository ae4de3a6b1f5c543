package serde

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/sr"
)

// registered is a schema in a response. franz-go's own type drops the encoding rules.
type registered struct {
	sr.Schema
	ID      int    `json:"id"`
	Subject string `json:"subject"`
	RuleSet struct {
		Domain   []rule `json:"domainRules"`   // transform or validate fields
		Encoding []rule `json:"encodingRules"` // transform the serialized payload
	} `json:"ruleSet"`

	context string // the prefix for the references that name no context
}

type rule struct {
	IsDisabled bool `json:"disabled"`
}

func (r *registered) transformsPayload() bool {
	return slices.ContainsFunc(r.RuleSet.Encoding, func(r rule) bool { return !r.IsDisabled })
}

// getVersion fetches a version of a subject, or the latest for -1. The registry may find it in another
// context, by an alias or by its search.
func (c *Client) getVersion(ctx context.Context, subject string, version int) (*registered, error) {
	segment := strconv.Itoa(version)
	if version == -1 {
		segment = "latest"
	}
	found, err := c.get(ctx, "subjects", subject, "versions", segment)
	if err != nil {
		return nil, err
	}
	found.context = cmp.Or(contextPrefix(found.Subject), contextPrefix(subject))
	return found, nil
}

// get fetches the schema at the path that has these segments.
func (c *Client) get(ctx context.Context, segments ...string) (*registered, error) {
	path := ""
	for _, name := range segments {
		if name == "" || name == "." || name == ".." { // these would select another resource
			return nil, fmt.Errorf("%q is not a valid name", name)
		}
		path += "/" + url.PathEscape(name)
	}
	var found registered
	if err := c.registry.Do(ctx, http.MethodGet, path, nil, &found); err != nil {
		return nil, requestError(err)
	}
	return &found, nil
}
