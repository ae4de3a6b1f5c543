package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cleanup"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/config"
	"barnabas/core/protocol"
)

const confirmRecoveryHelp = `Lets a recovered cluster delete records again. After restore, recover-directory, recover-quorum, a
rebuild of the journal or a start on copied directories, configs may have returned to older values. So
retention, compaction and the expiry of group offsets wait, and barnabas cluster status reports the
state unconfirmed. First check the retention and cleanup.policy of the topics and brokers, and repeat
the changes that were lost, including the creation of topics.
After restore --point, only super users are served until then, so first revoke again the users, tokens
and ACLs that you revoked after the backup.

The command first lists what the current configs will delete at once. The amounts are upper bounds,
because retention deletes whole segments. The list has only the topics that you may describe.

A recovered cluster with tiered storage also only reads the object store, and reports the state
store-read-only. --take-over-store ends that. The old cluster must be gone for good, because this one
then deletes objects by its own retention. Never pass the flag to a test copy that shares the
original's store.

The command asks for confirmation; without a terminal it needs --yes. It needs Describe and
AlterConfigs on the cluster, and for the list DescribeConfigs on the topics.

Exit codes: 0 confirmed or nothing to confirm, 1 failure, 2 usage error or not confirmed.
`

const confirmRecoveryPath = "barnabas cluster confirm-recovery"

// recoveryHold is something that a recovered cluster does only with the operator's consent.
type recoveryHold struct {
	state  string // the blocked state
	config string // the default broker config whose deletion releases the hold
	effect string
}

var (
	cleanupHold = recoveryHold{"unconfirmed", "recovery.hold.cleanup", "delete records by its current configs"}
	storeHold   = recoveryHold{"store-read-only", "recovery.hold.store", "take over the object store"}
)

func prepareConfirmRecovery(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f client.ClusterFlags
	f.Register(p, flags)
	takesStore := flags.Bool("take-over-store", false, "also upload to the object store, and delete from it")
	dryRun := flags.Bool("dry-run", false, "list what would be deleted, without confirming")
	yes := flags.BoolP("yes", "y", false, "do not ask for confirmation")
	return func() int {
		return f.WithSession(confirmRecoveryPath, nil, func(s *client.Session) int {
			isBlocked, err := fetchBlockedStates(s, &f)
			if err != nil {
				return p.Fail(confirmRecoveryPath, err)
			}
			var holds []recoveryHold
			if isBlocked[cleanupHold.state] {
				holds = append(holds, cleanupHold)
			}
			switch {
			case isBlocked[storeHold.state] && *takesStore:
				holds = append(holds, storeHold)
			case isBlocked[storeHold.state]:
				p.Logf("the object store stays read-only; add --take-over-store if the old cluster is gone for good")
			}
			var deletions []cleanup.Deletion
			if isBlocked[cleanupHold.state] {
				deletions, err = cleanup.Pending(s, time.Now())
			}
			switch {
			case *dryRun && err != nil:
				return p.Fail(confirmRecoveryPath, err)
			case *dryRun:
				return p.Print(formatDryRun(holds, deletions, f.JSON()))
			case err != nil: // the confirmation itself needs no leaders, and no access to topics
				p.Logf("warning: cannot list what will be deleted: %v", err)
			case isBlocked[cleanupHold.state]:
				fmt.Fprint(p.Stderr, formatDeletions(deletions))
			}
			return confirmHolds(p, s, &f, holds, *yes)
		})
	}
}

func formatDryRun(holds []recoveryHold, deletions []cleanup.Deletion, asJSON bool) string {
	var b strings.Builder
	if asJSON {
		cli.WriteJSON(&b, map[string]any{"dry_run": true, "deletions": cli.NonNil(deletions)})
		return b.String()
	}
	if len(holds) == 0 {
		return "nothing to confirm\n"
	}
	if slices.Contains(holds, cleanupHold) {
		b.WriteString(formatDeletions(deletions))
	}
	for _, h := range holds {
		fmt.Fprintf(&b, "dry run: the cluster would %s\n", h.effect)
	}
	return b.String()
}

