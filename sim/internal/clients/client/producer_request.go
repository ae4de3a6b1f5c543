package client

import (
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// pendingProduce is a produce request being assembled. During the linger time it collects batches
// from all of the client's producers for partitions with the same leader, as real clients do.
type pendingProduce struct {
	request *protocol.ProduceRequest
	batches []pendingBatch
}

// produceRoute is the key by which batches are grouped into requests.
type produceRoute struct {
	address       string
	secondConn    bool // use the second shared connection
	acks, version int16
}

// pendingBatch is one batch of a request.
type pendingBatch struct {
	topic, partition int // indexes in both the request and the response
	onResponse       func(row *protocol.PartitionProduceResponse, err error)
}

// enqueueProduce adds the only batch of request to a lingering request, or sends it at once if
// there is no linger time.
func (c *Client) enqueueProduce(r produceRoute, request *protocol.ProduceRequest, onResponse func(row *protocol.PartitionProduceResponse, err error)) {
	if c.options.Linger == 0 {
		c.flushProduce(r, &pendingProduce{request, []pendingBatch{{onResponse: onResponse}}})
		return
	}
	e := c.lingering[r]
	if e != nil && e.add(request, onResponse) {
		return
	}
	if e != nil { // e already has a batch for that partition
		c.flushProduce(r, e)
	}
	e = &pendingProduce{request, []pendingBatch{{onResponse: onResponse}}}
	c.lingering[r] = e
	c.env.Loop.At(c.Now().Add(c.options.Linger), func() {
		if c.lingering[r] == e {
			delete(c.lingering, r)
			c.flushProduce(r, e)
		}
	})
}

// add moves the batch of other into e. It returns false if e already has a batch for that
// partition.
func (e *pendingProduce) add(other *protocol.ProduceRequest, onResponse func(row *protocol.PartitionProduceResponse, err error)) bool {
	from, all := &other.TopicData[0], e.request.TopicData
	at := 0
	for at < len(all) && (all[at].Name != from.Name || all[at].TopicId != from.TopicId) {
		at++
	}
	if at == len(all) {
		e.request.TopicData = append(all, *from)
		e.batches = append(e.batches, pendingBatch{at, 0, onResponse})
	} else {
		rows := all[at].PartitionData
		for i := range rows {
			if rows[i].Index == from.PartitionData[0].Index {
				return false
			}
		}
		all[at].PartitionData = append(rows, from.PartitionData[0])
		e.batches = append(e.batches, pendingBatch{at, len(rows), onResponse})
	}
	e.request.TimeoutMs = max(e.request.TimeoutMs, other.TimeoutMs)
	return true
}

// flushProduce sends the request and passes each partition's result to its batch's callback.
func (c *Client) flushProduce(r produceRoute, e *pendingProduce) {
	if len(e.batches) > 1 {
		c.Hooks().Probe("produce-of-several")
	}
	c.SharedConn(r.address, r.secondConn).Send(e.request, r.version, RequestTimeout).Then(func(reply *wire.Reply, err error) {
		c.Hooks().CountOperation()
		if err != nil {
			for _, p := range e.batches {
				p.onResponse(nil, err)
			}
			return
		}
		defer reply.Release()
		response := reply.Message.(*protocol.ProduceResponse)
		for _, p := range e.batches {
			p.onResponse(&response.Responses[p.topic].PartitionResponses[p.partition], nil)
		}
	})
}
