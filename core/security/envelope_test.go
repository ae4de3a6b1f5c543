package security

import (
	"bytes"
	"testing"
)

func TestClientRoundTrip(t *testing.T) {
	for _, host := range []string{"10.0.0.7", "2001:db8::1", "n1", "n100"} {
		want := Client{Principal: User("alice"), Host: host}
		principal, address, err := want.Encode()
		// The version, two compact strings, TokenAuthenticated and no tagged fields.
		if err != nil || !bytes.Equal(principal, []byte("\x00\x00\x05User\x06alice\x00\x00")) {
			t.Fatalf("principal: %q, %v", principal, err)
		}
		if got, err := DecodeClient(principal, address); err != nil || got != want {
			t.Errorf("got %v, %v, want %v", got, err, want)
		}
		for n := range len(principal) {
			if got, err := DecodeClient(principal[:n], address); err == nil {
				t.Errorf("%d bytes decode to %v", n, got)
			}
		}
	}
}

func TestEnvelopeCarriesTokenAuthentication(t *testing.T) {
	want := Client{Principal: User("alice"), Host: "10.0.0.7", HasToken: true}
	principal, address, _ := want.Encode()
	if got, err := DecodeClient(principal, address); err != nil || got != want {
		t.Errorf("got %v, %v, want %v", got, err, want)
	}
}
