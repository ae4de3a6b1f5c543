package controller

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/security"
)

// scramAlteration holds a request's changes for one user.
type scramAlteration struct {
	records []protocol.Record
	err     *apiError
	seen    map[int8]bool // by mechanism
}

// AlterUserScramCredentials sets and deletes SCRAM credentials, atomically per user. Deleting a
// user's last credential also removes the delegation tokens that the user owns.
func (c *Controller) AlterUserScramCredentials(m *protocol.AlterUserScramCredentialsRequest) (
	records []protocol.Record, response *protocol.AlterUserScramCredentialsResponse,
) {
	users := make(map[string]*scramAlteration)
	var names []string
	alter := func(name string, mechanism int8, message protocol.Message, err *apiError) {
		u := users[name]
		if u == nil {
			u = &scramAlteration{seen: make(map[int8]bool)}
			users[name] = u
			names = append(names, name)
		}
		switch {
		case u.seen[mechanism]:
			u.err = apiErrorf(protocol.ErrDuplicateResource, "user %q is altered twice for one mechanism", name)
		case u.err == nil:
			u.err = err
		}
		u.seen[mechanism] = true
		u.records = append(u.records, versioned(0, message))
	}
	for i := range m.Deletions {
		d := &m.Deletions[i]
		alter(d.Name, d.Mechanism, &protocol.RemoveUserScramCredentialRecord{Name: d.Name, Mechanism: d.Mechanism}, c.checkCredentialDeletion(d))
	}
	for i := range m.Upsertions {
		u := &m.Upsertions[i]
		kind := security.Scram(u.Mechanism)
		record := &protocol.UserScramCredentialRecord{Name: u.Name, Mechanism: u.Mechanism, Salt: u.Salt, Iterations: u.Iterations}
		err := checkCredential(u)
		if err == nil {
			credential := kind.Credential(u.SaltedPassword, u.Salt, int(u.Iterations))
			record.StoredKey, record.ServerKey = credential.StoredKey, credential.ServerKey
		}
		alter(u.Name, u.Mechanism, record, err)
	}
	response = protocol.NewAlterUserScramCredentialsResponse()
	deleted := make(map[string]bool) // by principal
	for _, name := range names {
		u := users[name]
		row := protocol.NewAlterUserScramCredentialsResult()
		row.User, row.ErrorMessage = name, protocol.NullString{}
		if u.err != nil {
			row.ErrorCode, row.ErrorMessage = u.err.code, protocol.String(u.err.message)
		} else {
			records = append(records, u.records...)
			deleted[security.User(name).String()] = c.deletesUser(name, u)
		}
		response.Results = append(response.Results, row)
	}
	return append(c.removeTokensOf(deleted), records...), response
}

// deletesUser reports whether a valid alteration leaves the user without credentials.
func (c *Controller) deletesUser(name string, u *scramAlteration) bool {
	for _, kind := range security.Scrams() {
		if _, exists := c.image.Auxiliary.Credential(kind, name); exists && !u.seen[int8(kind)] {
			return false
		}
	}
	return !slices.ContainsFunc(u.records, func(r protocol.Record) bool {
		_, sets := r.Message.(*protocol.UserScramCredentialRecord)
		return sets
	})
}

func checkUser(name string, mechanism int8) *apiError {
	kind := security.Scram(mechanism)
	switch {
	case name == "":
		return apiErrorf(protocol.ErrUnacceptableCredential, "the user name must not be empty")
	case kind != security.ScramSHA256 && kind != security.ScramSHA512:
		return apiErrorf(protocol.ErrUnsupportedSaslMechanism, "unknown SCRAM mechanism %d", mechanism)
	}
	return nil
}

func (c *Controller) checkCredentialDeletion(d *protocol.ScramCredentialDeletion) *apiError {
	if err := checkUser(d.Name, d.Mechanism); err != nil {
		return err
	}
	if _, ok := c.image.Auxiliary.Credential(security.Scram(d.Mechanism), d.Name); !ok {
		return apiErrorf(protocol.ErrResourceNotFound, "user %q has no credential for %v", d.Name, security.Scram(d.Mechanism))
	}
	return nil
}

func checkCredential(u *protocol.ScramCredentialUpsertion) *apiError {
	if err := checkUser(u.Name, u.Mechanism); err != nil {
		return err
	}
	switch {
	case u.Iterations < security.IterationsMin:
		return apiErrorf(protocol.ErrUnacceptableCredential, "too few iterations: the minimum is %d", security.IterationsMin)
	case u.Iterations > security.IterationsMax:
		return apiErrorf(protocol.ErrUnacceptableCredential, "too many iterations: the maximum is %d", security.IterationsMax)
	case len(u.Salt) == 0 || len(u.SaltedPassword) == 0:
		return apiErrorf(protocol.ErrUnacceptableCredential, "a credential needs a salt and a salted password")
	}
	return nil
}
