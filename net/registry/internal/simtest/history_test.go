//go:build synctests

package simtest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"

	"github.com/anishathalye/porcupine"
)

// history sends requests and records them. It is safe for concurrent use.
type history struct {
	mu         sync.Mutex
	clock      int64 // orders calls and returns, also within one simulated instant
	operations []porcupine.Operation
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
		h.operations = append(h.operations, porcupine.Operation{Input: in, Call: call, Output: out, Return: end})
	}
	return out
}

func (in input) request() *http.Request {
	subject := fmt.Sprintf("s%d", in.subject)
	method, path, body := "GET", "/subjects/"+subject, map[string]any{}
	switch in.kind {
	case register:
		method, path, body["schema"] = "POST", path+"/versions", in.schema.text(in.subject)
		if in.schema.reference > 0 {
			body["references"] = []any{map[string]any{"name": "Library", "subject": "s0", "version": in.schema.reference}}
		}
	case getLatest:
		path += "/versions/latest"
	case getByID:
		path = fmt.Sprintf("/schemas/ids/%d", in.number)
	case listVersions:
		path += "/versions?deleted=true"
	case getLevel:
		path = "/config/" + subject
	case setLevel:
		method, path, body["compatibility"] = "PUT", "/config/"+subject, in.level
	case deleteVersion:
		method, path = "DELETE", fmt.Sprintf("%s/versions/%d?permanent=%t", path, in.number, in.isPermanent)
	case deleteSubject:
		method, path = "DELETE", fmt.Sprintf("%s?permanent=%t", path, in.isPermanent)
	}
	encoded, _ := json.Marshal(body)
	return httptest.NewRequest(method, path, strings.NewReader(string(encoded)))
}

func (s schema) text(subject int) string {
	name, fieldType := "Event", "int"
	if subject == library {
		name = "Library"
	}
	if s.isText {
		fieldType = "string"
	}
	return fmt.Sprintf(`{"type":"record","name":%q,"doc":"%d","fields":[{"name":"f","type":%q}]}`, name, s.serial, fieldType)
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
		return output{text: fmt.Sprint(list)}
	case json.Unmarshal(body, new(int)) == nil:
		return output{text: "[" + strings.TrimSpace(string(body)) + "]"}
	case json.Unmarshal(body, &object) != nil:
		return output{code: -1}
	}
	out = output{code: object.Code, id: object.ID, version: object.Version, text: object.CompatibilityLevel}
	if object.Schema != "" {
		var record struct {
			Serial int `json:"doc,string"`
			Fields []struct{ Type string }
		}
		if json.Unmarshal([]byte(object.Schema), &record) != nil || len(record.Fields) != 1 {
			return output{code: -1}
		}
		out.schema = schema{serial: record.Serial, isText: record.Fields[0].Type == "string"}
		for _, r := range object.References {
			out.schema.reference = r.Version
		}
	}
	return out
}

var errNotLinearizable = errors.New("the history is not linearizable")

// maxSearchSteps ends a search that would exhaust the memory. A timeout cannot, because virtual time
// does not pass meanwhile. A usual history needs about a thousand steps.
const maxSearchSteps = 100_000

// checkWith must not run concurrently with requests. skips are as for newModel.
func (h *history) checkWith(skips []int) (err error) {
	named := map[int]schema{}
	operations := slices.Clone(h.operations)
	for i, o := range operations {
		in, out := o.Input.(input), o.Output.(output)
		if out.isUnknown() {
			operations[i].Return = h.fencedAt(o.Return)
		}
		if id := cmp.Or(out.id, in.number); out.schema.serial != 0 {
			if known, found := named[id]; found && known != out.schema {
				err = fmt.Errorf("id %d names the schemas %+v and %+v", id, known, out.schema)
			}
			named[id] = out.schema
		}
	}
	model := newModel(skips)
	bounded, steps := model, 0
	bounded.StepContext = func(ctx context.Context, state, in, out any) (bool, any) {
		if steps++; steps > maxSearchSteps {
			return false, nil
		}
		return model.StepContext(ctx, state, in, out)
	}
	switch isLinearizable := porcupine.CheckOperations(bounded, operations); {
	case isLinearizable:
	case steps > maxSearchSteps:
		err = errors.Join(fmt.Errorf("the history is undecided after %d steps of the search", maxSearchSteps), err)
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
		if o.Call > timedOut && o.Input.(input).kind == setLevel && o.Output.(output).code == 0 {
			end = min(end, o.Return)
		}
	}
	return end
}

// count returns the number of recorded operations that match.
func (h *history) count(matches func(input, output) bool) (n int) {
	for _, o := range h.operations {
		if matches(o.Input.(input), o.Output.(output)) {
			n++
		}
	}
	return n
}

func (h *history) String() string {
	var b strings.Builder
	for _, o := range h.operations {
		fmt.Fprintf(&b, "%d-%d %+v: %+v\n", o.Call, o.Return, o.Input, o.Output)
	}
	return b.String()
}
