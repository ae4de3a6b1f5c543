package client

import (
	"cmp"
	"fmt"

	"barnabas/core/protocol"
)

// Identify returns the cluster's ID and the address at which it was reached, as the target of
// cli.Program.ConfirmOn.
func (a *Conn) Identify() (string, error) {
	request := protocol.NewMetadataRequest()
	request.Topics, request.AllowAutoTopicCreation = []protocol.MetadataRequestTopic{}, false
	response, err := a.Request(request)
	if err != nil {
		return "", err
	}
	id := response.(*protocol.MetadataResponse).ClusterId.Value
	return fmt.Sprintf("cluster %s at %s", cmp.Or(id, "without an ID"), a.address), nil
}

// Confirm names the cluster and asks the question, as cli.Program.ConfirmOn does.
func (s *Session) Confirm(yes bool, question string) error {
	return s.program.ConfirmOn(s.Ctx, s.cluster, yes, question)
}

// Announce names the cluster and an action that needs no confirmation.
func (s *Session) Announce(action string) { s.program.Announce(s.cluster, action) }
