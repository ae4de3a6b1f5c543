package controller

import (
	"barnabas/core/protocol"
	"barnabas/core/security"
)

// userAltered is what a request asks for one user.
type userAltered struct {
	records []protocol.Record
	err     *refusal
	seen    map[int8]bool // mechanisms
}

// AlterUserScramCredentials gives users passwords, and takes them away. Each user gets all that is asked for it, or nothing.
func (c *Controller) AlterUserScramCredentials(m *protocol.AlterUserScramCredentialsRequest) (
	records []protocol.Record, answer *protocol.AlterUserScramCredentialsResponse,
) {
	users := make(map[string]*userAltered)
	var names []string
	alter := func(name string, mechanism int8, message protocol.Message, err *refusal) {
		u := users[name]
		if u == nil {
			u = &userAltered{seen: make(map[int8]bool)}
			users[name] = u
			names = append(names, name)
		}
		switch {
		case u.seen[mechanism]:
			u.err = refuse(protocol.ErrDuplicateResource, "user %q is altered twice for one mechanism", name)
		case u.err == nil:
			u.err = err
		}
		u.seen[mechanism] = true
		u.records = append(u.records, at(0, message))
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
	answer = protocol.NewAlterUserScramCredentialsResponse()
	for _, name := range names {
		u := users[name]
		row := protocol.NewAlterUserScramCredentialsResult()
		row.User, row.ErrorMessage = name, protocol.NullString{}
		if u.err != nil {
			row.ErrorCode, row.ErrorMessage = u.err.code, protocol.String(u.err.text)
		} else {
			records = append(records, u.records...)
		}
		answer.Results = append(answer.Results, row)
	}
	return records, answer
}

func checkUser(name string, mechanism int8) *refusal {
	kind := security.Scram(mechanism)
	switch {
	case name == "":
		return refuse(protocol.ErrUnacceptableCredential, "a user needs a name")
	case kind != security.ScramSHA256 && kind != security.ScramSHA512:
		return refuse(protocol.ErrUnsupportedSaslMechanism, "there is no kind of SCRAM with number %d", mechanism)
	}
	return nil
}

func (c *Controller) checkCredentialDeletion(d *protocol.ScramCredentialDeletion) *refusal {
	if err := checkUser(d.Name, d.Mechanism); err != nil {
		return err
	}
	if _, ok := c.image.Kept.Credential(security.Scram(d.Mechanism), d.Name); !ok {
		return refuse(protocol.ErrResourceNotFound, "user %q has no password for %v", d.Name, security.Scram(d.Mechanism))
	}
	return nil
}

func checkCredential(u *protocol.ScramCredentialUpsertion) *refusal {
	if err := checkUser(u.Name, u.Mechanism); err != nil {
		return err
	}
	switch {
	case u.Iterations < security.IterationsMin:
		return refuse(protocol.ErrUnacceptableCredential, "too few iterations: %d is the least", security.IterationsMin)
	case u.Iterations > security.IterationsMax:
		return refuse(protocol.ErrUnacceptableCredential, "too many iterations: %d is the most", security.IterationsMax)
	case len(u.Salt) == 0 || len(u.SaltedPassword) == 0:
		return refuse(protocol.ErrUnacceptableCredential, "a credential needs a salt and a salted password")
	}
	return nil
}
