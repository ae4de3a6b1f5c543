package api

import (
	"testing"

	"barnabas/core/protocol"
)

// resignedController is a controller that can no longer commit.
type resignedController struct{ ActiveController }

func (resignedController) Commit(_ []protocol.Record, done func(error)) {
	done(protocol.ErrNotController)
}

// A topic may appear to be gone because of a deletion that was never committed. A controller that
// resigns therefore returns NOT_CONTROLLER for every topic, including those that it rejected.
func TestResigningControllerRejectsNothingItself(t *testing.T) {
	rows := []protocol.DeletableTopicResult{{ErrorCode: protocol.ErrNone}, {ErrorCode: protocol.ErrUnknownTopicOrPartition}}
	commitResults(resignedController{}, nil, rows, func(row *protocol.DeletableTopicResult) (*protocol.Error, *protocol.NullString) {
		return &row.ErrorCode, &row.ErrorMessage
	}, func(error) {})
	for i := range rows {
		if rows[i].ErrorCode != protocol.ErrNotController {
			t.Errorf("result %d: got %v", i, rows[i].ErrorCode)
		}
	}
}
