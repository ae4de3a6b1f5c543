package core

import (
	"time"

	"barnabas/core/api"
	"barnabas/core/assert"
	"barnabas/core/internal/backlog"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/quota"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// requestHandlers is the part of *api.Handlers that a Broker uses.
//
// Go compiles a generic type's methods again in each package that can reach the type, even through
// private fields and method signatures. This interface keeps the coordinators and their containers
// out of the packages that use a Broker. For the same reason, apiOptions and its parts are functions
// instead of methods.
type requestHandlers interface {
	Handle(*wire.Request)
	OnRespond(*wire.Request, protocol.Error)
	HasRequestQuotas() bool
	TopicsDeleted()
	Stop()

	Audit(*assert.Audit)
	ScanPositions(pause func(), visit func(backlog.Position))
	ScanForRecord(*task.Task, string, int32, *protocol.ListOffsetsScan, task.Instant) *protocol.ListOffsetsScanned
	HangingTxnAge(storage.LogNumber) time.Duration
	ProduceErrors() *ordered.Map[protocol.Error, int64]
	SharePartitions(yield func(api.SharePartitionStats) bool)
	Throttled(quota.Kind) api.ThrottleStats
}
