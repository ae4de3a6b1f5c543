package wire

import (
	"fmt"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/security"
)

// SetPrincipalMapping derives the principals of a listener's clients from their certificates, by
// the given rules. On other listeners a certificate only permits the connection.
func (s *Server) SetPrincipalMapping(listener int, by *security.PrincipalMapper) {
	for len(s.principalMappings) <= listener {
		s.principalMappings = append(s.principalMappings, nil)
	}
	s.principalMappings[listener] = by
}

// tlsPrincipal returns the principal of the client's certificate, or Anonymous. It fails if no
// mapping rule matches the certificate's subject.
func (s *Server) tlsPrincipal(c env.Conn, listener int) (security.Principal, error) {
	subject := c.Peer()
	if listener >= len(s.principalMappings) || s.principalMappings[listener] == nil || subject == "" {
		return security.Anonymous, nil
	}
	if subject == env.EmptySubject {
		if mutant.On(mutant.EmptySubjectAnonymous) {
			return security.Anonymous, nil
		}
		subject = ""
	}
	name, err := s.principalMappings[listener].Name(subject)
	if err != nil {
		return security.Principal{}, fmt.Errorf("%w: %q", err, subject)
	}
	return security.User(name), nil
}
