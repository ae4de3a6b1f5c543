package chaos

import (
	"errors"
	"slices"
	"strings"

	faultsyntax "barnabas/net/fault"
)

// commonActions translates the actions of barnabas fault into those of a schedule.
var commonActions = map[faultsyntax.Action]string{
	faultsyntax.Kill: "Kill", faultsyntax.Stop: "Stop", faultsyntax.Pause: "Pause", faultsyntax.Isolate: "CutOff",
	faultsyntax.SlowDisk: "SlowDisk", faultsyntax.FullDisk: "FillDisk", faultsyntax.FailingDisk: "FailDisk",
}

// translateAction replaces an action in the form of barnabas fault. Only those and this package's own
// faults begin with a lowercase letter.
func translateAction(f *fault) error {
	if f.Action == "" || f.Action[0] < 'a' || f.Action[0] > 'z' || isOwnFault(*f) {
		return nil
	}
	parsed, err := faultsyntax.ParseBrokerFault(f.Action)
	switch {
	case err != nil:
		return err
	case slices.Contains(strings.Fields(f.Action), "restart"):
		f.Action = "Kill"
	case commonActions[parsed.Action] == "":
		return errors.New("heal, move and rebalance are only for barnabas fault; use for=, stop or Evict")
	default:
		f.Action, f.Delay = commonActions[parsed.Action], parsed.Delay
	}
	return nil
}
