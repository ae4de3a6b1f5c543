package precondition

import (
	"strconv"
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// ReportUnnamed reports a finding of check.PeerRequests, which checks the sender's side of rule T8. The
// finding continues "broker N ".
func (p *Process) ReportUnnamed(finding string) { p.reportf(unjustifiedRequestStart, "%s", finding) }

// checkRecipient checks that a node responds to no request that names another node or another cluster
// (rule T8).
func (p *Process) checkRecipient(r *wire.Request) {
	h := &r.Header
	if h.Recipient == "" && h.ClusterId == "" || r.InterceptedResponse() == nil {
		return
	}
	isForNode := h.Recipient == "" || strings.HasPrefix(h.Recipient, "relay ") ||
		h.Recipient == strconv.Itoa(p.broker.RunningConfig.Int("node.id"))
	isForCluster := h.ClusterId == "" || h.ClusterId == p.broker.Process.Directory().Identity.ClusterID
	if !p.require(unjustifiedRequestStart, isForNode && isForCluster) {
		api, _ := protocol.APIByKey(h.RequestApiKey)
		p.reportf(unjustifiedRequestStart, "responds to a %s request for node %q of cluster %q (rule T8)",
			api.Name, h.Recipient, h.ClusterId)
	}
}
