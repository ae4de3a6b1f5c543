package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core"
	"barnabas/core/protocol"
)

const acceptLossHelp = `Gives up the records that block replicas of the named partitions, or of all. It applies to three states
that barnabas cluster status reports:

  no-copy     The offsets are corrupt or unreadable, and no replica has a usable copy. Each corrupt
              replica lists them. They become a gap that consumers and followers pass, and the
              replicas copy all other records from each other. In a compacted topic, a key whose
              newest record was lost has its previous value again, if compaction has kept that. A
              transaction keeps its outcome, without the lost records.
  set-aside   The leader lacks the records, and the replica has no room for a copy. It deletes them,
              and follows the leader.
  store-recovery
              After an unclean election or a recovery, the leader cannot read the object store, or
              the store contradicts its log. It continues at its own end at once, and gives the
              offsets of any later uploaded records to new ones.

The command prints the offsets and asks for confirmation; without a terminal it needs --yes.
--dry-run only prints them. In the first two states, each broker then tries once more to keep the
records, and otherwise discards them in the background, which for no-copy waits until all replicas
run. If the state remains after a restart, repeat the command. The records cannot be recovered
afterward, so copy the data directory if you may need them.

For no-copy, each broker needs space for a copy of the segment. In a compacted topic, it needs up to
the size of the partition's largest replica. There, a deleted key can return, and transactional
records that only a lagging replica has may be given up too. The list also has the offsets of purged
tombstones that may have applied to another replica's copy.

It needs Describe on the cluster, and Delete on the topics.

Exit codes: 0 accepted or nothing to accept, 1 a broker is unreachable, rejected the request or has
more than the 1,000 ranges that it lists at a time, or a repair must first hear from all replicas,
2 usage error or not confirmed.
`

const acceptLossPath = "barnabas cluster accept-loss"

// pendingLoss is a range that one replica would give up.
type pendingLoss struct {
	Broker    int32  `json:"broker"`
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	State     string `json:"state"`
	lossRange

	address string
}

func prepareAcceptLoss(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f client.ClusterFlags
	f.Register(p, flags)
	dryRun := flags.Bool("dry-run", false, "print the offsets without giving them up")
	yes := flags.BoolP("yes", "y", false, "do not ask for confirmation")
	return func() int {
		wanted, err := client.ParsePartitions(flags.Args())
		if err != nil {
			err = cli.Usagef("%s", strings.TrimPrefix(err.Error(), "--topic "))
		}
		return f.WithSession(acceptLossPath, err, func(s *client.Session) int {
			losses, err := findLosses(s, &f, wanted)
			incomplete := err // reported last, because accepting the listed losses makes room for the others
			if err != nil && (len(losses) == 0 || !errors.Is(err, errMoreLosses)) {
				return p.Fail(acceptLossPath, err)
			}
			if len(losses) == 0 {
				p.Logf("nothing to accept: no replica waits to give up records; see barnabas cluster status")
				return cli.ExitOK
			}
			code := p.Print(formatLosses(losses, f.JSON()))
			if !*dryRun && code == cli.ExitOK {
				if err := s.Confirm(*yes, "give up these records for good?"); err != nil {
					return p.FailUsage(acceptLossPath, err)
				}
				for _, err := range acceptAll(losses, func(l pendingLoss) error { return l.accept(&f) }) {
					code = p.Fail(acceptLossPath, err)
				}
			}
			if incomplete != nil {
				code = p.Fail(acceptLossPath, incomplete)
			}
			return code
		})
	}
}

var errLossChanged = errors.New("the blocked offsets have changed; run the command again")

var errMoreLosses = fmt.Errorf("it lists at most %d ranges, and may have more; run the command again once those are discarded",
	core.SeriesMax)

// acceptAll sends the consent to each replica, and returns the failures. A replica may no longer need
// it, because it has copied the gap from one that got the consent first.
func acceptAll(losses []pendingLoss, accept func(pendingLoss) error) (failures []error) {
	isDecided := map[pendingLoss]bool{}
	for _, l := range losses {
		shared := pendingLoss{Topic: l.Topic, Partition: l.Partition, lossRange: l.lossRange}
		switch err := accept(l); {
		case err == nil:
			isDecided[shared] = !l.IsDiverged
		case !errors.Is(err, errLossChanged) || !isDecided[shared]:
			failures = append(failures, fmt.Errorf("%s[%d] on broker %d: %w", cli.SafeName(l.Topic), l.Partition, l.Broker, err))
		}
	}
	return failures
}

