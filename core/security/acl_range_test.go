package security

import "testing"

func TestUnparsableRangeFailsClosed(t *testing.T) {
	who := &Client{Host: "10.1.2.3"}
	for _, c := range []struct {
		host        string
		deny, allow bool // whether such an ACL applies
	}{
		{"10.0.0.0/8", true, true},
		{"10.9.9.9/8", true, true},
		{"11.0.0.0/8", false, false},
		{"010.0.0.0/8", true, false},
		{"example.com", false, false},
	} {
		deny := (&ACL{Host: c.host, Operation: OperationAll, Permission: Deny}).appliesTo(who, OperationRead)
		allow := (&ACL{Host: c.host, Operation: OperationAll, Permission: Allow}).appliesTo(who, OperationRead)
		if deny != c.deny || allow != c.allow {
			t.Errorf("%s: Deny applies: %t, Allow applies: %t; want %t and %t", c.host, deny, allow, c.deny, c.allow)
		}
	}
}
