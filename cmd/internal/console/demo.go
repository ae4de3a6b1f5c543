package console

import (
	"net/http"
	"time"
)

// Demo is what "barnabas demo" adds to the cluster view.
type Demo interface {
	Counts() DemoCounts
	// FlipBit corrupts a segment file of a broker, and describes what it did.
	FlipBit(broker int32) (string, error)
}

// DemoCounts are the numbers of distinct records that the demo's clients have seen.
type DemoCounts struct {
	Acknowledged int64 `json:"acknowledged"`
	Waiting      int64 `json:"waiting"`  // sent, and not acknowledged yet
	Consumed     int64 `json:"consumed"` // acknowledged, and received by the group
	Verified     int64 `json:"verified"` // acknowledged, and read back unchanged
	Lost         int64 `json:"lost"`     // acknowledged, and later missing or changed
}

// flipAction is the fault action that only the demo has.
const flipAction = "flip"

func (c *console) flipBit(broker int32) error {
	began := time.Now()
	description, err := c.options.Demo.FlipBit(broker)
	if err != nil {
		return statusError{http.StatusConflict, err}
	}
	c.events.add(began, kindFault, levelError, description)
	return nil
}
