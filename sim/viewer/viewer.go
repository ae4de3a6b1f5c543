package viewer

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"time"

	"barnabas/sim"
	"barnabas/sim/plan"
)

// Viewer responds to the requests of the page. It switches the process's mutant, so no other
// simulation may run meanwhile. The zero value offers only the lessons and the page's own plans.
type Viewer struct {
	Plan    *plan.Plan    // opens first; may be nil
	Text    string        // the file of Plan, if it has one, whose comments may make it a lesson
	Title   string        // of Plan, unless it is a lesson
	At      time.Duration // where Plan opens; 0 means at its first violation or fault
	Options sim.Options

	mu   sync.Mutex
	runs []*run // the most recently used last
}

// cachedRuns is enough for a run and its current branch.
const cachedRuns = 2

// request is a message of the page. It names its run completely, so the viewer has no sessions.
type request struct {
	Source *source     `json:"source"` // nil asks for the catalog
	Frame  *frameQuery `json:"frame"`  // nil asks for the run's summary
}

// source identifies a run. Without a lesson or a plan, it is that of Viewer.Plan.
type source struct {
	Lesson string       `json:"lesson"`
	Plan   string       `json:"plan"`
	IsOwn  bool         `json:"is_own"` // the user has written Plan, which exempts it from the limits on links
	Faults []addedFault `json:"faults"`
}

// Respond returns the JSON response to a JSON request. It has either the field "data" or "error".
func (v *Viewer) Respond(message []byte) []byte {
	v.mu.Lock()
	defer v.mu.Unlock()
	data, err := v.respond(message)
	response := map[string]any{"data": data}
	if err != nil {
		response = map[string]any{"error": err.Error()}
	}
	encoded, _ := json.Marshal(response) // all of its types can be encoded
	return encoded
}

func (v *Viewer) respond(message []byte) (_ any, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("the simulator failed: %v", cause)
		}
	}()
	var q request
	if err := json.Unmarshal(message, &q); err != nil {
		return nil, fmt.Errorf("invalid request: %w", err)
	}
	if q.Source == nil {
		return catalog{Lessons: listLessons(), HasPlan: v.Plan != nil}, nil
	}
	r, err := v.open(*q.Source)
	switch {
	case err != nil:
		return nil, err
	case q.Frame != nil:
		return r.frame(q.Frame), nil
	}
	return &r.summary, nil
}

// open returns a run from the cache, or else records it.
func (v *Viewer) open(s source) (r *run, err error) {
	if len(s.Faults) == 0 {
		s.Faults = nil
	}
	switch i := slices.IndexFunc(v.runs, func(r *run) bool { return reflect.DeepEqual(r.source, s) }); {
	case i >= 0:
		r = v.runs[i]
		v.runs = slices.Delete(v.runs, i, i+1)
	case s.Faults != nil:
		r, err = v.recordBranch(s)
	default:
		r, err = v.recordOriginal(s)
	}
	if err != nil {
		return nil, err
	}
	r.source = s
	v.runs = append(slices.Delete(v.runs, 0, max(0, len(v.runs)+1-cachedRuns)), r)
	return r, nil
}

func (v *Viewer) recordOriginal(s source) (*run, error) {
	text, parse := s.Plan, parseUntrusted
	switch {
	case s.Lesson != "":
		file, err := lessonFiles.ReadFile(lessonPath(s.Lesson))
		if err != nil {
			return nil, fmt.Errorf("lesson %.100q does not exist", s.Lesson)
		}
		text = string(file)
	case text == "" && v.Plan == nil:
		return nil, errors.New("the plan is empty")
	case text == "":
		return v.recordText(v.Plan, v.Text, v.Title, v.At)
	case s.IsOwn:
		parse = plan.Parse
	}
	p, err := parse(text)
	if err != nil {
		return nil, err
	}
	return v.recordText(p, text, "Your plan", 0)
}

// recordText records a plan with the lesson in the comments of text. Flags may have changed the plan
// since it was read from that text.
func (v *Viewer) recordText(p *plan.Plan, text, title string, at time.Duration) (*run, error) {
	l, err := parseLesson(text)
	if err != nil {
		return nil, err
	}
	l.title = cmp.Or(l.title, title)
	isEdited := l.dropBuiltInClaims(p)
	r, err := record(p, l, v.Options, at)
	if err != nil {
		return nil, err
	}
	if written, err := plan.Parse(text); err == nil && written.String() == p.String() {
		r.Plan = text // with all its comments and abbreviations
	}
	if isEdited {
		r.notef("The lesson's captions are hidden, because they may not be true of the edited plan.")
	}
	if placed := len(r.Captions); placed < len(l.cues) {
		r.notef("Caption %d and those after it are missing, because no event matches %s.", placed+1, l.cues[placed].event)
	}
	if at > 0 && len(r.Captions) > 0 {
		r.Start.At = min(at, r.End)
	}
	return r, nil
}
