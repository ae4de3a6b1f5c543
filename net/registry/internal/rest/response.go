package rest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"iter"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"barnabas/net/registry/internal/state"
)

// The response bodies that are not simply encoded as JSON, besides *schemaBody.
type (
	// schemaText is sent as it is.
	schemaText string
	// list is a JSON array whose items are produced while it is sent. An item may be an error.
	list iter.Seq[any]
	// noContent is a response with status 204.
	noContent struct{}
)

// The values of the headers of every response, which are shared to save allocations.
var (
	contentTypeHeader = []string{contentType}
	noSniffHeader     = []string{"nosniff"}
)

// chunkBytes is the size of the parts in which a response is encoded and sent.
const chunkBytes = smallBytes / 4

// response sends a body in parts, so that its memory depends neither on the length of a list nor on
// the size of a schema.
type response struct {
	w       http.ResponseWriter
	request *request
	buffer  bytes.Buffer
	began   time.Time // of the first write; zero before it
	err     error     // of a write or of an item

	hasDeadline bool // the request has held a reservation, so each write renews the deadline
}

func (r *request) respond(w http.ResponseWriter, body any, err error) {
	header := w.Header()
	header["Content-Type"], header["X-Content-Type-Options"] = contentTypeHeader, noSniffHeader
	out := response{w: w, request: r, err: err}
	if err == nil {
		out.writeBody(body)
	}
	switch {
	case out.err == nil:
	case out.began.IsZero():
		out.replaceWithError()
	default: // the status has been sent, so only a broken connection can tell the client
		panic(http.ErrAbortHandler)
	}
	out.flush()
}

func (o *response) replaceWithError() {
	e := asError(o.err)
	status := statusOf(e)
	if status == http.StatusUnauthorized {
		o.w.Header().Set("WWW-Authenticate", `Basic realm="schema registry"`)
	}
	o.w.WriteHeader(status)
	o.buffer.Reset()
	o.err = nil
	o.encode(e)
	o.buffer.WriteByte('\n')
}

func (o *response) writeBody(body any) {
	switch b := body.(type) {
	case noContent:
		o.w.WriteHeader(http.StatusNoContent)
	case schemaText:
		writeRaw(o, b)
	default:
		o.writeValue(body)
		o.buffer.WriteByte('\n')
	}
}

func (o *response) writeValue(value any) {
	switch v := value.(type) {
	case error:
		o.err = v
	case *schemaBody:
		o.writeSchema(v)
	case json.RawMessage:
		writeRaw(o, v)
	case map[string]json.RawMessage:
		o.buffer.WriteByte('{')
		for i, name := range slices.Sorted(maps.Keys(v)) {
			if i > 0 {
				o.buffer.WriteByte(',')
			}
			o.encode(name)
			o.buffer.WriteByte(':')
			writeRaw(o, v[name])
		}
		o.buffer.WriteByte('}')
	case list:
		o.buffer.WriteByte('[')
		separator := ""
		for item := range v {
			writeRaw(o, separator)
			o.writeValue(item)
			if o.err != nil {
				return
			}
			separator = ","
		}
		o.buffer.WriteByte(']')
	default:
		o.encode(value)
	}
}

func (o *response) writeSchema(b *schemaBody) {
	o.encode(b)
	o.buffer.Truncate(o.buffer.Len() - len("}"))
	optional := func(name string, length int, value any) {
		if length > 0 {
			o.buffer.WriteString(`,"` + name + `":`)
			o.writeValue(value)
		}
	}
	optional("references", len(b.references), listOf(slices.Values(b.references)))
	optional("metadata", len(b.contract.Metadata), b.contract.Metadata)
	optional("ruleSet", len(b.contract.RuleSet), b.contract.RuleSet)
	o.buffer.WriteString(`,"schema":`)
	o.writeString(b.text)
	if b.isDeleted {
		o.buffer.WriteString(`,"deleted":true`)
	}
	o.buffer.WriteByte('}')
}

func (o *response) writeString(text string) {
	o.buffer.WriteByte('"')
	for text != "" && o.err == nil {
		n := min(len(text), chunkBytes)
		for n < len(text) && !utf8.RuneStart(text[n]) {
			n++
		}
		start := o.buffer.Len()
		o.encode(text[:n])
		quoted := o.buffer.Bytes()[start:]
		o.buffer.Truncate(start + copy(quoted, quoted[1:len(quoted)-1]))
		o.flushIfFull()
		text = text[n:]
	}
	o.buffer.WriteByte('"')
}

func writeRaw[T ~string | ~[]byte](o *response, text T) {
	for len(text) > 0 && o.err == nil {
		n := min(len(text), chunkBytes)
		o.buffer.Write([]byte(text[:n]))
		o.flushIfFull()
		text = text[n:]
	}
}

// encode adds a small value to the buffer.
func (o *response) encode(value any) {
	encoder := json.NewEncoder(&o.buffer)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		o.err = err
		return
	}
	o.buffer.Truncate(o.buffer.Len() - len("\n"))
}

func (o *response) flushIfFull() {
	if o.buffer.Len() >= 2*chunkBytes {
		o.flush()
	}
}

func (o *response) flush() {
	if o.began.IsZero() {
		o.began = time.Now()
	}
	o.hasDeadline = o.hasDeadline || o.request.releaseTransfer != nil
	if o.hasDeadline {
		_ = o.request.control.SetWriteDeadline(nextDeadline(o.began)) // not every server supports deadlines
	}
	if o.err == nil {
		_, o.err = o.buffer.WriteTo(o.w)
	}
}

func listOf[T any](items iter.Seq[T]) list {
	return func(yield func(any) bool) { items(func(item T) bool { return yield(item) }) }
}

func asError(err error) *state.Error {
	if e, isResponse := errors.AsType[*state.Error](err); isResponse {
		return e
	}
	message := strings.ReplaceAll(err.Error(), "\n", "; ")
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		return &state.Error{Code: state.Timeout, Message: "Operation timed out: " + message}
	}
	return &state.Error{Code: state.StoreFailure, Message: "Error in the backend data store: " + message}
}

func statusOf(e *state.Error) int {
	if e.Code >= 1000 {
		return int(e.Code) / 100
	}
	return int(e.Code)
}
