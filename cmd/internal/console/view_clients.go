package console

import (
	"cmp"
	"errors"
	"net/url"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/clients"
)

// clientTables is a sample of the brokers' tables of clients.
type clientTables struct {
	entries  []clients.Entry
	warnings warnings
	refresh  time.Duration
}

type clientsView struct {
	Clients []clients.Client `json:"clients"`
	Total   int              `json:"total"` // that match the filter
}

const (
	// clientsPace is the number of connections, topics and groups that are requested per interval.
	clientsPace       = 1000
	maxShownClients   = 3200
	defaultClientRows = "50"
)

func (c *console) loadClients(*clientTables) (*clientTables, time.Duration) {
	s, items := &clientTables{}, 0
	gather(c, c.topology.get(), &s.warnings, func(*broker) kmsg.Request {
		return clients.NewRequest()
	}, func(b *broker, response *kmsg.DescribeClusterResponse) {
		l := clients.FromResponse(b.ID, response)
		s.entries = append(s.entries, l.Entries...)
		for _, err := range l.Missing {
			s.warnings.add(err.Error())
		}
	})
	for _, e := range s.entries {
		items += 1 + len(e.Uses)
	}
	s.refresh = max(2*c.interval, c.pace(items, clientsPace))
	return s, s.refresh
}

// clientsView lists clients. The parameters topic, group, user, match, brokers, connections and sort
// are the flags of "barnabas client list", and limit is its --count.
func (c *console) clientsView(t *topology, query url.Values) (view, error) {
	key := cmp.Or(query.Get("sort"), clients.SortKeys[0])
	limit, err := cli.ParseInt(cmp.Or(query.Get("limit"), defaultClientRows), 1, 1<<31)
	if err != nil || !slices.Contains(clients.SortKeys, key) {
		return view{}, badRequestf("want a positive limit and an order among %v: got %q and %q", clients.SortKeys, query.Get("limit"), key)
	}
	filter := clients.Filter{
		Topic: query.Get("topic"), Group: query.Get("group"), User: query.Get("user"), Text: query.Get("match"),
		IncludesBrokers: query.Get("brokers") == "true",
	}
	if filter.Topic != "" {
		if _, err := c.requireTopic(t, filter.Topic); err != nil {
			return view{}, err
		}
	}
	s := c.clients.get()
	if len(s.entries) == 0 && len(s.warnings) > 0 { // an empty table would say that nobody is connected
		return view{}, errors.New(s.warnings[0])
	}
	all := filter.Apply(clients.Combine(s.entries, query.Get("connections") == "true"))
	clients.Sort(all, key)
	shown := all[:min(int64(len(all)), limit, maxShownClients)]
	return view{clientsView{cli.NonNil(shown), len(all)}, s.warnings, s.refresh}, nil
}
