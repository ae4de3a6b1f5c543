package cluster

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/protocol"
)

const electHelp = `The preferred leader of a partition is its first replica. This command moves leadership back to the
preferred leaders, for example after a broker restart. The cluster also does so automatically
(leader.imbalance.check.interval.seconds). Without TOPIC, it applies to all topics.

--unclean is for partitions that have no leader because the broker or disk of the last in-sync
replica is lost. It elects an out-of-sync replica, preferring one that still has its disk, and the
records which that replica lacks are lost permanently. If the lost disk may come back, wait for it
instead. The command first lists these partitions, and where the log of each running replica ends.

  barnabas cluster elect                        elect all preferred leaders
  barnabas cluster elect orders:3 --unclean     bring partition 3 of orders online, losing data

Exit codes: 0 success, 1 an election failed, 2 usage error or not confirmed.
`

const electPath = "barnabas cluster elect"

func prepareElect(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f client.ClusterFlags
	f.Register(p, flags)
	unclean := flags.Bool("unclean", false, "elect out-of-sync replicas for partitions without a leader")
	yes := flags.BoolP("yes", "y", false, "do not ask for confirmation")
	return func() int {
		wanted, err := parseTopicsSet(flags.Args())
		if err == nil {
			err = f.Load()
		}
		if err != nil {
			return p.FailUsage(electPath, err)
		}
		s, err := f.OpenSession()
		if err != nil {
			return p.Fail(electPath, err)
		}
		defer s.Close()
		if *unclean {
			if err := showUncleanLosses(p, s, wanted); err != nil {
				return p.Fail(electPath, err)
			}
			if err := s.Confirm(*yes, "elect out-of-sync leaders and lose the records that they lack?"); err != nil {
				return p.FailUsage(electPath, err)
			}
		}
		if err := electLeaders(p, s, wanted, *unclean, f.JSON()); err != nil {
			return p.Fail(electPath, err)
		}
		return cli.ExitOK
	}
}

// parseTopicsSet parses TOPIC and TOPIC:PARTITION arguments. A topic without partitions selects all
// of them.
func parseTopicsSet(words []string) (kadm.TopicsSet, error) {
	if len(words) == 0 {
		return nil, nil
	}
	wanted := make(kadm.TopicsSet)
	for _, word := range words {
		topic, number, one := strings.Cut(word, ":")
		if !one {
			wanted.Add(topic)
			continue
		}
		partition, err := cli.ParseID(number)
		if err != nil {
			return nil, cli.Usagef("%q: the partition must be a number, as in orders:3", word)
		}
		wanted.Add(topic, partition)
	}
	return wanted, nil
}

// electionResult is the JSON form of one partition's election.
type electionResult struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Elected   bool   `json:"elected"`
	Error     string `json:"error,omitempty"`
}

// electLeaders requests the elections and reports their results.
func electLeaders(p *cli.Program, s *client.Session, wanted kadm.TopicsSet, unclean, asJSON bool) error {
	for topic, partitions := range wanted {
		if len(partitions) > 0 {
			continue
		}
		known, err := s.Admin.ListTopicsWithInternal(s.Ctx, topic)
		if err != nil {
			return err
		}
		if known[topic].Err != nil {
			return fmt.Errorf("topic %q does not exist", topic)
		}
		wanted.Add(topic, known[topic].Partitions.Numbers()...)
	}
	electionType := kadm.ElectPreferredReplica
	if unclean {
		electionType = kadm.ElectLiveReplica
	}
	response, err := s.Admin.ElectLeaders(s.Ctx, electionType, wanted)
	if err != nil {
		return client.ExplainUnsupported(err, "ElectLeaders")
	}
	elected, rejected := 0, 0
	var rows strings.Builder // JSON output only; otherwise a summary on stderr is enough
	for _, topic := range slices.Sorted(maps.Keys(response)) {
		for _, partition := range slices.Sorted(maps.Keys(response[topic])) {
			row := response[topic][partition]
			if row.Err == nil {
				elected++
				cli.WriteJSON(&rows, electionResult{Topic: topic, Partition: partition, Elected: true})
			} else if code, _ := client.ErrorCode(row.Err); code != protocol.ErrElectionNotNeeded {
				p.Logf("%s[%d]: %v", topic, partition, client.BrokerError(row.Err, row.ErrMessage))
				rejected++
				cli.WriteJSON(&rows, electionResult{Topic: topic, Partition: partition, Error: client.BrokerError(row.Err, row.ErrMessage).Error()})
			}
		}
	}
	if asJSON {
		if _, err := fmt.Fprint(p.Stdout, rows.String()); err != nil {
			return err
		}
	}
	p.Logf("leaders elected: %d", elected)
	if rejected > 0 {
		return fmt.Errorf("the election failed for %s", cli.Pluralize(rejected, "partition"))
	}
	return nil
}
