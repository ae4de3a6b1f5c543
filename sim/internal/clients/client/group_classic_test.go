package client

import "testing"

// The address of a term decides whose faults can excuse the removal of the member.
func TestTermNamesTheOnlyBrokerBeforeTheLookup(t *testing.T) {
	c := &Client{options: Options{Brokers: []string{"broker-1:9092"}}}
	c.Hooks().CoordinatorEpoch = func(string, string) (int32, bool) { return 1, true }
	if got := (&Member{client: c}).coordinatorTerm().address; got != c.Brokers()[0] {
		t.Errorf("address: got %q, want %q", got, c.Brokers()[0])
	}
}
