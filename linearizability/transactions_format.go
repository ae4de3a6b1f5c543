package linearizability

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strconv"
)

// transactionLines are the line numbers of the parts of a TransactionHistory in a file.
type transactionLines struct{ transactions, reads, left, written []int32 }

var isolationNames = [...]string{"read_uncommitted", "read_committed"}

func isolationName(readCommitted bool) string {
	if readCommitted {
		return isolationNames[1]
	}
	return isolationNames[0]
}

func (p *lineReader) isReadCommitted() bool {
	return p.oneOf("isolation level", isolationNames[:]) == 1
}

func (h *TransactionHistory) writeTo(out *counter) {
	var line []byte
	emit := func(b []byte) {
		line = append(b, '\n')
		out.write(line)
	}
	for i, p := range h.Producers {
		emit(fmt.Appendf(line[:0], "txn-producer %d %s %d", i, p.ID, p.Ready))
	}
	for i := range h.Transactions {
		emit(h.Transactions[i].append(line[:0], uint32(i)))
		for k, w := range h.Transactions[i].Writes {
			emit(w.append(line[:0], TransactionalValue{uint32(i), uint32(k)}))
		}
	}
	for i, r := range h.Readers {
		emit(fmt.Appendf(line[:0], "txn-reader %d %s %d %s", i, r.Partition, r.From, isolationName(!r.Uncommitted)))
	}
	for i, reads := range [][]CommittedRead{h.Reads, h.FinalCommitted, h.FinalUncommitted} {
		for _, r := range reads {
			emit(r.append(line[:0], i > 0))
		}
	}
	for _, l := range h.Losses {
		emit(fmt.Appendf(line[:0], "txn-loss %s %d %d", l.Partition, l.From, l.To))
	}
	for _, u := range h.Unread {
		emit(fmt.Appendf(line[:0], "txn-unread %s %d %s", u.Partition, u.From, isolationName(!u.Uncommitted)))
	}
	if h.IsComplete {
		emit(append(line[:0], "txn-complete"...))
	}
}

func (t *Transaction) append(b []byte, number uint32) []byte {
	b = fmt.Appendf(b, "txn %d %d %d", number, t.Producer, t.Begins)
	switch {
	case t.Commits:
		return fmt.Appendf(b, " commit %d %v", t.Ends, t.Outcome)
	case t.Ends != Never:
		return fmt.Appendf(b, " abort %d %v", t.Ends, t.Outcome)
	}
	return b
}

func (w *TransactionalWrite) append(b []byte, v TransactionalValue) []byte {
	b = v.append(append(b, "txn-write "...))
	if w.Offset >= 0 {
		b = strconv.AppendInt(append(b, '@'), w.Offset, 10)
	}
	b = append(append(b, ' '), w.Partition...)
	if w.HasInput {
		b = w.Input.append(append(b, " input="...))
	}
	return b
}

func (r *CommittedRead) append(b []byte, final bool) []byte {
	b = appendInt(appendInt(append(b, "txn-read"...), int64(r.Reader)), r.Return)
	b = strconv.AppendInt(append(r.Value.append(append(b, ' ')), '@'), r.Offset, 10)
	if final {
		b = append(b, " final"...)
	}
	return b
}

func (v TransactionalValue) append(b []byte) []byte {
	b = strconv.AppendUint(b, uint64(v.Transaction), 10)
	return strconv.AppendUint(append(b, '.'), uint64(v.Write), 10)
}

// readTransactionLine parses a line whose first word begins with "txn".
func (p *lineReader) readTransactionLine(word []byte) {
	if p.h.Transactions == nil {
		p.h.Transactions = &TransactionHistory{}
		p.lastReady, p.finalReaders = make(map[string]int64), make(map[CommittedReader]uint32)
	}
	switch h := p.h.Transactions; string(word) {
	case "txn-producer":
		p.nextNumber("producer", len(h.Producers))
		producer := TransactionalProducer{p.name("transactional ID"), p.number(Never)}
		if producer.Ready < p.lastReady[producer.ID] {
			p.fail("the producer is ready at %d, before its predecessor at %d", producer.Ready, p.lastReady[producer.ID])
		}
		p.lastReady[producer.ID], h.Producers = producer.Ready, append(h.Producers, producer)
	case "txn":
		p.readTransaction(h)
	case "txn-write":
		p.readTransactionalWrite(h)
	case "txn-reader":
		p.nextNumber("reader", len(h.Readers))
		h.Readers = append(h.Readers, CommittedReader{p.name("partition"), p.number(math.MaxInt64), !p.isReadCommitted()})
	case "txn-read":
		p.readCommittedRead(h)
	case "txn-loss":
		loss := TransactionLoss{p.name("partition"), p.number(Never), p.number(Never)}
		if h.Losses = append(h.Losses, loss); loss.To < loss.From {
			p.fail("the loss ends at %d, before it begins at %d", loss.To, loss.From)
		}
	case "txn-unread":
		h.Unread = append(h.Unread, CommittedReader{p.name("partition"), p.number(math.MaxInt64), !p.isReadCommitted()})
	case "txn-complete":
		h.IsComplete = true
	default:
		p.fail("unknown transaction line %q", word)
	}
}

