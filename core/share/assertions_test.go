package share

import (
	"fmt"
	"testing"
)

func TestInconsistentSpansFailAssertions(t *testing.T) {
	for want, violate := range map[string]func(){
		"share partition: offsets 3 to 4 are complete in state 2, and must not get state 0": func() {
			new(Partition).setState(&span{StateBatch: StateBatch{First: 3, Last: 4, State: Acknowledged}}, Available)
		},
		"share partition: in-flight records must lie between the start and end offsets: got 3, want at most 2": func() {
			(&Partition{start: 5, end: 7, inFlight: 3}).compact()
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
