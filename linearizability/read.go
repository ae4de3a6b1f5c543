package linearizability

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"barnabas/linearizability/replication"
)

// lineBytesMax limits the length of a line. It leaves room for a poll of a million runs.
const lineBytesMax = 64 << 20

// quotedBytesMax limits the input that an error message quotes.
const quotedBytesMax = 80

// Read parses a history. The format is text, with one item per line. The order is free, except that
// partitions and clients must be declared before use, and each client's operations must be in call
// order.
//
//	barnabas-history 1
//	partition NUMBER NAME [expires]
//	client NUMBER consumer|plain|retrying|idempotent [lossy]
//	send CLIENT PARTITION CALL RETURN ok VALUES@OFFSET [eEPOCH]
//	send CLIENT PARTITION CALL RETURN failed|unknown VALUES
//	poll CLIENT PARTITION CALL RETURN ok [from=OFFSET] VALUES@OFFSET[eEPOCH]... [final]
//	latest CLIENT PARTITION CALL RETURN ok OFFSET [eEPOCH] [final]
//	earliest CLIENT PARTITION CALL RETURN ok OFFSET
//	create|delete|set|get CLIENT CALL RETURN ok|failed|unknown|conflict KEY=VALUE [mOFFSET]
//
// Numbers start at 0. CALL and RETURN are nanoseconds on one clock; RETURN is - if the operation
// was not seen to end. VALUES is CLIENT.NUMBER for one record of that client, or
// CLIENT.NUMBER+COUNT for consecutive ones. A poll may also have ! or !+COUNT for records that the
// broker declines to serve. eEPOCH is the leader epoch and mOFFSET an offset in the metadata log,
// if known. Empty lines and lines that start with # are ignored. Package replication describes the
// lines of History.Replication.
//
// The lines of a TransactionHistory:
//
//	txn-producer NUMBER TRANSACTIONAL-ID READY
//	txn NUMBER PRODUCER BEGINS [commit|abort ENDS ok|failed|unknown]
//	txn-write TXN.RECORD[@OFFSET] PARTITION [input=TXN.RECORD]
//	txn-reader NUMBER PARTITION FROM-OFFSET read_committed|read_uncommitted
//	txn-read READER RETURN TXN.RECORD@OFFSET [final]
//	txn-loss PARTITION FROM-TIME TO-TIME
//	txn-unread PARTITION FROM-OFFSET read_committed|read_uncommitted
//	txn-complete
//
// Here PARTITION is a name. A producer fences the earlier ones with its transactional ID. Final
// reads follow all writes, and txn-complete states that they cover every partition at both
// isolation levels. Without it, lost writes, atomicity, fencing and exactly-once processing are not
// checked. txn-unread is an exception to txn-complete: that final read stopped before the offset.
//
// The lines of a ShareHistory, in order of TIME (see ShareEventKind):
//
//	share-group LOCK-NANOSECONDS DELIVERY-LIMIT read_committed|read_uncommitted
//	share-reset TIME PARTITION OFFSET
//	share-commit TIME TRANSACTION
//	share-acquire TIME SESSION PARTITION OFFSET CALL DELIVERY-COUNT [eEPOCH] [tTRANSACTION]
//	share-ack TIME SESSION PARTITION OFFSET accept|release|reject|renew
//	share-ack-ok|share-ack-failed TIME SESSION PARTITION OFFSET
//	share-alive TIME SESSION CALL
//	share-close TIME SESSION
//	share-no-response TIME PARTITION
//	share-drained TIME PARTITION OFFSET COUNT
//	share-loss TIME PARTITION SINCE
//
// The text is UTF-8, or UTF-16 with a byte-order mark. A malformed history yields an
// *InvalidError with the line number.
func Read(r io.Reader) (*History, error) {
	in := bufio.NewScanner(transform.NewReader(bufio.NewReaderSize(r, 64<<10), unicode.BOMOverride(transform.Nop)))
	in.Buffer(make([]byte, 64<<10), lineBytesMax)
	// The decoder returns 4 KiB at a time. Searching a long line from its start after each would be quadratic.
	searched := 0
	in.Split(func(data []byte, atEOF bool) (int, []byte, error) {
		if !atEOF && bytes.IndexByte(data[searched:], '\n') < 0 {
			searched = len(data)
			return 0, nil, nil
		}
		searched = 0
		return bufio.ScanLines(data, atEOF)
	})
	p := lineReader{h: &History{}}
	for in.Scan() {
		p.line++
		line := bytes.TrimRight(in.Bytes(), " \r")
		switch {
		case p.line == 1 && bytes.IndexByte(line, 0) >= 0:
			p.fail("the header has a zero byte, as in UTF-32, or in UTF-16 without a byte-order mark; save the file as UTF-8")
		case p.line == 1:
			if string(line) != header {
				p.fail("invalid header: want %q, got %q", header, line[:min(len(line), 40)])
			}
		case len(line) > 0 && line[0] != '#':
			p.rest = line
			p.read()
		}
		if p.err != nil {
			return nil, p.err
		}
	}
	switch err := in.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return nil, &InvalidError{p.line + 1, fmt.Sprintf("more than %d bytes in one line", lineBytesMax)}
	case err != nil:
		return nil, err
	case p.line == 0:
		return nil, &InvalidError{1, fmt.Sprintf("empty input: want the header %q", header)}
	}
	return p.h, nil
}

