package cluster

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/client"
	"barnabas/core/protocol"
)

const electHelp = `One replica of each partition is its leader, and should be the first one in the list (the preferred leader). After a broker was away, this
command gives its partitions back to it. A cluster does so by itself after a while (leader.imbalance.check.interval.seconds). Without
TOPIC it looks at all topics.

--unclean is for partitions without a leader: the broker or the disk of the last in-sync replica is gone. If that disk may come back, wait
for it, and nothing is lost. --unclean makes another replica the leader, and the records that it lacks are lost for good. It prefers
replicas that still have their disks.

  barnabas cluster elect                        bring all leaders back to their places
  barnabas cluster elect orders:3 --unclean     have partition 3 of orders go on with what is there

Exit codes: 0 done, 1 a partition could not be given a leader, 2 wrong usage, or not confirmed.
`

const electPath = "barnabas cluster elect"

func prepareElect(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f client.ClusterFlags
	f.Register(p, flags)
	unclean := flags.Bool("unclean", false, "have partitions without a leader go on with what is there")
	yes := flags.BoolP("yes", "y", false, "do not ask")
	return func() int {
		wanted, err := parseTopicsSet(flags.Args())
		if err == nil {
			err = f.Load()
		}
		if err != nil {
			return p.FailUsage(electPath, err)
		}
		if *unclean {
			if err := p.Confirm(*yes, "what the new leaders do not have is lost. Elect them?"); err != nil {
				return p.FailUsage(electPath, err)
			}
		}
		s, err := f.OpenSession()
		if err != nil {
			return p.Fail(electPath, err)
		}
		defer s.Close()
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
		partition, err := strconv.ParseInt(number, 10, 32)
		if err != nil || partition < 0 {
			return nil, cli.Usagef("%q: a partition is a number, as in orders:3", word)
		}
		wanted.Add(topic, int32(partition))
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
			return fmt.Errorf("there is no topic %s", topic)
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
		return fmt.Errorf("%s could not be given a leader", cli.Pluralize(rejected, "partition"))
	}
	return nil
}
