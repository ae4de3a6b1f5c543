package main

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

	"barnabas/core/config"
)

const configDescribeHelp = `It asks brokers for the settings in force, of topics (--topic), of groups (--group), or of brokers (--broker; without any, of all brokers).
SOURCE says where a value comes from, in Kafka's words: DYNAMIC_TOPIC_CONFIG the topic was given it, STATIC_BROKER_CONFIG
the broker was started with it, DEFAULT_CONFIG nobody said anything else. Words without a flag name single settings.

With --output json there is an object a line, with all places the value could come from, in falling order of precedence.

Exit codes: 0 done, 1 could not be asked, 2 wrong usage.
`

// resourceFlags say whose settings are meant.
type resourceFlags struct{ topics, groups, brokers []string }

func (r *resourceFlags) declare(flags *pflag.FlagSet) {
	flags.StringSliceVarP(&r.topics, "topic", "t", nil, "of this `topic`, may be repeated")
	flags.StringSliceVarP(&r.groups, "group", "g", nil, "of this `group`, may be repeated")
	flags.StringSliceVar(&r.brokers, "broker", nil, "of this `broker`, by its number, may be repeated")
}

func (r *resourceFlags) check() error {
	kinds := 0
	for _, names := range [][]string{r.topics, r.groups, r.brokers} {
		kinds += min(len(names), 1)
	}
	if kinds > 1 {
		return usagef("--topic, --group and --broker do not go together: ask twice")
	}
	_, err := brokerIDs(r.brokers)
	return err
}

// brokerIDs reads the names of brokers, which are numbers.
func brokerIDs(names []string) ([]int32, error) {
	var ids []int32
	for _, name := range names {
		n, err := strconv.ParseInt(name, 10, 32)
		if err != nil || n < 0 {
			return nil, usagef("%q is no broker: give its number, as barnabas cluster status shows it", name)
		}
		ids = append(ids, int32(n))
	}
	return ids, nil
}

func prepareConfigDescribe(p *program, flags *pflag.FlagSet) func() int {
	const path = "barnabas config describe"
	var f clusterFlags
	var of resourceFlags
	f.declare(p, flags)
	of.declare(flags)
	given := flags.Bool("given", false, "only what is not a default")
	return func() int {
		if err := errors.Join(f.check(), of.check()); err != nil {
			return p.misused(path, err)
		}
		s, err := f.open()
		if err != nil {
			return p.failed(path, err)
		}
		defer s.close()
		rows, err := describeConfigs(s, &of)
		if err != nil {
			return p.failed(path, err)
		}
		if rows, err = pickSettings(rows, flags.Args(), *given); err != nil {
			return p.failed(path, err)
		}
		return p.print(showSettings(rows, f.json()))
	}
}

// settingRow is a setting in force.
type settingRow struct {
	Topic    string         `json:"topic,omitempty"`
	Group    string         `json:"group,omitempty"`
	Broker   string         `json:"broker,omitempty"`
	Setting  string         `json:"setting"`
	Value    *string        `json:"value"` // null: a secret, or none
	Source   string         `json:"source"`
	Synonyms []settingPlace `json:"synonyms"`
	secret   bool
}

// settingPlace is one of the places a value could come from.
type settingPlace struct {
	Setting string  `json:"setting"`
	Value   *string `json:"value"`
	Source  string  `json:"source"`
}

func describeConfigs(s *session, of *resourceFlags) ([]settingRow, error) {
	var answer kadm.ResourceConfigs
	var err error
	switch {
	case len(of.topics) > 0:
		answer, err = s.admin.DescribeTopicConfigs(s.ctx, of.topics...)
	case len(of.groups) > 0:
		answer, err = describeGroupConfigs(s, of.groups)
	default:
		ids, _ := brokerIDs(of.brokers)
		if len(ids) == 0 {
			brokers, err := s.admin.ListBrokers(s.ctx)
			if err != nil {
				return nil, err
			}
			ids = brokers.NodeIDs()
		}
		answer, err = s.admin.DescribeBrokerConfigs(s.ctx, ids...)
	}
	if err != nil {
		return nil, unknownBroker(err)
	}
	slices.SortFunc(answer, func(a, b kadm.ResourceConfig) int { return strings.Compare(a.Name, b.Name) })
	var rows []settingRow
	for i := range answer {
		if answer[i].Err != nil {
			return nil, fmt.Errorf("%s: %w", answer[i].Name, refusal(answer[i].Err, answer[i].ErrMessage))
		}
		rows = append(rows, settingRows(&answer[i], of)...)
	}
	return rows, nil
}

func settingRows(told *kadm.ResourceConfig, of *resourceFlags) []settingRow {
	var rows []settingRow
	for _, c := range told.Configs {
		row := settingRow{Setting: c.Key, Value: c.Value, Source: c.Source.String(), Synonyms: []settingPlace{}, secret: c.Sensitive}
		switch {
		case len(of.topics) > 0:
			row.Topic = told.Name
		case len(of.groups) > 0:
			row.Group = told.Name
		default:
			row.Broker = told.Name
		}
		for _, synonym := range c.Synonyms {
			row.Synonyms = append(row.Synonyms, settingPlace{synonym.Key, synonym.Value, synonym.Source.String()})
		}
		rows = append(rows, row)
	}
	slices.SortStableFunc(rows, func(a, b settingRow) int { return strings.Compare(a.Setting, b.Setting) })
	return rows
}

// pickSettings leaves the settings of these names, and of these what is given. A name that nothing has is an error.
func pickSettings(rows []settingRow, names []string, given bool) ([]settingRow, error) {
	there := make(map[string]bool)
	for _, row := range rows {
		there[row.Setting] = true
	}
	for _, name := range names {
		if !there[name] && len(there) > 0 {
			return nil, fmt.Errorf("there is no setting %s%s", name, config.Hint(name, slices.Sorted(maps.Keys(there))))
		}
	}
	return slices.DeleteFunc(rows, func(row settingRow) bool {
		return len(names) > 0 && !slices.Contains(names, row.Setting) ||
			given && row.Source == kmsg.ConfigSourceDefaultConfig.String()
	}), nil
}

func showSettings(rows []settingRow, asJSON bool) string {
	var b strings.Builder
	if asJSON {
		for _, row := range rows {
			writeJSON(&b, row)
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
		case row.secret:
			value = "[hidden]"
		case row.Value != nil:
			value = *row.Value
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n",
			escapeControls(row.Topic+row.Group+row.Broker), escapeControls(row.Setting), escapeControls(value), row.Source)
	}
	_ = table.Flush()
	return b.String()
}
