package api

import (
	"cmp"
	"fmt"
	"slices"

	"barnabas/core/config"
	"barnabas/core/event"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// alterUserScramCredentials forwards the request to the controller, and logs a warning if
// credentials crossed the network unencrypted. They are still accepted, because Kafka accepts them
// and its tools send them.
func (h *Handlers) alterUserScramCredentials(_ *task.Task, r *wire.Request) {
	m := r.Message.(*protocol.AlterUserScramCredentialsRequest)
	if len(m.Upsertions) > 0 && h.options.IsRemotePlaintext != nil && h.options.IsRemotePlaintext(r.Connection()) {
		event.SecurityPlaintextCredential.Logf(h.env.Log,
			"warning: %s sent a password-equivalent credential for user %q over an "+
				"unencrypted connection; alter users over TLS or from this machine",
			r.RemoteAddress(), m.Upsertions[0].Name)
	}
	if err := checkNodeUsers(h.options.Settings(), m); err != nil {
		h.reject(r, err)
		return
	}
	h.forward(r, m, nil, func(response protocol.Message) {
		noteConfiguredUsers(h.options.Settings(), response.(*protocol.AlterUserScramCredentialsResponse))
		h.specs.Of(m).Respond(r, response)
	})
}

// noteConfiguredUsers adds a message to each successful result whose user also has a password in
// this broker's config, which no request changes. Such a change is not rejected, because Kafka
// allows it, and a migration from PLAIN to SCRAM needs it. "barnabas user" prints the message.
func noteConfiguredUsers(s *config.Settings, response *protocol.AlterUserScramCredentialsResponse) {
	var users []config.User
	for _, l := range s.AllListeners() {
		if l.Protocol.HasSASL() {
			users = append(users, s.Users(l.Name)...)
		}
	}
	for i := range response.Results {
		row := &response.Results[i]
		at := slices.IndexFunc(users, func(u config.User) bool { return u.Name == row.User })
		if at >= 0 && row.ErrorCode == protocol.ErrNone {
			row.ErrorMessage = protocol.String(fmt.Sprintf("the broker config also defines this user; "+
				"for %s, the password there stays valid and overrides any other", cmp.Or(users[at].Mechanism, "all mechanisms")))
		}
	}
}

// checkNodeUsers rejects a change of a user that a SCRAM JAAS config defines, because the
// configured password would stay valid. Storing that same password is allowed: Kafka needs it in
// the metadata. Both the broker and the controller check, since each knows only its own listeners.
func checkNodeUsers(s *config.Settings, m *protocol.AlterUserScramCredentialsRequest) error {
	if mutant.On(mutant.NodeUserAltered) {
		return nil
	}
	for _, user := range s.NodeUsers() {
		changes := slices.ContainsFunc(m.Deletions, func(d protocol.ScramCredentialDeletion) bool { return d.Name == user.Name })
		hashed := 0
		for i := 0; i < len(m.Upsertions) && !changes; i++ {
			if u := &m.Upsertions[i]; u.Name == user.Name {
				hashed++ // hashing is expensive, and a valid request has one credential per mechanism
				changes = hashed > len(security.Scrams()) || !isCredentialOf(u, user.Password)
			}
		}
		if changes {
			return fmt.Errorf("%w: user %q is defined in sasl.jaas.config of an inter-node listener; change it there",
				protocol.ErrUnacceptableCredential, user.Name)
		}
	}
	return nil
}

func isCredentialOf(u *protocol.ScramCredentialUpsertion, password string) bool {
	kind, iterations := security.Scram(u.Mechanism), int(u.Iterations)
	return slices.Contains(security.Scrams(), kind) &&
		iterations >= security.IterationsMin && iterations <= security.IterationsMax && len(u.Salt) > 0 &&
		security.SamePassword(string(kind.Salt(password, u.Salt, iterations)), string(u.SaltedPassword))
}

// decideAlterUserScramCredentials creates, updates and deletes SCRAM credentials.
//
// Key 51, version 0 (flexible).
//
//   - The response is sent once all unfenced brokers have applied the change. From then on a
//     deleted credential no longer authenticates, and the connections of deleted users are closed.
func decideAlterUserScramCredentials(
	s ActiveController, m *protocol.AlterUserScramCredentialsRequest, done func(*protocol.AlterUserScramCredentialsResponse),
) {
	if err := checkNodeUsers(s.Settings(), m); err != nil {
		done(rejectAlterUserScramCredentials(m, err))
		return
	}
	records, response := s.Controller().AlterUserScramCredentials(m)
	s.CommitInBatches(records, func(err error) {
		if err != nil {
			done(rejectAlterUserScramCredentials(m, CommitErrorCode(err)))
			return
		}
		LogCredentialChanges(s.Env().Log, records)
		s.AwaitBrokers(respondOnCommit(m, response, rejectAlterUserScramCredentials, done))
	})
}

func rejectAlterUserScramCredentials(m *protocol.AlterUserScramCredentialsRequest, err error) *protocol.AlterUserScramCredentialsResponse {
	response := protocol.NewAlterUserScramCredentialsResponse()
	seen := make(map[string]bool)
	add := func(user string) {
		if seen[user] {
			return
		}
		seen[user] = true
		row := protocol.NewAlterUserScramCredentialsResult()
		row.User = user
		row.ErrorCode, row.ErrorMessage = errorCode(err)
		response.Results = append(response.Results, row)
	}
	for i := range m.Deletions {
		add(m.Deletions[i].Name)
	}
	for i := range m.Upsertions {
		add(m.Upsertions[i].Name)
	}
	return response
}

// LogCredentialChanges logs each changed SCRAM credential and delegation token.
func LogCredentialChanges(to event.Logger, records []protocol.Record) {
	log := event.NewBatch(to)
	for _, r := range records {
		switch m := r.Message.(type) {
		case *protocol.UserScramCredentialRecord:
			event.ControllerCredentialSet.Logf(log, "user %q: %v credential set", m.Name, security.Scram(m.Mechanism))
		case *protocol.RemoveUserScramCredentialRecord:
			event.ControllerCredentialDeleted.Logf(log, "user %q: %v credential deleted", m.Name, security.Scram(m.Mechanism))
		}
	}
	logTokenChanges(log, records)
	log.End()
}
