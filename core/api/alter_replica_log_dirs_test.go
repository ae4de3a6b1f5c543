package api_test

import (
	"testing"

	"barnabas/core/protocol"
)

func alterReplicaLogDirs(path, topic string, partition int32) *protocol.AlterReplicaLogDirsRequest {
	return &protocol.AlterReplicaLogDirsRequest{Dirs: []protocol.AlterReplicaLogDir{
		{Path: path, Topics: []protocol.AlterReplicaLogDirTopic{{Name: topic, Partitions: []int32{partition}}}},
	}}
}

func TestAlterReplicaLogDirs(t *testing.T) {
	r := newScriptedHarness(t)
	for _, c := range []struct {
		path, topic string
		partition   int32
		want        protocol.Error
	}{
		{"data", "led", 0, protocol.ErrNone},
		{"data", "followed", 0, protocol.ErrNone},
		{"other", "led", 0, protocol.ErrLogDirNotFound},
		{"other", "missing", 0, protocol.ErrLogDirNotFound},
		{"data", "elsewhere", 0, protocol.ErrReplicaNotAvailable},
		{"data", "led", 9, protocol.ErrUnknownTopicOrPartition},
		{"data", "missing", 0, protocol.ErrUnknownTopicOrPartition},
	} {
		r.checkEveryVersion(c.path+" "+c.topic, protocol.KeyAlterReplicaLogDirs, 0, c.want, func(int16) protocol.Message {
			return alterReplicaLogDirs(c.path, c.topic, c.partition)
		})
	}
}
