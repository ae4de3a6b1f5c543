// Package clients implements "barnabas client list", and gives the console the same list.
package clients

import (
	"cmp"
	"net"
	"slices"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/core/protocol"
)

// Client is the sum of connections with the same host, user, client ID and software.
type Client struct {
	identity
	Brokers           []int32  `json:"brokers"`
	Addresses         []string `json:"addresses"` // of the open connections
	Connections       int      `json:"connections"`
	ClosedConnections int      `json:"closed_connections"`
	IdleMs            int64    `json:"idle_ms"` // since its last request, response or disconnect

	Groups []Use `json:"groups"`
	Writes []Use `json:"writes"`
	Reads  []Use `json:"reads"`
	// OmitsUses means that a broker had no room for all of the client's topics and groups.
	OmitsUses bool `json:"omits_topics,omitempty"`

	PerSecond Counts `json:"per_second"`
	Total     Counts `json:"total"`
	LastError string `json:"last_error,omitempty"`
}

type identity struct {
	Host     string `json:"host"` // with the port, if connections are listed one by one
	User     string `json:"user"`
	ClientID string `json:"client_id"`
	Software string `json:"software"` // empty if the client does not name it
	Version  string `json:"version"`
	IsBroker bool   `json:"is_broker,omitempty"`
}

// Use is a topic that a client writes or reads, or one of its groups.
type Use struct {
	Name   string `json:"name"`
	Bytes  int64  `json:"bytes,omitempty"`
	IdleMs int64  `json:"idle_ms"`
}

// Counts is traffic. In and out are as the brokers see them.
type Counts struct {
	Requests   float64 `json:"requests"`
	BytesIn    float64 `json:"bytes_in"`
	BytesOut   float64 `json:"bytes_out"`
	Errors     float64 `json:"errors"`
	ThrottleMs float64 `json:"throttle_ms"`
}

func (c *Counts) add(n protocol.ClientCounts, divisor float64) {
	c.Requests += float64(n.Requests) / divisor
	c.BytesIn += float64(n.BytesIn) / divisor
	c.BytesOut += float64(n.BytesOut) / divisor
	c.Errors += float64(n.Errors) / divisor
	c.ThrottleMs += float64(n.ThrottleMs) / divisor
}

// Entry is a row of a broker's table of clients.
type Entry struct {
	protocol.ClientEntry
	Broker int32
}

// Combine adds up the entries of each client. With byConnection, each open connection stays apart.
func Combine(entries []Entry, byConnection bool) []Client {
	var order []identity
	parts := make(map[identity][]Entry)
	for _, e := range entries {
		id := identity{e.Address, e.User, e.ClientId, e.Software, e.SoftwareVersion, e.IsBroker}
		if host, _, err := net.SplitHostPort(e.Address); err == nil && (!byConnection || e.Connections > 1) {
			id.Host = host
		}
		if parts[id] == nil {
			order = append(order, id)
		}
		parts[id] = append(parts[id], e)
	}
	all := make([]Client, len(order))
	for i, id := range order {
		all[i] = sum(id, parts[id])
	}
	return all
}

func sum(id identity, entries []Entry) Client {
	slices.SortStableFunc(entries, func(a, b Entry) int { return cmp.Compare(b.IdleMs, a.IdleMs) }) // the latest last
	ageMs := slices.MaxFunc(entries, func(a, b Entry) int { return cmp.Compare(a.AgeMs, b.AgeMs) }).AgeMs
	c := Client{identity: id, Addresses: []string{}}
	kinds := [...]*[]Use{&c.Writes, &c.Reads, &c.Groups} // by protocol.ClientUse.Kind
	for _, e := range entries {
		c.Brokers, c.IdleMs, c.OmitsUses = append(c.Brokers, e.Broker), e.IdleMs, c.OmitsUses || e.OmitsUses
		if e.IsClosed {
			c.ClosedConnections += int(e.Connections)
		} else {
			c.Connections, c.Addresses = c.Connections+1, append(c.Addresses, e.Address)
		}
		// The rates of a new client cover only its own time.
		c.PerSecond.add(e.Recent, max(time.Duration(min(e.RecentMs, ageMs))*time.Millisecond, time.Second).Seconds())
		c.Total.add(e.Total, 1)
		if api, _ := protocol.APIByKey(e.LastErrorApiKey); e.LastError != 0 {
			c.LastError = protocol.Error(e.LastError).Name() + " in " + api.Name
		}
		for _, u := range e.Uses {
			if u.Kind >= 0 && int(u.Kind) < len(kinds) {
				*kinds[u.Kind] = append(*kinds[u.Kind], Use{u.Name, u.Bytes, u.IdleMs})
			}
		}
	}
	slices.Sort(c.Brokers)
	c.Brokers = slices.Compact(c.Brokers)
	for _, uses := range kinds {
		*uses = cli.NonNil(mergeUses(*uses))
	}
	return c
}

// mergeUses adds up the uses with one name, and puts those with the most bytes first.
func mergeUses(uses []Use) (merged []Use) {
	slices.SortFunc(uses, func(a, b Use) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.IdleMs, b.IdleMs)) })
	for _, u := range uses {
		if n := len(merged); n > 0 && merged[n-1].Name == u.Name {
			merged[n-1].Bytes += u.Bytes
		} else {
			merged = append(merged, u)
		}
	}
	slices.SortStableFunc(merged, func(a, b Use) int { return cmp.Compare(b.Bytes, a.Bytes) })
	return merged
}
