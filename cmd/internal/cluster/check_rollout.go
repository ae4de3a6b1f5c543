package cluster

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

const checkRolloutHelp = `Checks a planned change of a cluster whose node IDs start at 0, as in a Kubernetes StatefulSet. The
Helm chart runs it before an upgrade. It changes nothing, and prints the hazards that it finds:

  - A broker that the rollout removes still has replicas, or a voter would stop being a controller.
  - A running broker would restart while another is down, out of sync or has corrupt ranges.

An unhealthy cluster passes if the rollout reaches the unhealthy brokers first, so that it can
repair them. The rollout must wait for each broker to catch up. --restart gives its order:

  highest-first   by descending ID
  down-first      the brokers that are down, and then the others by descending ID
  none            no broker restarts

Exit codes: 0 no hazard, 1 failure, 2 usage error, 6 a hazard.
`

const (
	restartHighestFirst = "highest-first"
	restartDownFirst    = "down-first"
	restartNone         = "none"
)

// rollout is a planned change. Afterwards the IDs below brokers run, and those below voters are
// controllers.
type rollout struct {
	brokers, voters int32
	restart         string
}

func prepareCheckRollout(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas cluster check-rollout"
	var f client.ClusterFlags
	var r rollout
	f.Register(p, flags)
	flags.Int32Var(&r.brokers, "brokers", 0, "`number` of brokers after the rollout (required)")
	flags.Int32Var(&r.voters, "voters", 0, "`number` of brokers, from ID 0, that are then controllers (required)")
	flags.StringVar(&r.restart, "restart", restartHighestFirst, "`order` of the restarts")
	return func() int {
		f.ConnTimeout = client.BriefTimeout // a broken broker may hang
		return f.WithSession(path, r.validate(), func(s *client.Session) int {
			status, err := fetchStatus(s.Ctx, s, &f)
			if err != nil {
				return p.Fail(path, err)
			}
			hazards := append(r.removalHazards(status), r.restartHazards(status)...)
			code := p.Print(formatHazards(hazards, f.JSON()))
			if code == cli.ExitOK && len(hazards) > 0 {
				return cli.ExitViolation
			}
			return code
		})
	}
}

func (r rollout) validate() error {
	err := cli.OneOf("restart", r.restart, restartHighestFirst, restartDownFirst, restartNone)
	if r.voters < 1 || r.brokers < r.voters {
		return errors.Join(err, cli.Usagef("--voters and --brokers: got %d and %d, want 1 <= voters <= brokers", r.voters, r.brokers))
	}
	return err
}

func (r rollout) removalHazards(status *clusterStatus) (hazards []string) {
	for _, b := range status.brokers {
		if b.Broker >= r.brokers && b.Replicas > 0 {
			hazards = append(hazards, fmt.Sprintf("broker %d would be removed with %s; first run barnabas cluster reassign --drain %[1]d",
				b.Broker, cli.Pluralize(b.Replicas, "replica")))
		}
	}
	for _, v := range status.voters {
		if v.Voter >= r.voters {
			hazards = append(hazards, fmt.Sprintf("node %d is a voter, but would no longer be a controller", v.Voter))
		}
	}
	return hazards
}

func (r rollout) restartHazards(status *clusterStatus) (hazards []string) {
	var running []int32
	for _, b := range status.brokers {
		if b.Error == "" && b.Broker < r.brokers {
			running = append(running, b.Broker)
		}
	}
	if r.restart == restartNone || len(running) == 0 {
		return nil
	}
	first, problems := slices.Max(running), status.problemsByNode()
	for _, id := range slices.Sorted(maps.Keys(problems)) {
		isReachedFirst := id >= first || r.restart == restartDownFirst && !slices.Contains(running, id)
		if !isReachedFirst {
			hazards = append(hazards, fmt.Sprintf("broker %d would restart while broker %d %s; repair broker %[2]d first", first, id, problems[id]))
		}
	}
	return hazards
}

// problemsByNode describes the most serious problem of each unhealthy node.
func (v *clusterStatus) problemsByNode() map[int32]string {
	problems := make(map[int32]string)
	// An unfinished copy counts too, so that a rollout does not interrupt a reassignment.
	for _, partition := range slices.Concat(v.unhealthy, v.copying) {
		for _, id := range partition.Replicas {
			// Without a leader, the problem lies with the broker that has the records.
			if partition.Leader >= 0 && !slices.Contains(partition.ISR, id) {
				problems[id] = "has replicas that are out of sync"
			}
		}
	}
	for _, voter := range v.voters {
		if voter.State == voterUnresponsive {
			problems[voter.Voter] = "is an unresponsive voter"
		}
	}
	for _, b := range v.brokers {
		switch {
		case b.Error != "":
			problems[b.Broker] = "is down"
		case b.isUnhealthy():
			problems[b.Broker] = "is unhealthy (see barnabas cluster status)"
		}
	}
	return problems
}

func formatHazards(hazards []string, asJSON bool) string {
	switch {
	case asJSON:
		var b strings.Builder
		cli.WriteJSON(&b, map[string]any{"hazards": cli.NonNil(hazards)})
		return b.String()
	case len(hazards) == 0:
		return "no hazards\n"
	}
	return strings.Join(hazards, "\n") + "\n"
}
