package configs

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

// AlterFlags are the flags that change configs.
type AlterFlags struct {
	set, unset, appended, subtracted []string
	DryRun, Yes                      bool
}

// Register declares the flags.
func (c *AlterFlags) Register(flags *pflag.FlagSet) {
	flags.StringArrayVarP(&c.set, "set", "s", nil, "set a config: `key=value` (repeatable)")
	flags.StringArrayVar(&c.unset, "unset", nil, "reset the config `key` to its default (repeatable)")
	flags.StringArrayVar(&c.appended, "append", nil, "add to a list config: `key=value`")
	flags.StringArrayVar(&c.subtracted, "subtract", nil, "remove from a list config: `key=value`")
	flags.BoolVar(&c.DryRun, "dry-run", false, "validate the request without changing anything")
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
	return all, nil
}

// ResourceType is the kind of resource that a config belongs to.
type ResourceType int

// The resource types that Alter supports.
const (
	TopicResource ResourceType = iota
	GroupResource
	BrokerResource
	loggerResource
)

// Alter changes the configs of the named resources and returns the exit code. For brokers, no names
// selects the cluster-wide default.
func (c *AlterFlags) Alter(p *cli.Program, path string, s *client.Session, resourceType ResourceType, configs []kadm.AlterConfig, names []string) int {
	if code := c.confirmRemovals(p, path, s, resourceType, configs, names); code != cli.ExitOK {
		return code
	}
	return sendAndReport(p, path, s, resourceType, configs, c.DryRun, names)
}

func sendAndReport(p *cli.Program, path string, s *client.Session, resourceType ResourceType, configs []kadm.AlterConfig, dryRun bool, names []string) int {
	response, err := sendAlterRequest(s, resourceType, configs, dryRun, names)
	if err != nil {
		return p.Fail(path, client.ExplainUnsupported(err, "IncrementalAlterConfigs"))
	}
	kind := [...]string{"topic ", "group ", "broker ", "broker "}[resourceType]
	code := cli.ExitOK
	for _, row := range response {
		name := kind + row.Name
		if row.Name == "" {
			name = "all brokers"
		}
		switch {
		case row.Err != nil && strings.HasPrefix(row.ErrMessage, "unknown broker"):
			code = p.Fail(path, fmt.Errorf("%s: %w", name, client.ErrUnknownBroker))
		case row.Err != nil:
			code = p.Fail(path, fmt.Errorf("%s: %w", name, client.BrokerError(row.Err, row.ErrMessage)))
		case row.ErrMessage != "":
			p.Logf("%s: %s", name, row.ErrMessage)
		}
	}
	return code
}

func sendAlterRequest(s *client.Session, resourceType ResourceType, configs []kadm.AlterConfig, dryRun bool, names []string) (kadm.AlterConfigsResponses, error) {
	switch {
	case resourceType == TopicResource && dryRun:
		return s.Admin.ValidateAlterTopicConfigs(s.Ctx, configs, names...)
	case resourceType == TopicResource:
		return s.Admin.AlterTopicConfigs(s.Ctx, configs, names...)
	case resourceType == GroupResource:
		return alterResources(s, kmsg.ConfigResourceTypeGroupConfig, configs, dryRun, names)
	case resourceType == loggerResource:
		names, err := brokersOrAll(s, names)
		if err != nil {
			return nil, err
		}
		return alterResources(s, kmsg.ConfigResourceTypeBrokerLogger, configs, dryRun, names)
	}
	ids, err := parseBrokerIDs(names)
	if err != nil {
		return nil, err
	}
	names = nil
	for _, id := range ids {
		names = append(names, fmt.Sprint(id))
	}
	if len(ids) == 0 {
		names = []string{""}
	}
	return alterResources(s, kmsg.ConfigResourceTypeBroker, configs, dryRun, names)
}

const alterHelp = `Changes the configs of topics (--topic), groups (--group), brokers (--broker) or all brokers
(--all-brokers) without a restart. A group does not have to exist yet.

` + RemovalHelp + `
With --loggers, the configs are log levels, such as --set root=DEBUG or --set replica=WARN. They
last until the broker restarts, and --all-brokers changes each running broker. A logger without its
own level follows root. The change needs AlterConfigs on the cluster. For a dedicated controller,
use kafka-configs --bootstrap-controller --entity-type broker-loggers, which needs ClusterAction.

Exit codes: 0 success, 1 at least one change failed (see stderr), 2 usage error or not confirmed.
`

func prepareAlter(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas config alter"
	var f client.ClusterFlags
	var resources resourceFlags
	var change AlterFlags
	f.RegisterConnection(p, flags)
	resources.register(flags)
	allBrokers := flags.Bool("all-brokers", false, "change the cluster-wide default of all brokers")
	change.Register(flags)
	return func() int {
		checkName := func(string) error { return nil } // brokers validate their own config names
		switch {
		case len(resources.topics) > 0:
			checkName = CheckTopicConfigName
		case len(resources.groups) > 0:
			checkName = checkGroupConfigName
		}
		configs, err := change.Parse(checkName)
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
		switch {
		case len(resources.topics) > 0:
			return change.Alter(p, path, s, TopicResource, configs, resources.topics)
		case len(resources.groups) > 0:
			return change.Alter(p, path, s, GroupResource, configs, resources.groups)
		case resources.loggers:
			return change.Alter(p, path, s, loggerResource, configs, resources.brokers)
		}
		return change.Alter(p, path, s, BrokerResource, configs, resources.brokers)
	}
}
