package configs

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/config"
)

const describeHelp = `Shows the effective configs of topics (--topic), groups (--group) or brokers (--broker; by default
all brokers). CONFIG arguments select individual configs. --loggers shows the brokers' log levels.

SOURCE is Kafka's name for the origin of a value: DYNAMIC_TOPIC_CONFIG for a topic override,
STATIC_BROKER_CONFIG for the broker's startup config, and DEFAULT_CONFIG for the default.

--output json prints one object per line, with all sources of the value in decreasing order of
precedence.

Exit codes: 0 success, 1 failure or a broker is offline, 2 usage error.
`

// resourceFlags select the topics, groups or brokers whose configs are read or changed.
type resourceFlags struct {
	topics, groups, brokers []string
	loggers                 bool // the brokers' log levels instead of their configs
}

func (r *resourceFlags) register(flags *pflag.FlagSet) {
	flags.StringSliceVarP(&r.topics, "topic", "t", nil, "topic `name` (repeatable)")
	flags.StringSliceVarP(&r.groups, "group", "g", nil, "group `name` (repeatable)")
	flags.StringSliceVar(&r.brokers, "broker", nil, "broker `id` (repeatable)")
	flags.BoolVar(&r.loggers, "loggers", false, "the log levels of brokers instead of their configs")
}

func (r *resourceFlags) validate() error {
	kinds := 0
	for _, names := range [][]string{r.topics, r.groups, r.brokers} {
		kinds += min(len(names), 1)
	}
	if kinds > 1 {
		return cli.Usagef("--topic, --group and --broker cannot be used together")
	}
	if r.loggers && len(r.topics)+len(r.groups) > 0 {
		return cli.Usagef("--loggers cannot be used with --topic or --group")
	}
	_, err := parseBrokerIDs(r.brokers)
	return err
}

func parseBrokerIDs(names []string) ([]int32, error) {
	var ids []int32
	for _, name := range names {
		n, err := strconv.ParseInt(name, 10, 32)
		if err != nil || n < 0 {
			return nil, cli.Usagef("%q is not a broker ID; barnabas cluster status lists the brokers", name)
		}
		ids = append(ids, int32(n))
	}
	return ids, nil
}

func prepareDescribe(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas config describe"
	var f client.ClusterFlags
	var resources resourceFlags
	f.Register(p, flags)
	resources.register(flags)
	given := flags.Bool("overrides", false, "show only values that are not defaults")
	return func() int {
		if err := errors.Join(f.Load(), resources.validate()); err != nil {
			return p.FailUsage(path, err)
		}
		s, err := f.OpenSession()
		if err != nil {
			return p.Fail(path, err)
		}
		defer s.Close()
		rows, err := describeConfigs(s, &resources)
		if err != nil {
			return p.Fail(path, err)
		}
		if rows, err = filterConfigs(rows, flags.Args(), *given); err != nil {
			return p.Fail(path, err)
		}
		code := p.Print(formatConfigs(rows, f.JSON()))
		if isAllBrokers := len(resources.topics)+len(resources.groups)+len(resources.brokers) == 0; isAllBrokers {
			if err := s.Admin.CheckAllBrokersAreLive(s.Ctx); err != nil {
				return p.Fail(path, client.IncompleteList(err))
			}
		}
		return code
	}
}

// configEntry is the effective value of one config.
type configEntry struct {
	Topic     string          `json:"topic,omitempty"`
	Group     string          `json:"group,omitempty"`
	Broker    string          `json:"broker,omitempty"`
	Name      string          `json:"setting"`
	Value     *string         `json:"value"` // null if sensitive or unset
	Source    string          `json:"source"`
	Synonyms  []configSynonym `json:"synonyms"`
	sensitive bool
}

// configSynonym is one of the sources that a config's value can come from.
type configSynonym struct {
	Name   string  `json:"setting"`
	Value  *string `json:"value"`
	Source string  `json:"source"`
}

func describeConfigs(s *client.Session, resources *resourceFlags) ([]configEntry, error) {
	var response kadm.ResourceConfigs
	var err error
	switch {
	case len(resources.topics) > 0:
		response, err = s.Admin.DescribeTopicConfigs(s.Ctx, resources.topics...)
	case len(resources.groups) > 0:
		response, err = DescribeGroups(s, resources.groups)
	default:
		response, err = describeBrokers(s, resources)
	}
	if err != nil {
		return nil, client.ExplainUnknownBroker(err)
	}
	slices.SortFunc(response, func(a, b kadm.ResourceConfig) int { return strings.Compare(a.Name, b.Name) })
	var rows []configEntry
	for i := range response {
		if response[i].Err != nil {
			return nil, fmt.Errorf("%s: %w", response[i].Name, client.BrokerError(response[i].Err, response[i].ErrMessage))
		}
		rows = append(rows, configEntries(&response[i], resources)...)
	}
	return rows, nil
}

