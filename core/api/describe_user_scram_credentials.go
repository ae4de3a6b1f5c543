package api

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/wire"
)

// describeUserScramCredentials returns the SCRAM mechanisms and iteration counts of the given
// users, or of all users if none is given.
//
// Key 50, version 0 (flexible).
func (h *Handlers) describeUserScramCredentials(r *wire.Request, m *protocol.DescribeUserScramCredentialsRequest) {
	response := protocol.NewDescribeUserScramCredentialsResponse()
	response.ErrorMessage = protocol.NullString{}
	times := make(map[string]int)
	var names []string
	for _, user := range m.Users {
		if times[user.Name]++; times[user.Name] == 1 {
			names = append(names, user.Name)
		}
	}
	if len(m.Users) == 0 {
		for _, c := range h.image().Auxiliary.Credentials.All {
			names = append(names, c.Name)
		}
		slices.Sort(names)
		names = slices.Compact(names)
	}
	for _, name := range names {
		row := protocol.NewDescribeUserScramCredentialsResult()
		row.User, row.ErrorMessage = name, protocol.NullString{}
		for _, kind := range security.Scrams() {
			if c, ok := h.image().Auxiliary.Credential(kind, name); ok {
				row.CredentialInfos = append(row.CredentialInfos, protocol.CredentialInfo{Mechanism: int8(kind), Iterations: int32(c.Iterations)})
			}
		}
		switch {
		case times[name] > 1:
			row.ErrorCode, row.CredentialInfos = protocol.ErrDuplicateResource, nil
			row.ErrorMessage = protocol.String(fmt.Sprintf("user %q appears more than once in the request", name))
		case len(row.CredentialInfos) == 0:
			row.ErrorCode, row.ErrorMessage = protocol.ErrResourceNotFound, protocol.String(fmt.Sprintf("user %q does not exist", name))
		}
		response.Results = append(response.Results, row)
	}
	r.Respond(response, nil)
}
