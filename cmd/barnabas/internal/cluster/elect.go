package main

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/core/protocol"
)

const clusterElectHelp = `One replica of each partition is its leader, and should be the first one in the list (the preferred leader). After a broker was away, this
command gives its partitions back to it. A cluster does so by itself after a while (leader.imbalance.check.interval.seconds). Without
TOPIC it looks at all topics.

--unclean is for partitions without a leader: the broker or the disk of the last in-sync replica is gone. If that disk may come back, wait
for it, and nothing is lost. --unclean makes another replica the leader, and the records that it lacks are lost for good. It prefers
replicas that still have their disks.

  barnabas cluster elect                        bring all leaders back to their places
  barnabas cluster elect orders:3 --unclean     have partition 3 of orders go on with what is there

Exit codes: 0 done, 1 a partition could not be given a leader, 2 wrong usage, or not confirmed.
`

const clusterElectPath = "barnabas cluster elect"

func prepareClusterElect(p *program, flags *pflag.FlagSet) func() int {
	var f clusterFlags
	f.declare(p, flags)
	unclean := flags.Bool("unclean", false, "have partitions without a leader go on with what is there")
	yes := flags.BoolP("yes", "y", false, "do not ask")
	return func() int {
		wanted, err := partitionsOf(flags.Args())
		if err == nil {
			err = f.check()
		}
		if err != nil {
			return p.misused(clusterElectPath, err)
		}
		if *unclean {
			if err := p.confirm(*yes, "what the new leaders do not have is lost. Elect them?"); err != nil {
				return p.misused(clusterElectPath, err)
			}
		}
		s, err := f.open()
		if err != nil {
			return p.failed(clusterElectPath, err)
		}
		defer s.close()
		if err := p.elect(s, wanted, *unclean, f.json()); err != nil {
			return p.failed(clusterElectPath, err)
		}
		return exitDone
	}
}

// partitionsOf reads TOPIC and TOPIC:PARTITION; a topic without partitions stands for all of its own.
func partitionsOf(words []string) (kadm.TopicsSet, error) {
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
			return nil, usagef("%q: a partition is a number, as in orders:3", word)
		}
		wanted.Add(topic, int32(partition))
	}
	return wanted, nil
}

// electedView is a partition that got a leader, or should have.
type electedView struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Elected   bool   `json:"elected"`
	Error     string `json:"error,omitempty"`
}

// elect asks for the elections, and says what came of them.
func (p *program) elect(s *session, wanted kadm.TopicsSet, unclean, asJSON bool) error {
	for topic, partitions := range wanted {
		if len(partitions) > 0 {
			continue
		}
		known, err := s.admin.ListTopicsWithInternal(s.ctx, topic)
		if err != nil {
			return err
		}
		if known[topic].Err != nil {
			return fmt.Errorf("there is no topic %s", topic)
		}
		wanted.Add(topic, known[topic].Partitions.Numbers()...)
	}
	how := kadm.ElectPreferredReplica
	if unclean {
		how = kadm.ElectLiveReplica
	}
	answer, err := s.admin.ElectLeaders(s.ctx, how, wanted)
	if err != nil {
		return unserved(err, "ElectLeaders")
	}
	elected, refused := 0, 0
	var rows strings.Builder // for JSON; for people a few words on stderr are enough
	for _, topic := range slices.Sorted(maps.Keys(answer)) {
		for _, partition := range slices.Sorted(maps.Keys(answer[topic])) {
			row := answer[topic][partition]
			if row.Err == nil {
				elected++
				writeJSON(&rows, electedView{Topic: topic, Partition: partition, Elected: true})
			} else if code, _ := codeOf(row.Err); code != protocol.ErrElectionNotNeeded {
				p.say("%s[%d]: %v", topic, partition, refusal(row.Err, row.ErrMessage))
				refused++
				writeJSON(&rows, electedView{Topic: topic, Partition: partition, Error: refusal(row.Err, row.ErrMessage).Error()})
			}
		}
	}
	if asJSON {
		if _, err := fmt.Fprint(p.stdout, rows.String()); err != nil {
			return err
		}
	}
	p.say("leaders elected: %d", elected)
	if refused > 0 {
		return fmt.Errorf("%s could not be given a leader", amount(refused, "partition"))
	}
	return nil
}
