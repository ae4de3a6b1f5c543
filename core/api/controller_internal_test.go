package api

import (
	"testing"

	"barnabas/core/protocol"
)

// resignedController is a controller that can't commit any more.
type resignedController struct{ ActiveController }

func (resignedController) Commit(_ []protocol.Record, done func(error)) {
	done(protocol.ErrNotController)
}

// That a topic is gone may rest on a deletion that was never committed. So a controller that
// resigns says of no topic what it believes.
func TestAControllerThatResignsRefusesNothingByItself(t *testing.T) {
	rows := []protocol.DeletableTopicResult{{ErrorCode: protocol.ErrNone}, {ErrorCode: protocol.ErrUnknownTopicOrPartition}}
	commitResults(resignedController{}, nil, rows, func(row *protocol.DeletableTopicResult) (*protocol.Error, *protocol.NullString) {
		return &row.ErrorCode, &row.ErrorMessage
	}, func(error) {})
	for i := range rows {
		if rows[i].ErrorCode != protocol.ErrNotController {
			t.Errorf("row %d says %v", i, rows[i].ErrorCode)
		}
	}
}
