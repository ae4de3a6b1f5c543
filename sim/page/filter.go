package page

import (
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"
)

// filterScript is the page's only script. The content security policy admits it by its hash.
//
//go:embed filter.js
var filterScript string

func filterScriptHash() string {
	sum := sha256.Sum256([]byte(filterScript))
	return "sha256-" + base64.StdEncoding.EncodeToString(sum[:])
}

// subjectTable holds the distinct subjects of a page's rows, for filter.js.
type subjectTable struct {
	indexes map[string]int
	entries []string // JSON objects, whose keys are the names of the filter's inputs
}

// add returns the index of the event's subject.
func (t *subjectTable) add(e *Event) int {
	s := e.subject()
	entry, _ := json.Marshal(struct {
		Node        []string `json:"node,omitempty"`
		Request     []string `json:"request,omitempty"`
		Topic       []string `json:"topic,omitempty"`
		Partition   []string `json:"partition,omitempty"`
		Group       []string `json:"group,omitempty"`
		Transaction []string `json:"transaction,omitempty"`
		Error       bool     `json:"error,omitempty"`
	}{
		slices.DeleteFunc([]string{e.Who, e.Whom}, func(lane string) bool { return lane == "" }),
		s.Requests, s.Topics, s.Partitions, s.Groups, s.TransactionalIDs,
		len(s.Errors) > 0 || e.Mark == Failed || e.Mark == Lost && e.Subject != nil,
	})
	at, known := t.indexes[string(entry)]
	if !known {
		at = len(t.entries)
		t.indexes[string(entry)], t.entries = at, append(t.entries, string(entry))
	}
	return at
}

func (t *subjectTable) String() string { return "[" + strings.Join(t.entries, ",") + "]" }