// findLosses asks each unfenced broker for its pending losses in the wanted partitions, or in all.
func findLosses(s *client.Session, f *client.ClusterFlags, wanted map[string][]int32) (losses []pendingLoss, err error) {
	for topic, numbers := range wanted {
		if _, err := (&client.Selection{Topics: []string{topic}, Partitions: numbers}).ListPartitions(s); err != nil {
			return nil, err
		}
	}
	status, err := fetchStatus(s.Ctx, s, f)
	if err != nil {
		return nil, err
	}
	return status.losses(wanted)
}

// losses returns the pending losses. If there are none, it fails while a repair is undecided. With
// errMoreLosses, it also returns those that are listed.
func (v *clusterStatus) losses(wanted map[string][]int32) (losses []pendingLoss, undecided error) {
	var incomplete error
	for _, m := range v.brokers {
		if m.Error != "" && m.Error != stateFenced {
			return nil, fmt.Errorf("broker %d: %s", m.Broker, m.Error)
		}
		if m.storageError != protocol.ErrNone {
			return nil, fmt.Errorf("broker %d: %w", m.Broker, client.BrokerError(m.storageError, ""))
		}
		listed := map[string]int{} // by state
		for _, x := range m.Blocked {
			listed[x.State]++
			if x.Loss != nil && listed[x.State] == core.SeriesMax {
				incomplete = fmt.Errorf("broker %d: %w", m.Broker, errMoreLosses)
			}
			numbers, isNamed := wanted[x.Topic]
			isWanted := len(wanted) == 0 || isNamed && (numbers == nil || slices.Contains(numbers, x.Partition))
			if x.Loss != nil && isWanted {
				losses = append(losses, pendingLoss{m.Broker, x.Topic, x.Partition, x.State, *x.Loss, m.Address})
			}
			if x.State == "repair" && isWanted && undecided == nil {
				undecided = fmt.Errorf("no loss can be accepted yet: %s[%d] on broker %d: %s; %s",
					cli.SafeName(x.Topic), x.Partition, m.Broker, cli.EscapeControls(x.Cause), cli.EscapeControls(x.Remedy))
			}
		}
	}
	if len(losses) == 0 {
		return nil, cmp.Or(undecided, incomplete)
	}
	return losses, incomplete
}

// invalidOffset makes a broker that ignores the tagged field reject the DeleteRecords request.
const invalidOffset = -2

func (l pendingLoss) accept(f *client.ClusterFlags) error {
	conn, err := f.ConnectTo(l.address)
	if err != nil {
		return err
	}
	defer conn.Close()
	row := protocol.DeleteRecordsPartition{
		PartitionIndex: l.Partition, Offset: invalidOffset, Loss: (*protocol.DeleteRecordsLoss)(&l.lossRange),
	}
	message, err := conn.Request(&protocol.DeleteRecordsRequest{
		Topics: []protocol.DeleteRecordsTopic{{Name: l.Topic, Partitions: []protocol.DeleteRecordsPartition{row}}},
	})
	if err != nil {
		return err
	}
	topics := message.(*protocol.DeleteRecordsResponse).Topics
	if len(topics) != 1 || len(topics[0].Partitions) != 1 {
		return errors.New("the response lacks the partition")
	}
	switch code := topics[0].Partitions[0].ErrorCode; code {
	case protocol.ErrNone:
		return nil
	case protocol.ErrOffsetOutOfRange:
		return errLossChanged
	default:
		return client.BrokerError(code, "")
	}
}

func formatLosses(losses []pendingLoss, asJSON bool) string {
	var b strings.Builder
	if asJSON {
		for _, l := range losses {
			cli.WriteJSON(&b, l)
		}
		return b.String()
	}
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "BROKER\tTOPIC\tPARTITION\tFIRST\tLAST\tOFFSETS\tSTATE")
	for _, l := range losses {
		last, count := fmt.Sprint(l.End-1), fmt.Sprint(l.End-l.Base)
		if l.End == math.MaxInt64 {
			last, count = "unknown", "unknown"
		}
		fmt.Fprintf(table, "%d\t%s\t%d\t%d\t%s\t%s\t%s\n",
			l.Broker, cli.SafeName(l.Topic), l.Partition, l.Base, last, count, cli.SafeName(l.State))
	}
	_ = table.Flush()
	return b.String()
}
