package api

import (
	"errors"

	"barnabas/core/config"
	"barnabas/core/controller"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// Controller sends requests to the active controller, which may be in this process or on another
// node.
type Controller interface {
	// Send sends a request whose Spec is ByController. done is called when the change is committed
	// and this broker's image contains it, or with an error response that means either that nothing
	// was done or that the outcome is unknown.
	Send(m protocol.Message, done func(protocol.Message))
	// Forward sends a request to the controller on behalf of the client of r, and calls done as
	// Send does. The controller authorizes that client again.
	Forward(r *wire.Request, m protocol.Message, done func(protocol.Message))
}

// ActiveController is what the decide functions use on the node that leads the metadata quorum.
type ActiveController interface {
	Controller() *controller.Controller
	Quorum() *quorum.Quorum
	Settings() *config.Settings
	Env() *env.Env
	// Commit appends the records atomically as one batch, and calls done when it is committed or
	// has failed.
	Commit(records []protocol.Record, done func(error))
	// CommitInBatches appends records that are valid individually, in several batches if they are
	// too many for one. It calls done when they are committed or have failed.
	CommitInBatches(records []protocol.Record, done func(error))
	// AwaitBrokers calls done when all unfenced brokers have applied everything appended so far, or
	// with an error if this node stops being the controller first.
	AwaitBrokers(done func(error))
	// ElectUnclean runs the unclean leader elections that the current configs allow.
	ElectUnclean()

	// BrokerRegistration and BrokerHeartbeat are methods because they also depend on the brokers'
	// sessions, which are not in the metadata.
	BrokerRegistration(*protocol.BrokerRegistrationRequest, func(*protocol.BrokerRegistrationResponse))
	BrokerHeartbeat(*protocol.BrokerHeartbeatRequest, func(*protocol.BrokerHeartbeatResponse))
}

// commitResults commits the records atomically, and then does what failResults describes.
func commitResults[Row any](
	s ActiveController, records []protocol.Record, rows []Row, outcome func(*Row) (*protocol.Error, *protocol.NullString), done func(error),
) {
	s.Commit(records, failResults(rows, outcome, done))
}

// failResults returns a commit callback that calls done. If the commit fails, every result first
// gets its error, including results that already had one: a rejection such as an unknown topic may
// rest on records that were never committed either.
func failResults[Row any](
	rows []Row, outcome func(*Row) (*protocol.Error, *protocol.NullString), done func(error),
) func(error) {
	return func(err error) {
		for i := range rows {
			if code, text := outcome(&rows[i]); err != nil {
				*code, *text = CommitErrorCode(err), protocol.String(err.Error())
			}
		}
		done(err)
	}
}

// CommitErrorCode returns the error code that a client gets for a failed commit.
func CommitErrorCode(err error) protocol.Error {
	code := protocol.ErrNone
	if err != nil && !errors.As(err, &code) {
		return protocol.ErrKafkaStorageError
	}
	return code
}

// respondOnCommit returns a commit callback that passes response to done, or an error response if
// the commit failed.
func respondOnCommit[Q, R protocol.Message](m Q, response R, reject func(Q, error) R, done func(R)) func(error) {
	return func(err error) {
		if err != nil {
			response = reject(m, CommitErrorCode(err))
		}
		done(response)
	}
}

// serveForwarded is the handler of controller requests that need no processing at the broker.
func (h *Handlers) serveForwarded(_ *task.Task, r *wire.Request) { h.forwardAndRespond(r, nil) }

// forwardAndRespond forwards a request to the controller, and sends its response to the client. See
// forward for admit.
func (h *Handlers) forwardAndRespond(r *wire.Request, admit func(item int) error) {
	row := h.specs.Of(r.Message)
	h.forward(r, r.Message, admit, func(response protocol.Message) { row.Respond(r, response) })
}
