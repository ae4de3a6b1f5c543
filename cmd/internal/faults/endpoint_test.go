package faults

import (
	"os"
	"testing"

	"barnabas/net/fault"
)

// The address of a broker in another network namespace refuses connections here, although it runs.
func TestEndpointFileOfAnotherNetworkStays(t *testing.T) {
	dir := t.TempDir()
	own, err := Start(dir, Loopback, &fault.Set{})
	if err != nil {
		t.Fatal(err)
	}
	other := Server{Endpoint: own.Endpoint} // with the same PID, as in another container
	other.Network = "other-host/"
	if err := other.Publish(dir); err != nil {
		t.Fatal(err)
	}
	own.Close()
	if all, err := FindEndpoints(dir); err != nil || len(all) != 0 {
		t.Errorf("reachable endpoints: got %v, %v, want none", all, err)
	}
	if _, err := os.Stat(other.File); err != nil {
		t.Error(err)
	}
}