// lineReader parses the lines of a history. It keeps only the first error.
type lineReader struct {
	h    *History
	line int
	rest []byte // the unparsed part of the line
	err  error
	runs []Run // scratch space for one poll
	slab []Run // backing storage for the polls' runs

	lastReady    map[string]int64           // by transactional ID
	finalReaders map[CommittedReader]uint32 // by partition and isolation level
}

func (p *lineReader) fail(format string, arguments ...any) {
	if p.err != nil {
		return
	}
	for i, argument := range arguments {
		if text, ok := argument.([]byte); ok && len(text) > quotedBytesMax {
			arguments[i] = string(text[:quotedBytesMax]) + "..."
		}
	}
	p.err = &InvalidError{p.line, fmt.Sprintf(format, arguments...)}
}

func (p *lineReader) read() {
	line := p.rest
	word := p.word()
	if replication.IsEvent(string(word)) {
		p.readReplicationEvent(line)
		return
	}
	switch {
	case string(word) == "partition":
		p.readPartition()
	case string(word) == "client":
		p.readClient()
	case bytes.HasPrefix(word, []byte("txn")):
		p.readTransactionLine(word)
	case bytes.HasPrefix(word, []byte("share-")):
		p.readShareLine(word)
	default:
		kind, ok := find(kindNames[:], word)
		if !ok {
			p.fail("unknown operation %q: want one of %v", word, kindNames)
			return
		}
		p.readOperation(Kind(kind))
	}
	if len(p.rest) > 0 {
		p.fail("unexpected %q", p.rest)
	}
}

func (p *lineReader) readReplicationEvent(line []byte) {
	e, err := replication.ParseLine(string(line))
	if err != nil {
		p.fail("%v", err)
		return
	}
	p.h.Replication = append(p.h.Replication, e)
	p.h.replicationLines = append(p.h.replicationLines, int32(p.line))
}

func (p *lineReader) readPartition() {
	number := p.nextNumber("partition", len(p.h.Partitions))
	partition := Partition{Name: string(p.word())}
	if partition.Name == "" {
		p.fail("partition %d has no name", number)
	}
	partition.Expires = p.isNext("expires")
	p.h.AddPartition(partition)
}

func (p *lineReader) readClient() {
	p.nextNumber("client", len(p.h.Clients))
	class := p.oneOf("client class", classNames[:])
	p.h.AddClient(Client{Class: Class(class), Lossy: p.isNext("lossy")})
}

