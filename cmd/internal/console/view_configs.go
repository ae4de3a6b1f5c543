package console

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/config"
)

type configView struct {
	Name        string  `json:"name"`
	Value       *string `json:"value"`    // nil if it is sensitive
	IsOverride  bool    `json:"override"` // set on the topic, or for a broker, not the default
	IsSensitive bool    `json:"sensitive"`
	Source      string  `json:"source"` // Kafka's name
}

func (c *console) configsView(t *topology, query url.Values) (view, error) {
	x, err := c.requireTopic(t, query.Get("name"))
	if err != nil {
		return view{}, err
	}
	all, err := c.describeConfigs(t.source, kmsg.ConfigResourceTypeTopic, x.name)
	if err != nil {
		return view{}, fmt.Errorf("configs of topic %s: %w", x.name, err)
	}
	return view{data: map[string]any{"configs": all}, refresh: 5 * c.interval}, nil
}

func (c *console) brokerConfigsView(t *topology, query url.Values) (view, error) {
	id, err := cli.ParseID(query.Get("id"))
	if err != nil || t.broker(int32(id)) == nil {
		return view{}, statusError{http.StatusNotFound, fmt.Errorf("broker %q does not exist", query.Get("id"))}
	}
	all, err := c.describeConfigs(t.broker(int32(id)), kmsg.ConfigResourceTypeBroker, fmt.Sprint(id))
	if err != nil {
		return view{}, fmt.Errorf("configs of broker %d: %w", id, err)
	}
	// A Barnabas broker also describes the Kafka configs that it ignores.
	if ignored := config.IgnoredConfigs(); slices.ContainsFunc(all, func(v configView) bool { return v.Name == "durability" }) {
		all = slices.DeleteFunc(all, func(v configView) bool { return !v.IsOverride && slices.Contains(ignored, v.Name) })
	}
	return view{data: map[string]any{"configs": all}, refresh: 5 * c.interval}, nil
}

// describeConfigs returns the named configs of a resource, or all of them, sorted by name.
func (c *console) describeConfigs(b *broker, kind kmsg.ConfigResourceType, resource string, names ...string) ([]configView, error) {
	response, err := send[*kmsg.DescribeConfigsResponse](c, b, &kmsg.DescribeConfigsRequest{
		Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: kind, ResourceName: resource, ConfigNames: names}},
	})
	if err != nil {
		return nil, err
	}
	if len(response.Resources) != 1 {
		return nil, errors.New("the DescribeConfigs response lacks the resource")
	}
	r := &response.Resources[0]
	var all []configView
	for i := range r.Configs {
		entry := &r.Configs[i]
		v := configView{Name: entry.Name, IsSensitive: entry.IsSensitive, Source: entry.Source.String()}
		v.IsOverride = entry.Source == kmsg.ConfigSourceDynamicTopicConfig ||
			kind == kmsg.ConfigResourceTypeBroker && entry.Source != kmsg.ConfigSourceDefaultConfig
		if !v.IsSensitive {
			v.Value = entry.Value
		}
		all = append(all, v)
	}
	slices.SortFunc(all, func(a, b configView) int { return cmp.Compare(a.Name, b.Name) })
	return all, client.ResponseError(r.ErrorCode, r.ErrorMessage)
}
