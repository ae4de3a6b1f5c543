package linearizability

import (
	"fmt"
	"math"
	"strconv"
	"time"
)

// shareField is a word in the line of a share event.
type shareField uint8

const (
	sessionField shareField = iota
	partitionField
	offsetField
	callField
	countField
	ackField
	transactionField
	recordFields // the optional leader epoch and transaction of a delivery
)

// shareLines has the first word of each kind's line, and the fields that follow its time.
var shareLines = [...]struct {
	name   string
	fields []shareField
}{
	ShareReset:      {"share-reset", []shareField{partitionField, offsetField}},
	ShareCommit:     {"share-commit", []shareField{transactionField}},
	ShareAcquire:    {"share-acquire", []shareField{sessionField, partitionField, offsetField, callField, countField, recordFields}},
	ShareAck:        {"share-ack", []shareField{sessionField, partitionField, offsetField, ackField}},
	ShareAckOK:      {"share-ack-ok", []shareField{sessionField, partitionField, offsetField}},
	ShareAckFailed:  {"share-ack-failed", []shareField{sessionField, partitionField, offsetField}},
	ShareAlive:      {"share-alive", []shareField{sessionField, callField}},
	ShareClose:      {"share-close", []shareField{sessionField}},
	ShareNoResponse: {"share-no-response", []shareField{partitionField}},
	ShareDrained:    {"share-drained", []shareField{partitionField, offsetField, countField}},
	ShareLoss:       {"share-loss", []shareField{partitionField, callField}},
}

var ackNames = [...]string{"accept", "release", "reject", "renew"}

func (a AckType) String() string { return ackNames[a-Accept] }

// String returns the event in the file format.
func (e *ShareEvent) String() string { return string(e.append(nil)) }

func (e *ShareEvent) append(b []byte) []byte {
	b = appendInt(append(b, shareLines[e.Kind].name...), e.Time)
	for _, field := range shareLines[e.Kind].fields {
		switch field {
		case sessionField:
			b = appendInt(b, int64(e.Session))
		case partitionField:
			b = append(append(b, ' '), e.Partition...)
		case offsetField:
			b = appendInt(b, e.Offset)
		case callField:
			b = appendInt(b, e.Call)
		case countField:
			b = appendInt(b, int64(e.Count))
		case ackField:
			b = append(append(b, ' '), e.Ack.String()...)
		case transactionField:
			b = appendInt(b, e.Transaction)
		case recordFields:
			if b = appendEpoch(b, " ", e.Epoch); e.Transaction != NoTransaction {
				b = strconv.AppendInt(append(b, " t"...), e.Transaction, 10)
			}
		}
	}
	return b
}

func (h *ShareHistory) writeTo(out *counter) {
	line := fmt.Appendf(nil, "share-group %d %d %s\n", h.LockDuration, h.DeliveryLimit, isolationName(h.ReadCommitted))
	out.write(line)
	for i := range h.Events {
		line = append(h.Events[i].append(line[:0]), '\n')
		out.write(line)
	}
}

// readShareLine parses a line whose first word begins with "share-".
func (p *lineReader) readShareLine(word []byte) {
	if string(word) == "share-group" {
		if p.h.Shares != nil {
			p.fail("a history has only one share group")
		}
		p.h.Shares = &ShareHistory{
			LockDuration:  time.Duration(p.number(math.MaxInt64)),
			DeliveryLimit: int32(p.number(math.MaxInt32)),
			ReadCommitted: p.isReadCommitted(),
		}
		return
	}
	for kind := range shareLines {
		if shareLines[kind].name == string(word) {
			p.readShareEvent(ShareEventKind(kind))
			return
		}
	}
	p.fail("unknown share group line %q", word)
}

func (p *lineReader) readShareEvent(kind ShareEventKind) {
	h := p.h.Shares
	if h == nil {
		p.fail("%s precedes the share-group line", shareLines[kind].name)
		return
	}
	e := ShareEvent{Kind: kind, Time: p.number(math.MaxInt64)}
	for _, field := range shareLines[kind].fields {
		switch field {
		case sessionField:
			e.Session = uint32(p.number(math.MaxUint32))
		case partitionField:
			e.Partition = p.name("partition")
		case offsetField:
			e.Offset = p.number(math.MaxInt64 - math.MaxInt32)
		case callField:
			e.Call = p.number(math.MaxInt64)
		case countField:
			e.Count = int32(p.number(math.MaxInt32))
		case ackField:
			e.Ack = Accept + AckType(p.oneOf("acknowledgement type", ackNames[:]))
		case transactionField:
			e.Transaction = p.number(math.MaxInt64)
		case recordFields:
			if e.Epoch, e.Transaction = p.epoch(), NoTransaction; p.take('t') {
				e.Transaction = p.number(math.MaxInt64)
			}
		}
	}
	if e.Call > e.Time {
		p.fail("the event at %d refers to the later time %d", e.Time, e.Call)
	}
	if n := len(h.Events); n > 0 && e.Time < h.Events[n-1].Time {
		p.fail("time %d follows time %d: share events are in order of time", e.Time, h.Events[n-1].Time)
	}
	h.Events = append(h.Events, e)
	p.h.shareLines = append(p.h.shareLines, int32(p.line))
}
