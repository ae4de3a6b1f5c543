package security

import (
	"fmt"
	"net/netip"
	"strings"

	"barnabas/core/protocol"
)

// principalVersion is the version of DefaultPrincipalData in an Envelope (KIP-590).
const principalVersion = 0

// Encode returns the client's principal and address as an Envelope carries them.
func (c Client) Encode() (principal, address []byte, err error) {
	w := protocol.NewWriter(nil)
	w.Int16(principalVersion)
	data := protocol.DefaultPrincipalData{Type: c.Principal.Type, Name: c.Principal.Name, TokenAuthenticated: c.HasToken}
	data.Encode(w, principalVersion)
	if ip, err := netip.ParseAddr(c.Host); err == nil {
		return w.Bytes(), ip.AsSlice(), w.Err()
	}
	// Simulated hosts have names. Padding keeps a name from being read as an IP address.
	address = []byte(c.Host)
	if _, isIP := netip.AddrFromSlice(address); isIP {
		address = append(address, 0)
	}
	return w.Bytes(), address, w.Err()
}

// DecodeClient is the inverse of Encode. Errors: protocol.ErrPrincipalDeserializationFailure.
func DecodeClient(principal, address []byte) (Client, error) {
	if len(principal) < 2 || principal[0] != 0 || principal[1] != principalVersion {
		return Client{}, fmt.Errorf("%w: missing or unknown version", protocol.ErrPrincipalDeserializationFailure)
	}
	var data protocol.DefaultPrincipalData
	r := protocol.NewReader(principal[2:], 1<<10+2*len(principal))
	data.Decode(r, principalVersion)
	if err := r.Done(); err != nil {
		return Client{}, fmt.Errorf("%w: %w", protocol.ErrPrincipalDeserializationFailure, err)
	}
	c := Client{Principal: Principal{data.Type, data.Name}, Host: strings.TrimSuffix(string(address), "\x00")}
	c.HasToken = data.TokenAuthenticated
	if ip, isIP := netip.AddrFromSlice(address); isIP {
		c.Host = ip.String()
	}
	return c, nil
}
