package api

import (
	"errors"

	"barnabas/core/config"
	"barnabas/core/controller"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// Controller is the way to who decides about metadata: the one in this process, or another node's.
type Controller interface {
	// Send has the controller answer a request whose row says that it decides. The answer comes when the change is committed and this
	// broker's image holds it; or it says that nothing was done, or that nobody knows.
	Send(m protocol.Message, done func(protocol.Message))
	// Forward is Ask on behalf of the client of r, whom the controller authorizes again.
	Forward(r *wire.Request, m protocol.Message, done func(protocol.Message))
}

// ActiveController is the place at the node that leads the metadata, where requests are decided.
type ActiveController interface {
	Controller() *controller.Controller
	Quorum() *quorum.Quorum
	Settings() *config.Settings
	// Commit appends the records of one decision as one batch, and calls done when it is committed, or can't be.
	Commit(records []protocol.Record, done func(error))
	// CommitInBatches does so with records each of which holds by itself, if there are too many for a batch.
	CommitInBatches(records []protocol.Record, done func(error))
	// AwaitBrokers calls done when all brokers in service know what was appended before, or with why that can't be said here.
	AwaitBrokers(done func(error))
	// ElectUnclean runs the unclean leader elections that the current configs allow.
	ElectUnclean()
	// LogChanges tells the operator what a request has changed.
	LogChanges(lines []string)

	// BrokerRegistration and BrokerHeartbeat also depend on when brokers were last heard of.
	BrokerRegistration(*protocol.BrokerRegistrationRequest, func(*protocol.BrokerRegistrationResponse))
	BrokerHeartbeat(*protocol.BrokerHeartbeatRequest, func(*protocol.BrokerHeartbeatResponse))
}

// commitResults appends what was decided, and calls done when it is committed, or can't be: then all rows of the answer say so. A row that was
// refused rests on what may not have been committed either, as that its topic is gone.
func commitResults[Row any](
	s ActiveController, records []protocol.Record, rows []Row, outcome func(*Row) (*protocol.Error, *protocol.NullString), done func(error),
) {
	s.Commit(records, func(err error) {
		for i := range rows {
			if code, text := outcome(&rows[i]); err != nil {
				*code, *text = CommitErrorCode(err), protocol.String(err.Error())
			}
		}
		done(err)
	})
}

// CommitErrorCode returns what a client is told of a decision that could not be committed.
func CommitErrorCode(err error) protocol.Error {
	code := protocol.ErrNone
	if err != nil && !errors.As(err, &code) {
		return protocol.ErrKafkaStorageError
	}
	return code
}

// respondOnCommit returns the function that answers when a decision was committed, or refuses the request with why it could not be.
func respondOnCommit[Q, R protocol.Message](m Q, response R, reject func(Q, error) R, done func(R)) func(error) {
	return func(err error) {
		if err != nil {
			response = reject(m, CommitErrorCode(err))
		}
		done(response)
	}
}

// serveForwarded is what Handlers do with most requests that the controller decides: it answers.
func (h *Handlers) serveForwarded(_ *task.Task, r *wire.Request) { h.forwardAndRespond(r, nil) }

// forwardAndRespond forwards a request to the controller, and sends its response to the client. See forward for admit.
func (h *Handlers) forwardAndRespond(r *wire.Request, admit func(item int) error) {
	row := h.specs.Of(r.Message)
	h.forward(r, r.Message, admit, func(response protocol.Message) { row.Respond(r, response) })
}
