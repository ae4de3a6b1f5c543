package api

import (
	"bytes"

	"barnabas/core/protocol"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// fetchForRepair serves batches to a replica whose own are corrupt (rule S12). That needs
// ClusterAction, because it reads any log beyond its high watermark. That includes the metadata log,
// with its credentials.
func (h *Handlers) fetchForRepair(r *wire.Request, m *protocol.FetchRequest) {
	if !h.AllowsCluster(r, OperationClusterAction) || storage.IsMetadataRepair(m.Repair) && !h.AllowsCredentials(r) {
		r.Respond(&protocol.FetchResponse{ErrorCode: protocol.ErrClusterAuthorizationFailed}, nil)
		return
	}
	request, requester := bytes.Clone(m.Repair), m.ReplicaState.ReplicaId
	h.env.Loop.Go("serve a repair", func(t *task.Task) {
		r.Respond(&protocol.FetchResponse{Repair: h.replicas.ServeRepair(t, requester, request)}, nil)
	})
}
