package configs

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/internal/cleanup"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

// RemovalHelp is the help on changes that remove records.
const RemovalHelp = `If a change lets retention or compaction remove existing records, the command says which, and asks
for confirmation; without a terminal it needs --yes. --dry-run only prints them.
`

// confirmRemovals prints which records a change makes removable, and asks whether to continue.
// It returns the exit code.
func (c *AlterFlags) confirmRemovals(
	p *cli.Program, path string, s *client.Session, resourceType ResourceType, configs []kadm.AlterConfig, names []string,
) int {
	change := cleanup.Change{Configs: configs}
	switch resourceType {
	case TopicResource:
		change.Topics = names
	case BrokerResource:
		change.Brokers, _ = parseBrokerIDs(names) // the change itself reports an error
	default:
		return cli.ExitOK
	}
	lines, err := change.Removals(s.Ctx, s.Client, time.Now())
	if err != nil {
		lines = []string{fmt.Sprintf("cannot tell which records the change deletes: %v", err)}
	}
	if len(lines) == 0 {
		return cli.ExitOK
	}
	needsConsent := !c.DryRun && !c.Yes
	if needsConsent { // an invalid change deletes nothing, so its error comes instead of the question
		if code := sendAndReport(p, path, s, resourceType, configs, true, names); code != cli.ExitOK {
			return code
		}
	}
	for _, line := range lines {
		p.Logf("%s", line)
	}
	if err := p.Confirm(!needsConsent, "change the configs and let these records be deleted?"); err != nil {
		return p.FailUsage(path, err)
	}
	return cli.ExitOK
}
