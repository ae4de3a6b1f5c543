package txn

import (
	"fmt"
	"testing"
)

func TestChangingAnOutcomeFailsAssertions(t *testing.T) {
	for want, violate := range map[string]func(){
		`transactional ID "a": state PrepareCommit must not become PrepareAbort`: func() {
			new(Transactions).transitionTo(&transaction{id: "a", state: prepareCommit}, prepareAbort)
		},
		`transactional ID "a": markers require a decided outcome, but the state is Ongoing`: func() {
			new(Transactions).sendMarkers(&transaction{id: "a", state: ongoing})
		},
	} {
		func() {
			defer func() {
				if got := fmt.Sprint(recover()); got != "assertion failed: "+want {
					t.Errorf("panic: got %q, want %q", got, want)
				}
			}()
			violate()
		}()
	}
}
