package wire

import (
	"fmt"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/security"
)

// SetPrincipalMapping has clients of a listener be who their certificates say, by these rules. On other listeners a certificate only lets them connect.
func (s *Server) SetPrincipalMapping(listener int, by *security.PrincipalMapper) {
	for len(s.principalMappings) <= listener {
		s.principalMappings = append(s.principalMappings, nil)
	}
	s.principalMappings[listener] = by
}

// tlsPrincipal returns who a client is as far as its certificate tells. Errors: the client has one, and no rule says what to call it.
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
