package client

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
)

// unreadFetchBytes is the size of each fetch of FetchAndDisconnect. Three responses of that size
// exceed the default window of a connection.
const unreadFetchBytes = 128 << 10

// FetchAndDisconnect starts a task that pipelines fetches of the partitions from their log start,
// reads only the first response, and closes the connection after the delay.
func (c *Client) FetchAndDisconnect(address string, partitions []ledger.Partition, requests int, delay time.Duration) {
	request := protocol.NewFetchRequest()
	request.MaxBytes = unreadFetchBytes
	for _, p := range partitions {
		row := protocoltest.FetchPartition(p.Index, c.Hooks().Ledger.Start(p), unreadFetchBytes)
		if last := len(request.Topics) - 1; last < 0 || request.Topics[last].Topic != p.Topic {
			request.Topics = append(request.Topics, protocol.FetchTopic{Topic: p.Topic})
		}
		topic := &request.Topics[len(request.Topics)-1]
		topic.Partitions = append(topic.Partitions, row)
	}
	c.Go("fetch and disconnect", func(t *task.Task) {
		conn, err := c.env.Network.Dial(address, env.ConnOptions{FrameBytesMax: MaxFrameBytes, FramesHeldMax: 1}, &stalledReader{}).Wait(t)
		if err != nil {
			return
		}
		for i := range int32(requests) {
			w := protocol.NewWriter(nil)
			header := protocol.RequestHeader{RequestApiVersion: 12, CorrelationId: i, ClientId: protocol.String("stalled")}
			if err := protocol.EncodeRequest(w, header, request); err != nil {
				panic(err)
			}
			conn.Send(w.Pieces(nil), nil)
		}
		t.Sleep(c.Now().Add(delay))
		conn.Close()
	})
}

// stalledReader holds the first response of a connection until it closes, which stops reading.
type stalledReader struct{ held *env.Frame }

// OnFrame implements env.ConnHandler.
func (r *stalledReader) OnFrame(f *env.Frame) { r.held = f }

// OnClose implements env.ConnHandler.
func (r *stalledReader) OnClose(error) {
	if r.held != nil {
		r.held.Release()
	}
}

func (*stalledReader) OnMemoryPressure() {}

// MayBeRefused is a marker method. The broker may close the connection of a client that does not
// read.
func (r *stalledReader) MayBeRefused() {}
