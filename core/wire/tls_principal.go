package wire

import (
	"fmt"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/security"
)

// NameClients has clients of a listener be who their certificates say, by these rules. On other listeners a certificate only lets them connect.
func (s *Server) NameClients(listener int, by *security.Mapping) {
	for len(s.names) <= listener {
		s.names = append(s.names, nil)
	}
	s.names[listener] = by
}

// certified returns who a client is as far as its certificate tells. Errors: the client has one, and no rule says what to call it.
func (s *Server) certified(c env.Conn, listener int) (security.Principal, error) {
	subject := c.Peer()
	if listener >= len(s.names) || s.names[listener] == nil || subject == "" {
		return security.Anonymous, nil
	}
	if subject == env.EmptySubject {
		if mutant.On(mutant.EmptySubjectAnonymous) {
			return security.Anonymous, nil
		}
		subject = ""
	}
	name, err := s.names[listener].Name(subject)
	if err != nil {
		return security.Principal{}, fmt.Errorf("%w: %q", err, subject)
	}
	return security.User(name), nil
}