func (p *lineReader) readOperation(kind Kind) {
	o := Operation{Kind: kind, Epoch: NoEpoch, Offset: -1}
	if o.Client = p.reference("client", len(p.h.Clients)); !kind.OfRegister() {
		o.Partition = p.reference("partition", len(p.h.Partitions))
	}
	o.Call = p.number(Never)
	if o.Return = Never; !p.isNext("-") {
		o.Return = p.number(Never)
	}
	if o.Return < o.Call {
		p.fail("the operation returns at %d, before its call at %d", o.Return, o.Call)
	}
	o.Outcome = Outcome(p.oneOf("outcome", outcomeNames[:]))
	if p.err != nil {
		return
	}
	switch {
	case kind.OfRegister():
		p.readRegister(&o)
	case kind == Send:
		p.readSend(&o)
	case kind == Poll:
		p.readPoll(&o)
	case o.Outcome == OK:
		o.Offset = p.number(math.MaxInt64)
		o.Epoch = p.epoch()
		o.Final = kind == Latest && p.isNext("final")
	}
	if o.Outcome == Conflict && kind != Create && kind != Delete {
		p.fail("a %s has no outcome %q", kind, o.Outcome)
	}
	p.h.lines = append(p.h.lines, int32(p.line))
	p.h.Add(o)
}

func (p *lineReader) readSend(o *Operation) {
	run := p.run(o.Outcome == OK)
	o.First, o.Count = run.First, run.Count
	if o.Outcome == OK {
		o.Offset, o.Epoch = run.Offset, p.epoch()
	}
	switch {
	case p.err != nil:
	case o.First == Refused || o.First.Client() != o.Client:
		p.fail("client %d sends value %v, which is not its own", o.Client, o.First)
	case p.h.Clients[o.Client].Class == Consumer:
		p.fail("client %d is a consumer and cannot send", o.Client)
	}
}

func (p *lineReader) readPoll(o *Operation) {
	const from = "from="
	if bytes.HasPrefix(p.rest, []byte(from)) {
		p.rest = p.rest[len(from):]
		o.Offset = p.number(math.MaxInt64)
	}
	p.runs = p.runs[:0]
	for len(p.rest) > 0 && p.err == nil {
		if o.Final = p.isNext("final"); o.Final {
			break
		}
		p.runs = append(p.runs, p.run(true))
	}
	if o.Outcome != OK && (len(p.runs) > 0 || o.Final) {
		p.fail("a poll that is not ok cannot return records")
	}
	if len(p.slab)+len(p.runs) > cap(p.slab) {
		p.slab = make([]Run, 0, max(4096, len(p.runs)))
	}
	n := len(p.slab)
	p.slab = append(p.slab, p.runs...)
	o.Runs = slices.Clip(p.slab[n:])
}

func (p *lineReader) readRegister(o *Operation) {
	key, value, ok := bytes.Cut(p.word(), []byte("="))
	if !ok || len(key) == 0 {
		p.fail("a register is written KEY=VALUE")
	}
	o.Register = &Register{string(key), string(value), -1}
	if len(p.rest) > 0 {
		if p.rest[0] != 'm' {
			p.fail("unexpected %q", p.rest)
			return
		}
		p.rest = p.rest[1:]
		o.Register.Metadata = p.number(math.MaxInt64)
	}
}

// word consumes the next word.
func (p *lineReader) word() []byte {
	end := bytes.IndexByte(p.rest, ' ')
	if end < 0 {
		end = len(p.rest)
	}
	word := p.rest[:end]
	p.rest = bytes.TrimLeft(p.rest[end:], " ")
	return word
}

// name consumes a word that must be present.
func (p *lineReader) name(what string) string {
	word := p.word()
	if len(word) == 0 {
		p.fail("the %s is missing", what)
	}
	return string(word)
}

