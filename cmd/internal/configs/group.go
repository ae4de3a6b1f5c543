package configs

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/config"
)

// kadm supports only topic and broker configs. These functions add groups and broker loggers, with
// kadm's result types.

// DescribeGroups returns the configs of groups.
func DescribeGroups(s *client.Session, groups []string) (kadm.ResourceConfigs, error) {
	return describeResources(s, kmsg.ConfigResourceTypeGroupConfig, groups)
}

// describeResources returns the configs of resources of one type. The client sends a broker's
// resources to that broker.
func describeResources(s *client.Session, kind kmsg.ConfigResourceType, names []string) (kadm.ResourceConfigs, error) {
	m := kmsg.NewPtrDescribeConfigsRequest()
	m.IncludeSynonyms = true
	for _, name := range names {
		resource := kmsg.NewDescribeConfigsRequestResource()
		resource.ResourceType, resource.ResourceName = kind, name
		m.Resources = append(m.Resources, resource)
	}
	response, err := m.RequestWith(s.Ctx, s.Client)
	if err != nil {
		return nil, err
	}
	var all kadm.ResourceConfigs
	for _, r := range response.Resources {
		described := kadm.ResourceConfig{Name: r.ResourceName, Err: kerr.ErrorForCode(r.ErrorCode), ErrMessage: client.StringOrEmpty(r.ErrorMessage)}
		for _, c := range r.Configs {
			row := kadm.Config{Key: c.Name, Value: c.Value, Sensitive: c.IsSensitive, Source: c.Source}
			for _, synonym := range c.ConfigSynonyms {
				row.Synonyms = append(row.Synonyms, kadm.ConfigSynonym{Key: synonym.Name, Value: synonym.Value, Source: synonym.Source})
			}
			described.Configs = append(described.Configs, row)
		}
		all = append(all, described)
	}
	return all, nil
}

// alterResources changes the configs of resources of one type.
func alterResources(
	s *client.Session, kind kmsg.ConfigResourceType, configs []kadm.AlterConfig, dryRun bool, names []string,
) (kadm.AlterConfigsResponses, error) {
	m := kmsg.NewPtrIncrementalAlterConfigsRequest()
	m.ValidateOnly = dryRun
	for _, name := range names {
		resource := kmsg.NewIncrementalAlterConfigsRequestResource()
		resource.ResourceType, resource.ResourceName = kind, name
		for _, c := range configs {
			row := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
			row.Name, row.Value, row.Op = c.Name, c.Value, kmsg.IncrementalAlterConfigOp(c.Op) // both use the same numbering
			resource.Configs = append(resource.Configs, row)
		}
		m.Resources = append(m.Resources, resource)
	}
	results, err := s.AlterConfigs(m)
	if err != nil {
		return nil, err
	}
	var all kadm.AlterConfigsResponses
	for _, r := range results {
		all = append(all, kadm.AlterConfigsResponse{
			Name: r.ResourceName, Err: kerr.ErrorForCode(r.ErrorCode), ErrMessage: client.StringOrEmpty(r.ErrorMessage),
		})
	}
	return all, nil
}

func checkGroupConfigName(name string) error {
	var all []string
	for _, row := range config.GroupRows() {
		if row.Name == name {
			return nil
		}
		all = append(all, row.Name)
	}
	hint := config.Hint(name, all)
	if slices.Contains(all, "consumer."+name) { // the user typed the consumer's name for the config
		hint = "; the nearest is consumer." + name
	}
	return cli.Usagef("unknown group config %s%s", name, hint)
}

// ShareAutoOffsetReset is the group config that selects where a new share group starts.
const ShareAutoOffsetReset = "share.auto.offset.reset"

// SetShareAutoOffsetReset sets where a share group starts. An empty start restores the default.
func SetShareAutoOffsetReset(s *client.Session, group, start string) error {
	change := kadm.AlterConfig{Op: kadm.SetConfig, Name: ShareAutoOffsetReset, Value: &start}
	if start == "" {
		change = kadm.AlterConfig{Op: kadm.DeleteConfig, Name: ShareAutoOffsetReset}
	}
	responses, err := alterResources(s, kmsg.ConfigResourceTypeGroupConfig, []kadm.AlterConfig{change}, false, []string{group})
	if err != nil {
		return err
	}
	for _, response := range responses {
		if response.Err != nil {
			return fmt.Errorf("%s of group %s: %w", ShareAutoOffsetReset, group, client.BrokerError(response.Err, response.ErrMessage))
		}
	}
	return nil
}
