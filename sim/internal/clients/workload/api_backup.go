package workload

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/clients/client"
)

const (
	// maxLeaseMs keeps a held commit well within what the checks of progress allow.
	maxLeaseMs = 200
	// commitPollInterval is how often a backup asks whether the commits in progress are complete.
	commitPollInterval = 20 * time.Millisecond
)

// backupConn is the connection on which a backup holds the commits of one broker.
type backupConn struct {
	*client.Conn
	isHolding bool
}

// holdCommits holds the commits of transactions on each broker, as a backup does for its cut (rule T20).
// It waits for none of them, so that the others are also asked while a broker is down. Package
// precondition checks the responses.
func (a *apiChecker) holdCommits() {
	leaseMs, isAbandoned := 1+int32(a.random(maxLeaseMs, 3)), a.random(16, 4) == 0
	for _, address := range a.client.Brokers() {
		if a.backupConns[address] == nil {
			a.backupConns[address] = &backupConn{Conn: a.client.NewConn(address, "backup")}
		}
		conn := a.backupConns[address]
		if conn.isHolding {
			continue
		}
		conn.isHolding = true
		a.client.Go("hold commits", func(t *task.Task) {
			expiry := a.client.Now().Add(time.Duration(leaseMs) * time.Millisecond)
			state := conn.query(t, protocol.BackupQuery{HoldMs: leaseMs})
			for state != nil && state.IsCommitting && a.client.Now() < expiry {
				t.Sleep(a.client.Now().Add(commitPollInterval))
				state = conn.query(t, protocol.BackupQuery{})
			}
			if state != nil && !isAbandoned {
				conn.query(t, protocol.BackupQuery{EndsHold: true})
			}
			conn.isHolding = false
		})
	}
}

// query returns the broker's state, or nil if the request fails or the broker's release has no backups.
func (c *backupConn) query(t *task.Task, q protocol.BackupQuery) *protocol.BackupState {
	request := protocol.NewDescribeClusterRequest()
	request.Backup = &q
	reply, err := c.Send(request, 2, client.RequestTimeout).Wait(t)
	if err != nil {
		return nil
	}
	defer reply.Release()
	state := reply.Message.(*protocol.DescribeClusterResponse).Backup
	if state == nil {
		return nil
	}
	return &protocol.BackupState{IsCommitting: state.IsCommitting}
}