// oneOf consumes one of the names, and returns its index.
func (p *lineReader) oneOf(what string, names []string) int {
	word := p.word()
	index, ok := find(names, word)
	if !ok {
		p.fail("unknown %s %q: want one of %v", what, word, names)
	}
	return index
}

// nextNumber consumes the number in a declaration that follows count others.
func (p *lineReader) nextNumber(what string, count int) int64 {
	number := p.number(math.MaxUint32)
	if number != int64(count) {
		p.fail("%s %d follows %d others: %[1]ss are numbered from 0", what, number, count)
	}
	return number
}

// reference consumes the number of one of count declarations.
func (p *lineReader) reference(what string, count int) uint32 {
	number := p.number(math.MaxUint32)
	if number >= int64(count) {
		p.fail("there is no %s %d", what, number)
	}
	return uint32(number)
}

// isNext consumes the word if it is next, and reports whether it was.
func (p *lineReader) isNext(word string) bool {
	rest, ok := bytes.CutPrefix(p.rest, []byte(word))
	if !ok || len(rest) > 0 && rest[0] != ' ' {
		return false
	}
	p.rest = bytes.TrimLeft(rest, " ")
	return true
}

// number consumes a word that is a number.
func (p *lineReader) number(most int64) int64 {
	n := p.digits(most)
	if len(p.rest) > 0 && p.rest[0] != ' ' {
		p.fail("%q after a number", p.word())
	}
	p.rest = bytes.TrimLeft(p.rest, " ")
	return n
}

// digits consumes the digits at the start of a word.
func (p *lineReader) digits(most int64) int64 {
	n, i := int64(0), 0
	for ; i < len(p.rest) && p.rest[i] >= '0' && p.rest[i] <= '9'; i++ {
		d := int64(p.rest[i] - '0')
		if n > (math.MaxInt64-d)/10 {
			p.fail("a number is too large")
			return 0
		}
		n = n*10 + d
	}
	if i == 0 {
		p.fail("a number is missing at %q", p.word())
	} else if n > most {
		p.fail("%d is too large: at most %d", n, most)
	}
	p.rest = p.rest[i:]
	return n
}

// take consumes the byte if it is next.
func (p *lineReader) take(c byte) bool {
	if len(p.rest) == 0 || p.rest[0] != c {
		return false
	}
	p.rest = p.rest[1:]
	return true
}

// run consumes a VALUES word, with @OFFSET if placed is set.
func (p *lineReader) run(placed bool) (r Run) {
	r.Epoch, r.Count, r.First = NoEpoch, 1, Refused
	if !p.take('!') {
		client := p.digits(math.MaxUint32 - 1)
		if !p.take('.') {
			p.fail("a value is written CLIENT.NUMBER")
		}
		r.First = MakeValue(uint32(client), uint32(p.digits(math.MaxUint32)))
	}
	if p.take('+') {
		r.Count = int32(p.digits(math.MaxInt32))
	}
	if r.Count == 0 || r.First != Refused && int64(r.First.Number())+int64(r.Count)-1 > math.MaxUint32 {
		p.fail("%d values from %v: the count is out of range", r.Count, r.First)
	}
	if placed {
		if !p.take('@') {
			p.fail("values are written VALUES@OFFSET")
		}
		r.Offset = p.digits(math.MaxInt64 - math.MaxInt32)
		if p.take('e') {
			r.Epoch = int32(p.digits(math.MaxInt32))
		}
	}
	if len(p.rest) > 0 && p.rest[0] != ' ' {
		p.fail("%q after values", p.word())
	}
	p.rest = bytes.TrimLeft(p.rest, " ")
	return r
}

// epoch consumes an optional eEPOCH word.
func (p *lineReader) epoch() int32 {
	if !p.take('e') {
		return NoEpoch
	}
	return int32(p.number(math.MaxInt32))
}

func find(names []string, word []byte) (int, bool) {
	for i, name := range names {
		if name == string(word) {
			return i, true
		}
	}
	return 0, false
}