func describeBrokers(s *client.Session, resources *resourceFlags) (kadm.ResourceConfigs, error) {
	names, err := brokersOrAll(s, resources.brokers)
	if err != nil {
		return nil, err
	}
	if resources.loggers {
		return describeResources(s, kmsg.ConfigResourceTypeBrokerLogger, names)
	}
	ids, _ := parseBrokerIDs(names)
	return s.Admin.DescribeBrokerConfigs(s.Ctx, ids...)
}

// brokersOrAll returns the given broker IDs, or those of all running brokers if there are none.
func brokersOrAll(s *client.Session, names []string) ([]string, error) {
	if len(names) > 0 {
		return names, nil
	}
	brokers, err := s.Admin.ListBrokers(s.Ctx)
	for _, id := range brokers.NodeIDs() {
		names = append(names, strconv.Itoa(int(id)))
	}
	return names, err
}

func configEntries(described *kadm.ResourceConfig, resources *resourceFlags) []configEntry {
	var rows []configEntry
	ignored := config.IgnoredConfigs()
	// A Barnabas broker also describes the Kafka configs that it ignores. They are not effective.
	isBarnabasBroker := slices.ContainsFunc(described.Configs, func(c kadm.Config) bool { return c.Key == "durability" })
	for _, c := range described.Configs {
		isDynamic := c.Source != kmsg.ConfigSourceDefaultConfig && c.Source != kmsg.ConfigSourceStaticBrokerConfig
		if isBarnabasBroker && !isDynamic && slices.Contains(ignored, c.Key) {
			continue
		}
		row := configEntry{Name: c.Key, Value: c.Value, Source: c.Source.String(), Synonyms: []configSynonym{}, sensitive: c.Sensitive}
		switch {
		case len(resources.topics) > 0:
			row.Topic = described.Name
		case len(resources.groups) > 0:
			row.Group = described.Name
		default:
			row.Broker = described.Name
		}
		for _, synonym := range c.Synonyms {
			row.Synonyms = append(row.Synonyms, configSynonym{synonym.Key, synonym.Value, synonym.Source.String()})
		}
		rows = append(rows, row)
	}
	slices.SortStableFunc(rows, func(a, b configEntry) int { return strings.Compare(a.Name, b.Name) })
	return rows
}

// filterConfigs keeps the named configs, or all if there are no names. With given it drops
// defaults. An unknown name is an error.
func filterConfigs(rows []configEntry, names []string, given bool) ([]configEntry, error) {
	existing := make(map[string]bool)
	for _, row := range rows {
		existing[row.Name] = true
	}
	for _, name := range names {
		if !existing[name] && len(existing) > 0 {
			return nil, fmt.Errorf("unknown config %s%s", name, config.Hint(name, slices.Sorted(maps.Keys(existing))))
		}
	}
	return slices.DeleteFunc(rows, func(row configEntry) bool {
		return len(names) > 0 && !slices.Contains(names, row.Name) ||
			given && row.Source == kmsg.ConfigSourceDefaultConfig.String()
	}), nil
}

func formatConfigs(rows []configEntry, asJSON bool) string {
	var b strings.Builder
	if asJSON {
		for _, row := range rows {
			cli.WriteJSON(&b, row)
		}
		return b.String()
	}
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	kind := "BROKER"
	switch {
	case len(rows) > 0 && rows[0].Topic != "":
		kind = "TOPIC"
	case len(rows) > 0 && rows[0].Group != "":
		kind = "GROUP"
	}
	fmt.Fprintf(table, "%s\tSETTING\tVALUE\tSOURCE\n", kind)
	for _, row := range rows {
		value := "-"
		switch {
		case row.sensitive:
			value = "[hidden]"
		case row.Value != nil:
			value = *row.Value
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n",
			cli.EscapeControls(row.Topic+row.Group+row.Broker), cli.EscapeControls(row.Name), cli.EscapeControls(value), row.Source)
	}
	_ = table.Flush()
	return b.String()
}
