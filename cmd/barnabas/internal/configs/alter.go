package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
)

// configChange is what the flags say about settings to change.
type configChange struct {
	set, unset, appended, subtracted []string
	dry                              bool
}

func (c *configChange) declare(flags *pflag.FlagSet) {
	flags.StringArrayVarP(&c.set, "set", "s", nil, "give a setting a value, `key=value`, may be repeated")
	flags.StringArrayVar(&c.unset, "unset", nil, "take a setting away, so that the default holds: its `key`, may be repeated")
	flags.StringArrayVar(&c.appended, "append", nil, "add to a setting that is a list, `key=value`")
	flags.StringArrayVar(&c.subtracted, "subtract", nil, "take out of a setting that is a list, `key=value`")
	flags.BoolVar(&c.dry, "dry-run", false, "ask whether it could be done, and change nothing")
}

// alterations reads the flags. known says what is wrong with a name.
func (c *configChange) alterations(known func(name string) error) ([]kadm.AlterConfig, error) {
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
				return nil, usagef("--%s %q is no setting; write key=value", group.flag, nameIn(word))
			}
			if err := known(name); err != nil {
				return nil, err
			}
			value = settingValue(name, value)
			all = append(all, kadm.AlterConfig{Op: group.op, Name: name, Value: &value})
		}
	}
	for _, name := range c.unset {
		if err := known(name); err != nil {
			return nil, err
		}
		all = append(all, kadm.AlterConfig{Op: kadm.DeleteConfig, Name: name})
	}
	return all, nil
}

// resource is a kind of thing that has settings.
type resource int

const (
	topicResource resource = iota
	groupResource
	brokerResource
)

// alterConfigs changes the settings of topics, of groups, or of brokers (no name: of all of them).
func (p *program) alterConfigs(path string, s *session, of resource, configs []kadm.AlterConfig, dry bool, names []string) int {
	answer, err := requestAlteration(s, of, configs, dry, names)
	if err != nil {
		return p.failed(path, unserved(err, "IncrementalAlterConfigs"))
	}
	kind := [...]string{"topic ", "group ", "broker "}[of]
	code := exitDone
	for _, row := range answer {
		name := kind + row.Name
		if row.Name == "" {
			name = "all brokers"
		}
		switch {
		case row.Err != nil:
			code = p.failed(path, fmt.Errorf("%s: %w", name, refusal(row.Err, row.ErrMessage)))
		case row.ErrMessage != "":
			p.say("%s: %s", name, row.ErrMessage)
		}
	}
	return code
}

func requestAlteration(s *session, of resource, configs []kadm.AlterConfig, dry bool, names []string) (kadm.AlterConfigsResponses, error) {
	switch {
	case of == topicResource && dry:
		return s.admin.ValidateAlterTopicConfigs(s.ctx, configs, names...)
	case of == topicResource:
		return s.admin.AlterTopicConfigs(s.ctx, configs, names...)
	case of == groupResource:
		return alterGroupConfigs(s, configs, dry, names)
	}
	ids, err := brokerIDs(names)
	if err != nil {
		return nil, err
	}
	if dry {
		return s.admin.ValidateAlterBrokerConfigs(s.ctx, configs, ids...)
	}
	return s.admin.AlterBrokerConfigs(s.ctx, configs, ids...)
}

const configAlterHelp = `It changes settings of topics (--topic), of groups (--group), of brokers (--broker), or of all brokers (--all-brokers), while they run.
A group need not be there yet.

Exit codes: 0 all were changed, 1 at least one was not (stderr says which and why), 2 wrong usage.
`

func prepareConfigAlter(p *program, flags *pflag.FlagSet) func() int {
	const path = "barnabas config alter"
	var f clusterFlags
	var of resourceFlags
	var change configChange
	f.declareBrokers(p, flags)
	of.declare(flags)
	everyBroker := flags.Bool("all-brokers", false, "of all brokers")
	change.declare(flags)
	return func() int {
		known := func(string) error { return nil } // the brokers know what they have
		switch {
		case len(of.topics) > 0:
			known = knownTopicSetting
		case len(of.groups) > 0:
			known = knownGroupSetting
		}
		configs, err := change.alterations(known)
		if err = errors.Join(f.check(), of.check(), err); err != nil {
			return p.misused(path, err)
		}
		switch named := len(of.topics) + len(of.groups) + len(of.brokers); {
		case named == 0 && !*everyBroker:
			return p.misused(path, usagef("say whose settings: --topic NAME, --group NAME, --broker N or --all-brokers"))
		case named > 0 && *everyBroker:
			return p.misused(path, usagef("--all-brokers goes alone"))
		case len(configs) == 0:
			return p.misused(path, usagef("say what to change: --set key=value or --unset key"))
		}
		s, err := f.open()
		if err != nil {
			return p.failed(path, err)
		}
		defer s.close()
		switch {
		case len(of.topics) > 0:
			return p.alterConfigs(path, s, topicResource, configs, change.dry, of.topics)
		case len(of.groups) > 0:
			return p.alterConfigs(path, s, groupResource, configs, change.dry, of.groups)
		}
		return p.alterConfigs(path, s, brokerResource, configs, change.dry, of.brokers)
	}
}
