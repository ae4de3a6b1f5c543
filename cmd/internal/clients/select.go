package clients

import (
	"cmp"
	"slices"
	"strings"

	"golang.org/x/text/collate"
	"golang.org/x/text/language"
)

// Filter selects clients. An empty field matches every client.
type Filter struct {
	Topic, Group, User string
	Text               string // part of the host, client ID or software, in any case
	IncludesBrokers    bool
}

// Apply removes the clients that do not match. It keeps those whose omitted topics or groups may match.
func (f Filter) Apply(all []Client) []Client {
	return slices.DeleteFunc(all, func(c Client) bool { return !f.matches(&c) })
}

func (f Filter) matches(c *Client) bool {
	uses := func(name string, lists ...[]Use) bool {
		return name == "" || c.OmitsUses || slices.ContainsFunc(slices.Concat(lists...), func(u Use) bool { return u.Name == name })
	}
	// The table joins the software and its version with a slash, and the console with a blank.
	names := []string{c.Host, c.ClientID, c.Software + "/" + c.Version, c.Software + " " + c.Version}
	hasText := slices.ContainsFunc(names, func(name string) bool {
		return strings.Contains(strings.ToLower(name), strings.ToLower(f.Text))
	})
	isUser := f.User == "" || f.User == c.User || f.User == "User:"+c.User
	return hasText && isUser && uses(f.Topic, c.Writes, c.Reads) && uses(f.Group, c.Groups) && (f.IncludesBrokers || !c.IsBroker)
}

// SortKeys are the orders that Sort accepts. The first is the default.
var SortKeys = []string{"bytes", "in", "out", "requests", "errors", "throttle", "version", "name"}

// Sort puts the highest rates first, or sorts by software and then oldest version, or by client ID.
func Sort(all []Client, key string) {
	amount := func(c Counts) float64 {
		switch key {
		case "bytes":
			return c.BytesIn + c.BytesOut
		case "in":
			return c.BytesIn
		case "out":
			return c.BytesOut
		case "requests":
			return c.Requests
		case "errors":
			return c.Errors
		case "throttle":
			return c.ThrottleMs
		}
		return 0
	}
	natural := collate.New(language.Und, collate.Numeric).CompareString
	slices.SortStableFunc(all, func(a, b Client) int {
		order := cmp.Or(cmp.Compare(amount(b.PerSecond), amount(a.PerSecond)), cmp.Compare(amount(b.Total), amount(a.Total)))
		if key == "version" {
			order = cmp.Or(cmp.Compare(a.Software, b.Software), natural(a.Version, b.Version))
		}
		if order != 0 {
			return order
		}
		return cmp.Or(natural(a.ClientID, b.ClientID), natural(a.Host, b.Host))
	})
}