func (p *lineReader) readTransaction(h *TransactionHistory) {
	p.nextNumber("transaction", len(h.Transactions))
	t := Transaction{Producer: p.reference("producer", len(h.Producers)), Begins: p.number(Never), Ends: Never, Outcome: Unknown}
	if len(p.rest) > 0 {
		t.Commits = p.oneOf("end of a transaction", []string{"commit", "abort"}) == 0
		t.Ends, t.Outcome = p.number(Never-1), Outcome(p.oneOf("outcome", outcomeNames[:Conflict]))
	}
	if t.Ends < t.Begins {
		p.fail("the transaction ends at %d, before it begins at %d", t.Ends, t.Begins)
	}
	h.Transactions = append(h.Transactions, t)
	p.h.transactionLines.transactions = append(p.h.transactionLines.transactions, int32(p.line))
}

func (p *lineReader) readTransactionalWrite(h *TransactionHistory) {
	v, offset := p.transactionalValue()
	w := TransactionalWrite{Partition: p.name("partition"), Offset: offset}
	if p.rest, w.HasInput = bytes.CutPrefix(p.rest, []byte("input=")); w.HasInput {
		if w.Input, offset = p.transactionalValue(); offset >= 0 {
			p.fail("an input is written without its offset")
		}
	}
	if int(v.Transaction) >= len(h.Transactions) {
		p.fail("there is no transaction %d", v.Transaction)
		return
	}
	t := &h.Transactions[v.Transaction]
	if int(v.Write) != len(t.Writes) {
		p.fail("record %d follows %d others: the records of a transaction are numbered from 0", v.Write, len(t.Writes))
	}
	t.Writes = append(t.Writes, w)
}

func (p *lineReader) readCommittedRead(h *TransactionHistory) {
	r := CommittedRead{Reader: p.reference("reader", len(h.Readers)), Return: p.number(Never)}
	if r.Value, r.Offset = p.transactionalValue(); r.Offset < 0 {
		p.fail("a record that was read is written TRANSACTION.RECORD@OFFSET")
	}
	if p.err != nil {
		return
	}
	reads, lines := &h.Reads, &p.h.transactionLines.reads
	if p.isNext("final") {
		reader := h.Readers[r.Reader]
		if reads, lines = &h.FinalCommitted, &p.h.transactionLines.left; reader.Uncommitted {
			reads, lines = &h.FinalUncommitted, &p.h.transactionLines.written
		}
		reader.From = 0
		if other, known := p.finalReaders[reader]; known && other != r.Reader {
			p.fail("reader %d already has the final reads of %q at this isolation level", other, reader.Partition)
		}
		p.finalReaders[reader] = r.Reader
	}
	*reads, *lines = append(*reads, r), append(*lines, int32(p.line))
}

// transactionalValue consumes a word TRANSACTION.RECORD[@OFFSET]. The offset is -1 if it is absent.
func (p *lineReader) transactionalValue() (v TransactionalValue, offset int64) {
	v.Transaction = uint32(p.digits(math.MaxUint32))
	if !p.take('.') {
		p.fail("a transactional record is written TRANSACTION.RECORD")
	}
	v.Write, offset = uint32(p.digits(math.MaxUint32)), -1
	if p.take('@') {
		offset = p.digits(math.MaxInt64 - 1)
	}
	if len(p.rest) > 0 && p.rest[0] != ' ' {
		p.fail("%q after a record", p.word())
	}
	p.rest = bytes.TrimLeft(p.rest, " ")
	return v, offset
}

// transactionEvidence returns the lines that prove a finding.
func (h *History) transactionEvidence(e *transactionProof) (all []Evidence) {
	t, lines := h.Transactions, &h.transactionLines
	for _, number := range slices.Compact(e.transactions) {
		if int(number) < len(t.Transactions) {
			text := t.Transactions[number].append(nil, number)
			all = append(all, Evidence{lineAt(lines.transactions, int(number)), t.Transactions[number].Begins, string(text)})
		}
	}
	numbers := [][]int32{lines.reads, lines.left, lines.written}
	for list, reads := range [][]CommittedRead{t.Reads, t.FinalCommitted, t.FinalUncommitted} {
		for i := range reads {
			if &reads[i] == e.read {
				all = append(all, Evidence{lineAt(numbers[list], i), e.read.Return, string(e.read.append(nil, list > 0))})
			}
		}
	}
	return all
}
