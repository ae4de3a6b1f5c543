package console

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"barnabas/net/fault"
)

// faultActions are those of the buttons, in the syntax of "barnabas fault add".
var faultActions = []string{"kill", "pause", "isolate", "disk=full", "restart", "heal"}

// activeFaults returns the faults of each broker in this process, or nil without fault injection.
func (c *console) activeFaults() map[int32][]string {
	if c.options.Faults == nil {
		return nil
	}
	return c.options.Faults.Target.(*fault.Machines).Active()
}

func (c *console) injectFault(r *http.Request) (view, error) {
	if c.options.Faults == nil {
		return view{}, statusError{http.StatusForbidden, errors.New("fault injection needs barnabas start --console --faults")}
	}
	var request struct {
		Broker int32  `json:"broker"`
		Action string `json:"action"`
	}
	if err := decodeBody(r, &request); err != nil {
		return view{}, err
	}
	if request.Action == flipAction && c.options.Demo != nil {
		return view{}, c.flipBit(request.Broker)
	}
	if !slices.Contains(faultActions, request.Action) {
		return view{}, badRequestf("unknown action %q; want one of %s", request.Action, strings.Join(faultActions, ", "))
	}
	defer c.topology.expire()
	if _, err := c.options.Faults.Do(fmt.Sprintf("broker=%d %s", request.Broker, request.Action)); err != nil {
		return view{}, statusError{http.StatusConflict, err}
	}
	return view{}, nil
}
