package console

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
)

type groupSummary struct {
	Name        string    `json:"name"`
	Key         string    `json:"key"` // the name for a URL; JSON cannot carry a name that is not UTF-8
	Protocol    string    `json:"protocol"`
	State       string    `json:"state"`
	Coordinator int32     `json:"coordinator"`
	MemberCount int       `json:"member_count"` // -1 if unknown
	Topics      []string  `json:"topics"`
	Trend       []float32 `json:"trend,omitempty"`
	lag
}

type groupView struct {
	groupSummary
	Members    []memberView   `json:"members"`
	Partitions []partitionLag `json:"partitions"`
	Lags       []point        `json:"lags"`
	Delays     []point        `json:"delays"`
}

type memberView struct {
	ID         string             `json:"id"`
	Client     string             `json:"client"`
	Host       string             `json:"host"`
	Assignment map[string][]int32 `json:"assignment"`
}

func (g *groupLag) summary() groupSummary {
	s := groupSummary{
		Name: g.name, Key: url.QueryEscape(g.name), Protocol: g.protocol, State: g.state, Coordinator: g.coordinator,
		MemberCount: -1, lag: g.total,
	}
	if g.isDescribed {
		s.MemberCount = len(g.members)
	}
	for i := range g.partitions {
		if i == 0 || g.partitions[i].Topic != g.partitions[i-1].Topic {
			s.Topics = append(s.Topics, g.partitions[i].Topic)
		}
	}
	return s
}

func (c *console) groupsView(*topology, url.Values) (view, error) {
	s := c.lags.get()
	groups := make([]groupSummary, len(s.groups))
	for i, g := range s.groups {
		groups[i] = g.summary()
		groups[i].Trend = c.lagHistory.trend(g.name)
	}
	return view{map[string]any{"groups": groups}, s.warnings, s.refresh / 2}, nil
}

// consumersView lists the groups that have offsets or an assignment in a topic, with their lag in it.
func (c *console) consumersView(t *topology, query url.Values) (view, error) {
	x, err := c.requireTopic(t, query.Get("name"))
	if err != nil {
		return view{}, err
	}
	s, groups := c.lags.get(), []groupSummary{}
	for _, g := range s.groups {
		row := g.summary()
		if !slices.Contains(row.Topics, x.name) {
			continue
		}
		row.lag = sumLags(g.partitions, x.name)
		groups = append(groups, row)
	}
	return view{map[string]any{"groups": groups}, s.warnings, s.refresh / 2}, nil
}

func (c *console) groupView(_ *topology, query url.Values) (view, error) {
	name := query.Get("name")
	s := c.groupDetails.get(name)
	if len(s.groups) == 0 {
		return view{warnings: s.warnings}, statusError{
			http.StatusNotFound,
			fmt.Errorf("group %q does not exist, has no coordinator, or may not be described by the console's user", name),
		}
	}
	g := s.groups[0]
	v := groupView{groupSummary: g.summary(), Partitions: g.partitions, Lags: c.lagHistory.points(name), Delays: c.delayHistory.points(name)}
	for _, m := range g.members {
		v.Members = append(v.Members, memberView(m))
	}
	return view{v, s.warnings, s.refresh}, nil
}
