package configs

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/change"
	"barnabas/cmd/internal/cleanup"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

// RemovalHelp is the help on changes that remove records.
const RemovalHelp = `If a change lets retention or compaction remove existing records, the command says which, and asks
for confirmation; without a terminal it needs --yes. --dry-run only prints them.
`

// Alteration is a change of the configs of resources of one type.
type Alteration struct {
	Type    kmsg.ConfigResourceType
	Names   []string // for brokers, "" is the cluster-wide default
	Configs []kadm.AlterConfig
}

// resource returns one of the resources that a changes.
func (a Alteration) resource(name string) change.Resource {
	switch {
	case a.Type == kmsg.ConfigResourceTypeTopic:
		return change.Named("topic", name)
	case a.Type == kmsg.ConfigResourceTypeGroupConfig:
		return change.Named("group", name)
	case a.Type == kmsg.ConfigResourceTypeBrokerLogger:
		return change.Resource{Kind: "broker-loggers", Name: name, Label: "broker " + name}
	case name == "":
		return change.Resource{Kind: "all-brokers", Label: "all brokers"}
	}
	return change.Named("broker", name)
}

// AddTo adds a step for each resource to a plan, and a confirmation if records would be removed.
func (c *AlterFlags) AddTo(plan *change.Plan, p *cli.Program, s *client.Session, a Alteration) {
	if len(a.Names) == 0 || len(a.Configs) == 0 {
		return
	}
	differences := a.Differences(s)
	for _, name := range a.Names {
		plan.Steps = append(plan.Steps, change.Step{
			Differences: differences[name],
			Validate:    func() error { return a.send(p, s, name, true, c.IsDryRun) },
			Apply:       func() error { return a.send(p, s, name, false, true) },
		})
	}
	if lines := a.onlyDiffering(differences).removals(s); len(lines) > 0 {
		plan.Warnings = append(plan.Warnings, lines...)
		plan.Confirmations = append(plan.Confirmations, func() error {
			return p.Confirm(c.Yes, "change the configs and let these records be deleted?")
		})
	}
}

// send alters one resource. A message in a successful result is a warning.
func (a Alteration) send(p *cli.Program, s *client.Session, name string, validatesOnly, logsWarning bool) error {
	rows, err := alterResources(s, a.Type, a.Configs, validatesOnly, []string{name})
	if err != nil {
		return fmt.Errorf("%s: %w", a.resource(name), change.RequestError(client.ExplainUnsupported(err, "IncrementalAlterConfigs")))
	}
	for _, row := range rows {
		switch {
		case row.Err != nil && strings.HasPrefix(row.ErrMessage, "unknown broker"):
			return fmt.Errorf("%s: %w", a.resource(name), client.ErrUnknownBroker)
		case row.Err != nil:
			return fmt.Errorf("%s: %w", a.resource(name), client.BrokerError(row.Err, row.ErrMessage))
		case row.ErrMessage != "" && logsWarning:
			p.Logf("%s: %s", a.resource(name), row.ErrMessage)
		}
	}
	return nil
}

// onlyDiffering leaves out the resources and configs that already have the stated values. They remove
// no records, so a repeated command needs neither a confirmation nor a response from every broker.
func (a Alteration) onlyDiffering(differences map[string][]change.Difference) Alteration {
	differs := make(map[string]bool) // by config
	for _, ofResource := range differences {
		for _, d := range ofResource {
			differs[d.Setting] = true
		}
	}
	a.Names = slices.DeleteFunc(slices.Clone(a.Names), func(name string) bool { return len(differences[name]) == 0 })
	a.Configs = slices.DeleteFunc(slices.Clone(a.Configs), func(c kadm.AlterConfig) bool { return !differs[c.Name] })
	return a
}

// removals describes the records that the change makes removable.
func (a Alteration) removals(s *client.Session) []string {
	c := cleanup.Change{Configs: a.Configs}
	switch {
	case a.Type == kmsg.ConfigResourceTypeTopic:
		c.Topics = a.Names
	case a.Type != kmsg.ConfigResourceTypeBroker:
		return nil
	case !slices.Contains(a.Names, ""):
		c.Brokers, _ = parseBrokerIDs(a.Names) // checked with the flags
	}
	lines, err := c.Removals(s.Ctx, s.Client, time.Now())
	if err != nil {
		return []string{fmt.Sprintf("cannot tell which records the change deletes: %v", err)}
	}
	return lines
}
