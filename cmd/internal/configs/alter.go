package configs

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/change"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

// AlterFlags are the flags that change configs.
type AlterFlags struct {
	change.Flags
	set, unset, appended, subtracted []string
	Yes                              bool
}

// Register declares the flags.
func (c *AlterFlags) Register(p *cli.Program, flags *pflag.FlagSet) {
	c.Flags.Register(p, flags)
	flags.StringArrayVarP(&c.set, "set", "s", nil, "set a config: `key=value` (repeatable)")
	flags.StringArrayVar(&c.unset, "unset", nil, "reset the config `key` to its default (repeatable)")
	flags.StringArrayVar(&c.appended, "append", nil, "add to a list config: `key=value`")
	flags.StringArrayVar(&c.subtracted, "subtract", nil, "remove from a list config: `key=value`")
	flags.BoolVarP(&c.Yes, "yes", "y", false, "do not ask for confirmation")
}

// Parse converts the flags to alterations. checkName validates each config name.
func (c *AlterFlags) Parse(checkName func(name string) error) ([]kadm.AlterConfig, error) {
	var all []kadm.AlterConfig
	for _, group := range []struct {
		flag  string
		words []string
		op    kadm.IncrementalOp
	}{
		{"set", c.set, kadm.SetConfig},
		{"append", c.appended, kadm.AppendConfig},
		{"subtract", c.subtracted, kadm.SubtractConfig},
	} {
		for _, word := range group.words {
			name, value, found := strings.Cut(word, "=")
			if !found {
				return nil, cli.Usagef("--%s %q: want key=value", group.flag, cli.RedactAfterName(word))
			}
			if err := checkName(name); err != nil {
				return nil, err
			}
			value = cli.NormalizeConfigValue(name, value)
			all = append(all, kadm.AlterConfig{Op: group.op, Name: name, Value: &value})
		}
	}
	for _, name := range c.unset {
		if err := checkName(name); err != nil {
			return nil, err
		}
		all = append(all, kadm.AlterConfig{Op: kadm.DeleteConfig, Name: name})
	}
	for i, c := range all {
		if slices.ContainsFunc(all[:i], func(other kadm.AlterConfig) bool { return other.Name == c.Name }) {
			return nil, cli.Usagef("config %s is named more than once", c.Name)
		}
	}
	return all, nil
}

const alterHelp = `Changes the configs of topics (--topic), groups (--group), brokers (--broker) or all brokers
(--all-brokers) without a restart. A group does not have to exist yet. The command prints what has
changed. If one change is invalid, none is applied.

` + RemovalHelp + `
With --loggers, the configs are log levels, such as --set root=DEBUG or --set replica=WARN. They
last until the broker restarts, and --all-brokers changes each running broker. A logger without its
own level follows root. The change needs AlterConfigs on the cluster. For a dedicated controller,
use kafka-configs --bootstrap-controller --entity-type broker-loggers, which needs ClusterAction.

Exit codes: 0 success, 1 at least one change failed (see stderr), 2 usage error or not confirmed.
`

func prepareAlter(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas config alter"
	var f AlterFlags
	var resources resourceFlags
	f.Register(p, flags)
	resources.register(flags)
	allBrokers := flags.Bool("all-brokers", false, "change the cluster-wide default of all brokers")
	return func() int {
		checkName := func(string) error { return nil } // brokers validate their own config names
		switch {
		case len(resources.topics) > 0:
			checkName = CheckTopicConfigName
		case len(resources.groups) > 0:
			checkName = checkGroupConfigName
		}
		configs, err := f.Parse(checkName)
		if err = errors.Join(f.Load(), resources.validate(), err); err != nil {
			return p.FailUsage(path, err)
		}
		switch named := len(resources.topics) + len(resources.groups) + len(resources.brokers); {
		case named == 0 && !*allBrokers:
			return p.FailUsage(path, cli.Usagef("specify a resource: --topic NAME, --group NAME, --broker N or --all-brokers"))
		case named > 0 && *allBrokers:
			return p.FailUsage(path, cli.Usagef("--all-brokers cannot be used with --topic, --group or --broker"))
		case len(configs) == 0:
			return p.FailUsage(path, cli.Usagef("specify a change: --set key=value or --unset key"))
		}
		s, err := f.OpenSession()
		if err != nil {
			return p.Fail(path, err)
		}
		defer s.Close()
		a := Alteration{Configs: configs}
		if a.Type, a.Names, err = resources.resolve(s); err != nil {
			return p.Fail(path, err)
		}
		var plan change.Plan
		f.AddTo(&plan, p, s, a)
		return f.Run(path, plan)
	}
}

// resolve returns the distinct resources that the flags select. Without a name, those are the loggers
// of all running brokers, or else the cluster-wide default.
func (r *resourceFlags) resolve(s *client.Session) (kind kmsg.ConfigResourceType, names []string, err error) {
	ids, _ := parseBrokerIDs(r.brokers) // checked by validate
	for _, id := range ids {
		names = append(names, fmt.Sprint(id))
	}
	kind = kmsg.ConfigResourceTypeBroker
	switch {
	case len(r.topics) > 0:
		kind, names = kmsg.ConfigResourceTypeTopic, r.topics
	case len(r.groups) > 0:
		kind, names = kmsg.ConfigResourceTypeGroupConfig, r.groups
	case r.loggers:
		kind = kmsg.ConfigResourceTypeBrokerLogger
		names, err = brokersOrAll(s, names)
	case len(names) == 0:
		names = []string{""}
	}
	return kind, slices.Compact(slices.Sorted(slices.Values(names))), err
}
