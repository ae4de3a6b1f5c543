package change

import (
	"cmp"
	"strings"

	"barnabas/cmd/internal/cli"
)

// Action is what a command does to a resource, or to one of its settings.
type Action string

// The actions. Set and Unset apply to a setting.
const (
	Create Action = "create"
	Delete Action = "delete"
	Abort  Action = "abort"
	Set    Action = "set"
	Unset  Action = "unset"
)

var pastTense = map[Action]string{Create: "created", Delete: "deleted", Abort: "aborted", Set: "set", Unset: "unset"}

// Unknown stands for a value that could not be read.
const Unknown = "[unknown]"

// Resource identifies what a command changes.
type Resource struct {
	Kind string `json:"resource"`
	Name string `json:"name,omitempty"`
	// Fields identifies a resource that has no name, in the JSON form of its list command.
	Fields any `json:"fields,omitempty"`
	// Label replaces the kind and the name in text.
	Label string `json:"-"`
}

// Named returns a resource that has a name.
func Named(kind, name string) Resource { return Resource{Kind: kind, Name: name} }

func (r Resource) String() string { return cmp.Or(r.Label, r.Kind+" "+cli.SafeName(r.Name)) }

// Difference is one change of a cluster. Its values must not be secrets.
type Difference struct {
	Action Action `json:"action"`
	Resource
	Setting string  `json:"setting,omitempty"`
	From    *string `json:"from,omitempty"` // nil if the setting had no value of its own
	To      *string `json:"to,omitempty"`
}

// Of returns the difference of an action on a whole resource.
func Of(action Action, r Resource) Difference { return Difference{Action: action, Resource: r} }

// OfSetting returns the difference that sets a setting, or unsets it if to is nil.
func OfSetting(r Resource, setting string, from, to *string) Difference {
	d := Difference{Action: Set, Resource: r, Setting: setting, From: from, To: to}
	if to == nil {
		d.Action = Unset
	}
	return d
}

// describe returns text such as "set partitions of topic orders to 6 (was 3)".
func (d Difference) describe(isDryRun bool) string {
	text, old := pastTense[d.Action]+" ", " (was "
	if isDryRun {
		text, old = "would "+string(d.Action)+" ", " (is "
	}
	if d.Setting != "" {
		text += d.Setting + " of "
	}
	text += d.Resource.String()
	if d.To != nil {
		text += " to " + cmp.Or(*d.To, `""`)
	}
	if d.From != nil {
		text += old + cmp.Or(*d.From, `""`) + ")"
	}
	return cli.EscapeControls(text)
}

// Format returns one line for each difference.
func Format(isDryRun, asJSON bool, all ...Difference) string {
	var b strings.Builder
	for _, d := range all {
		if !asJSON {
			b.WriteString(d.describe(isDryRun) + "\n")
			continue
		}
		cli.WriteJSON(&b, struct {
			Difference
			IsDryRun bool `json:"dry_run"`
		}{d, isDryRun})
	}
	return b.String()
}
