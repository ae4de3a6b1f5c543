package client

import (
	"barnabas/core/env"
	"barnabas/core/protocol"
)

// noAcksConn is a connection for produce requests with acks=0, which get no response. The only
// feedback is that the broker closes the connection to reject a request.
type noAcksConn struct {
	producer *Producer
	address  string
	conn     env.Conn
	unsent   [][][]byte // requests encoded while dialing
	closed   bool
}

// sendWithoutAcks sends the batch to the leader once, without tracking it. Batches sent on the same
// connection are appended in order, if at all.
func (p *Producer) sendWithoutAcks(b *producerBatch, address string, topicID protocol.UUID) {
	c := p.client
	if p.noAcks == nil || p.noAcks.closed || p.noAcks.address != address {
		if p.noAcks != nil {
			p.noAcks.close()
		}
		p.noAcks = &noAcksConn{producer: p, address: address}
		p.noAcks.dial()
	}
	w := protocol.NewWriter(make([]byte, 0, len(b.bytes)+512))
	header := protocol.RequestHeader{RequestApiVersion: p.plan.Version, CorrelationId: int32(b.plan.ID), ClientId: protocol.String("sim")}
	if err := protocol.EncodeRequest(w, header, p.produceRequest(b, topicID)); err != nil {
		panic(err)
	}
	c.Hooks().Ledger.Sent(p.plan.Partition, b.values, len(b.bytes))
	c.Hooks().CountOperation()
	p.noAcks.send(w.Pieces(nil))
	p.complete(b)
}

func (u *noAcksConn) dial() {
	options := env.ConnOptions{FrameBytesMax: MaxFrameBytes, FramesHeldMax: 1}
	u.producer.client.env.Network.Dial(u.address, options, u).Then(func(c env.Conn, err error) {
		switch {
		case err != nil:
			u.onLost()
		case u.closed:
			c.Close()
		default:
			u.conn = c
			for _, parts := range u.unsent {
				c.Send(parts, nil)
			}
			u.unsent = nil
		}
	})
}

func (u *noAcksConn) send(parts [][]byte) {
	if u.conn == nil {
		u.unsent = append(u.unsent, parts)
		return
	}
	u.conn.Send(parts, nil)
}

func (u *noAcksConn) close() {
	u.closed = true
	if u.conn != nil {
		u.conn.Close()
	}
}

// MayBeRefused is a marker method. It tells the simulation that the broker may close this
// connection to reject a request.
func (u *noAcksConn) MayBeRefused() {}

// onLost makes the next batch look up the leader again.
func (u *noAcksConn) onLost() {
	u.closed = true
	u.producer.client.ForgetLeader(u.producer.plan.Partition, u.address)
	u.producer.client.Hooks().Probe("produce-closed-unanswered")
}

// OnFrame reports a violation, because acks=0 requests must not get a response.
func (u *noAcksConn) OnFrame(f *env.Frame) {
	u.producer.client.Hooks().reportf("UnexpectedError", "produce to %s with acks=0 got a response of %d bytes",
		u.producer.plan.Partition, len(f.Bytes))
	f.Release()
}

// OnClose implements env.ConnHandler.
func (u *noAcksConn) OnClose(error) {
	if !u.closed {
		u.onLost()
	}
}

func (*noAcksConn) OnMemoryPressure() {}
