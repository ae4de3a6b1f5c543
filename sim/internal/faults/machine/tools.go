package machine

import (
	"errors"

	"barnabas/core"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// ReadSurvivor reads the metadata in a copy of a stopped node's disk, in a process of the host.
func ReadSurvivor(t *task.Task, e env.Env, host *simworld.Machine, disk *simdisk.Machine, configs *config.Settings) (*quorum.Survivor, error) {
	copied := simdisk.New(host.Kernel, host.Node, simdisk.Plain(simdisk.Ordered))
	copied.Restore(disk.LiveSnapshot())
	e.Disk = copied.Disk(host.Node.Incarnation())
	d, err := storage.Open(t, e, core.StorageOptions(core.Options{Settings: configs, Dir: view.DataDir}))
	if err != nil {
		return nil, err
	}
	return quorum.ReadSurvivor(t, d)
}

// WriteRecovery writes the node's directory as `barnabas recover-quorum` does, and returns what it
// then holds.
func WriteRecovery(t *task.Task, e env.Env, configs *config.Settings, recovery *quorum.Recovery) (*quorum.Survivor, error) {
	o := core.Options{Settings: configs, Dir: view.DataDir, ClusterID: recovery.Source.ClusterID}
	d, err := storage.Open(t, e, core.StorageOptions(o))
	if err != nil {
		return nil, err
	}
	if err := recovery.Write(t, e, d); err != nil {
		return nil, err
	}
	rebuilt, err := quorum.ReadSurvivor(t, d)
	switch {
	case err != nil:
		return nil, err
	case rebuilt.Err != nil || !d.ClosedCleanly():
		return rebuilt, rebuilt.Err
	}
	return rebuilt, d.Close(t)
}

// ConfirmRecovery returns the request of `barnabas cluster confirm-recovery --take-over-store`.
func ConfirmRecovery() *protocol.IncrementalAlterConfigsRequest {
	const operationDelete = 1
	return &protocol.IncrementalAlterConfigsRequest{Resources: []protocol.IncrementalAlterConfigsResource{{
		ResourceType: config.ResourceBroker,
		Configs: []protocol.IncrementalAlterableConfig{
			{Name: "recovery.hold.cleanup", ConfigOperation: operationDelete},
			{Name: "recovery.hold.store", ConfigOperation: operationDelete},
		},
	}}}
}

// ReadBatches returns the batches of a log in [from, end). The task must be of the log's process.
func ReadBatches(t *task.Task, log *storage.Log, from, end record.Offset) (batches []byte, err error) {
	for at := from; at < end && err == nil; {
		var slice storage.Slice
		err = log.Read(&slice, at, end, 1<<20, true)
		if need := len(batches) + int(slice.Bytes); need > cap(batches) {
			batches = append(make([]byte, 0, max(need, 2*cap(batches))), batches...)
		}
		for _, part := range slice.Parts {
			batches = append(batches, part...)
		}
		slice.Release()
		switch {
		case errors.Is(err, storage.ErrNotInMemory):
			_, err = log.Load(at).Wait(t)
		case slice.Bytes == 0:
			return batches, err
		default:
			at = slice.End
		}
	}
	return batches, err
}
