package client

import (
	"fmt"

	"barnabas/core/env"
	"barnabas/core/protocol"
)

// noAcksConn is a connection for requests that have no answer: produce with acks=0. All that its client ever learns is that it
// was closed, which is how brokers refuse such a request.
type noAcksConn struct {
	producer *Producer
	address  string
	conn     env.Conn
	unsent   [][][]byte // encoded while dialling
	closed   bool
}

// sendWithoutAcks sends the batch to the leader, once, and forgets it. What was sent before on the same connection stands before it,
// if it stands at all.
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

// MayBeRefused says that a broker refuses such a request by closing the connection.
func (u *noAcksConn) MayBeRefused() {}

// onLost has the next batch look for the leader anew.
func (u *noAcksConn) onLost() {
	u.closed = true
	u.producer.client.ForgetLeader(u.producer.plan.Partition, u.address)
	u.producer.client.Hooks().Probe("produce-closed-unanswered")
}

// OnFrame is an answer where there is none.
func (u *noAcksConn) OnFrame(f *env.Frame) {
	u.producer.client.Hooks().Violate("UnexpectedError", fmt.Sprintf("produce to %s with acks=0 is answered, with %d bytes",
		u.producer.plan.Partition, len(f.Bytes)))
	f.Release()
}

// OnClose is told that the connection ended.
func (u *noAcksConn) OnClose(error) {
	if !u.closed {
		u.onLost()
	}
}
