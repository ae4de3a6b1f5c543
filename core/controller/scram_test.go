package controller_test

import (
	"testing"

	"barnabas/core/protocol"
)

func TestPasswordsAreChecked(t *testing.T) {
	good := protocol.ScramCredentialUpsertion{Name: "a", Mechanism: 1, Iterations: 4096, Salt: []byte("salt"), SaltedPassword: []byte("salted")}
	change := func(f func(*protocol.ScramCredentialUpsertion)) protocol.ScramCredentialUpsertion {
		u := good
		f(&u)
		return u
	}
	for name, c := range map[string]struct {
		ups  []protocol.ScramCredentialUpsertion
		dels []protocol.ScramCredentialDeletion
		want protocol.Error
	}{
		"good":                           {ups: []protocol.ScramCredentialUpsertion{good}},
		"both mechanisms":                {ups: []protocol.ScramCredentialUpsertion{good, change(func(u *protocol.ScramCredentialUpsertion) { u.Mechanism = 2 })}},
		"no name":                        {ups: []protocol.ScramCredentialUpsertion{change(func(u *protocol.ScramCredentialUpsertion) { u.Name = "" })}, want: protocol.ErrUnacceptableCredential},
		"too few iterations":             {ups: []protocol.ScramCredentialUpsertion{change(func(u *protocol.ScramCredentialUpsertion) { u.Iterations = 4095 })}, want: protocol.ErrUnacceptableCredential},
		"too many iterations":            {ups: []protocol.ScramCredentialUpsertion{change(func(u *protocol.ScramCredentialUpsertion) { u.Iterations = 16385 })}, want: protocol.ErrUnacceptableCredential},
		"no salt":                        {ups: []protocol.ScramCredentialUpsertion{change(func(u *protocol.ScramCredentialUpsertion) { u.Salt = nil })}, want: protocol.ErrUnacceptableCredential},
		"unknown mechanism":              {ups: []protocol.ScramCredentialUpsertion{change(func(u *protocol.ScramCredentialUpsertion) { u.Mechanism = 3 })}, want: protocol.ErrUnsupportedSaslMechanism},
		"twice":                          {ups: []protocol.ScramCredentialUpsertion{good, good}, want: protocol.ErrDuplicateResource},
		"upsert and delete":              {ups: []protocol.ScramCredentialUpsertion{good}, dels: []protocol.ScramCredentialDeletion{{Name: "a", Mechanism: 1}}, want: protocol.ErrDuplicateResource},
		"delete of a missing credential": {dels: []protocol.ScramCredentialDeletion{{Name: "a", Mechanism: 1}}, want: protocol.ErrResourceNotFound},
	} {
		m := &protocol.AlterUserScramCredentialsRequest{Upsertions: c.ups, Deletions: c.dels}
		records, response := newController().AlterUserScramCredentials(m)
		if len(response.Results) != 1 || response.Results[0].ErrorCode != c.want {
			t.Errorf("%s: got %+v, want %v", name, response.Results, c.want)
		}
		if want := len(c.ups); c.want == protocol.ErrNone && len(records) != want || c.want != protocol.ErrNone && len(records) != 0 {
			t.Errorf("%s: %d records", name, len(records))
		}
	}
}
