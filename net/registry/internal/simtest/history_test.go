//go:build synctests

package simtest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"

	"github.com/anishathalye/porcupine"
)

// operation is a request and its response, with the ticks of the history's clock at which they occurred.
type operation struct {
	Call, Return int64
	Input        input
	Output       output
}

// history sends requests and records them. It is safe for concurrent use.
type history struct {
	mu         sync.Mutex
	clock      int64 // orders calls and returns, also within one simulated instant
	operations []operation
}

func (h *history) tick() int64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.clock++
	return h.clock
}

func (h *history) do(handler http.Handler, in input) output {
	call, response := h.tick(), httptest.NewRecorder()
	handler.ServeHTTP(response, in.request())
	out, end := in.decode(response), h.tick()
	if in.isWrite() || !out.isUnknown() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.operations = append(h.operations, operation{Call: call, Return: end, Input: in, Output: out})
	}
	return out
}

func (in input) request() *http.Request {
	subject := fmt.Sprintf("s%d", in.Subject)
	method, path, body := "GET", "/subjects/"+subject, map[string]any{}
	switch in.Kind {
	case register:
		method, path, body["schema"] = "POST", path+"/versions", in.Schema.text(in.Subject)
		if in.Schema.Reference > 0 {
			body["references"] = []any{map[string]any{"name": "Library", "subject": "s0", "version": in.Schema.Reference}}
		}
	case getLatest:
		path += "/versions/latest"
	case getByID:
		path = fmt.Sprintf("/schemas/ids/%d", in.Number)
	case listVersions:
		path += "/versions?deleted=true"
	case getLevel:
		path = "/config/" + subject
	case setLevel:
		method, path, body["compatibility"] = "PUT", "/config/"+subject, in.Level
	case deleteVersion:
		method, path = "DELETE", fmt.Sprintf("%s/versions/%d?permanent=%t", path, in.Number, in.IsPermanent)
	case deleteSubject:
		method, path = "DELETE", fmt.Sprintf("%s?permanent=%t", path, in.IsPermanent)
	}
	encoded, _ := json.Marshal(body)
	return httptest.NewRequest(method, path, strings.NewReader(string(encoded)))
}

func (s schema) text(subject int) string {
	name, fieldType := "Event", "int"
	if subject == library {
		name = "Library"
	}
	if s.IsText {
		fieldType = "string"
	}
	return fmt.Sprintf(`{"type":"record","name":%q,"doc":"%d","fields":[{"name":"f","type":%q}]}`, name, s.Serial, fieldType)
}

// decode returns the code -1, which the model never expects, for a malformed response.
func (in input) decode(response *httptest.ResponseRecorder) (out output) {
	var list []int
	var object struct {
		Code               int `json:"error_code"`
		ID, Version        int
		Schema             string
		References         []struct{ Version int }
		CompatibilityLevel string
	}
	switch body := response.Body.Bytes(); {
	case json.Unmarshal(body, &list) == nil:
		return output{Text: fmt.Sprint(list)}
	case json.Unmarshal(body, new(int)) == nil:
		return output{Text: "[" + strings.TrimSpace(string(body)) + "]"}
	case json.Unmarshal(body, &object) != nil:
		return output{Code: -1}
	}
	out = output{Code: object.Code, ID: object.ID, Version: object.Version, Text: object.CompatibilityLevel}
	if object.Schema != "" {
		var record struct {
			Serial int `json:"doc,string"`
			Fields []struct{ Type string }
		}
		if json.Unmarshal([]byte(object.Schema), &record) != nil || len(record.Fields) != 1 {
			return output{Code: -1}
		}
		out.Schema = schema{Serial: record.Serial, IsText: record.Fields[0].Type == "string"}
		for _, r := range object.References {
			out.Schema.Reference = r.Version
		}
	}
	return out
}

var (
	errNotLinearizable = errors.New("the history is not linearizable")
	errUndecided       = errors.New("the history is undecided")
)

// maxSearchSteps ends a search that would exhaust the memory. A timeout cannot, because virtual time
// does not pass meanwhile. A usual history needs about a thousand steps.
var maxSearchSteps = flag.Int("history.steps", 100_000, "the steps after which the search of a history is undecided")

// checkWith must not run concurrently with requests. skips are as for newModel.
func (h *history) checkWith(skips []int, maxSteps int) (err error) {
	named := map[int]schema{}
	operations := make([]porcupine.Operation, len(h.operations))
	for i, o := range h.operations {
		in, out := o.Input, o.Output
		operations[i] = porcupine.Operation{Input: in, Call: o.Call, Output: out, Return: o.Return}
		if out.isUnknown() {
			operations[i].Return = h.fencedAt(o.Return)
		}
		if id := cmp.Or(out.ID, in.Number); out.Schema.Serial != 0 {
			if known, found := named[id]; found && known != out.Schema {
				err = fmt.Errorf("id %d names the schemas %+v and %+v", id, known, out.Schema)
			}
			named[id] = out.Schema
		}
	}
	model := newModel(skips)
	bounded, steps := model, 0
	bounded.StepContext = func(ctx context.Context, state, in, out any) (bool, any) {
		if steps++; steps > maxSteps {
			return false, nil
		}
		return model.StepContext(ctx, state, in, out)
	}
	switch isLinearizable := porcupine.CheckOperations(bounded, operations); {
	case isLinearizable:
	case steps > maxSteps:
		err = errors.Join(fmt.Errorf("%w after %d steps of the search; raise -history.steps", errUndecided, maxSteps), err)
	default:
		err = errors.Join(errNotLinearizable, err)
	}
	return err
}

// fencedAt returns when a write that timed out can no longer take effect: once a later transaction has
// committed. That is stricter than leaving the write open forever, and keeps the search small.
func (h *history) fencedAt(timedOut int64) int64 {
	end := int64(math.MaxInt64)
	for _, o := range h.operations {
		if o.Call > timedOut && o.Input.Kind == setLevel && o.Output.Code == 0 {
			end = min(end, o.Return)
		}
	}
	return end
}

// count returns the number of recorded operations that match.
func (h *history) count(matches func(input, output) bool) (n int) {
	for _, o := range h.operations {
		if matches(o.Input, o.Output) {
			n++
		}
	}
	return n
}
