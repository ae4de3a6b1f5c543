package serde

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"github.com/twmb/franz-go/pkg/sr"
)

// registered is a schema in a response. franz-go's own type drops the encoding rules.
type registered struct {
	sr.Schema
	ID      int `json:"id"`
	RuleSet struct {
		Domain   []rule `json:"domainRules"`   // transform or validate fields
		Encoding []rule `json:"encodingRules"` // transform the serialized payload
	} `json:"ruleSet"`
}

type rule struct {
	IsDisabled bool `json:"disabled"`
}

func (r *registered) transformsPayload() bool {
	return slices.ContainsFunc(r.RuleSet.Encoding, func(r rule) bool { return !r.IsDisabled })
}

// get fetches the schema at the path that has these segments.
func (c *Client) get(ctx context.Context, segments ...any) (*registered, error) {
	path := ""
	for _, segment := range segments {
		name := fmt.Sprint(segment)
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