// fetchBlockedStates returns the states that any broker reports. It fails if no broker responds.
func fetchBlockedStates(s *client.Session, f *client.ClusterFlags) (map[string]bool, error) {
	status, err := fetchStatus(s.Ctx, s, f)
	if err != nil {
		return nil, err
	}
	states, hasResponse := make(map[string]bool), false
	err = errors.New("no broker describes its state; see barnabas cluster status")
	for _, m := range status.brokers {
		if m.storageError != protocol.ErrNone {
			err = fmt.Errorf("broker %d: %w", m.Broker, client.BrokerError(m.storageError, ""))
		} else if m.Error == "" {
			hasResponse = true
		}
		for _, x := range m.Blocked {
			states[x.State] = true
		}
	}
	if !hasResponse {
		return nil, err
	}
	return states, nil
}

// confirmHolds asks the operator, releases the holds, and returns the exit code.
func confirmHolds(p *cli.Program, s *client.Session, f *client.ClusterFlags, holds []recoveryHold, yes bool) int {
	var states, effects []string
	for _, h := range holds {
		states, effects = append(states, h.state), append(effects, h.effect)
	}
	result := "nothing to confirm\n"
	if len(holds) > 0 {
		effect := strings.Join(effects, ", and ")
		if err := s.Confirm(yes, "let the cluster "+effect+"?"); err != nil {
			return p.FailUsage(confirmRecoveryPath, err)
		}
		if err := releaseHolds(f, holds); err != nil {
			return p.Fail(confirmRecoveryPath, err)
		}
		result = "the cluster will now " + effect + "\n"
	}
	if f.JSON() {
		var b strings.Builder
		cli.WriteJSON(&b, map[string][]string{"ended_states": cli.NonNil(states)})
		result = b.String()
	}
	return p.Print(result)
}

// releaseHolds opens a new connection, because the operator may have taken long to confirm.
func releaseHolds(f *client.ClusterFlags, holds []recoveryHold) error {
	const operationDelete = 1
	defaults := protocol.IncrementalAlterConfigsResource{ResourceType: config.ResourceBroker}
	for _, h := range holds {
		release := protocol.IncrementalAlterableConfig{Name: h.config, ConfigOperation: operationDelete}
		defaults.Configs = append(defaults.Configs, release)
	}
	conn, err := f.Connect()
	if err != nil {
		return err
	}
	defer conn.Close()
	request := &protocol.IncrementalAlterConfigsRequest{Resources: []protocol.IncrementalAlterConfigsResource{defaults}}
	message, err := conn.Request(request)
	if err != nil {
		return err
	}
	switch rows := message.(*protocol.IncrementalAlterConfigsResponse).Responses; {
	case len(rows) != 1:
		return fmt.Errorf("resources in the response: got %d, want 1", len(rows))
	case rows[0].ErrorCode != protocol.ErrNone:
		return client.BrokerError(rows[0].ErrorCode, rows[0].ErrorMessage.Value)
	}
	return nil
}

func formatDeletions(deletions []cleanup.Deletion) string {
	const expiry = "The offsets of groups that have been empty for offsets.retention.minutes will expire.\n"
	if len(deletions) == 0 {
		return "No topic has records that are due for deletion.\n" + expiry
	}
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "TOPIC\tCONFIG\tDELETES")
	for _, d := range deletions {
		amount := "all but the last value of each key"
		switch {
		case d.Offsets > 0:
			amount = fmt.Sprintf("up to %d of %d offsets", d.Offsets, d.TopicOffsets)
		case d.Bytes > 0:
			amount = fmt.Sprintf("up to %d bytes", d.Bytes)
		}
		fmt.Fprintf(table, "%s\t%s=%s\t%s\n", cli.SafeName(d.Topic), d.Config, d.Value, amount)
	}
	_ = table.Flush()
	return b.String() + expiry
}
