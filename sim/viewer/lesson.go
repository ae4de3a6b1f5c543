package viewer

import (
	"embed"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"barnabas/core/mutant"
	"barnabas/sim/internal/report/inspect"
	"barnabas/sim/plan"
)

//go:embed lessons
var lessonFiles embed.FS

// lessonNames are in the order of the course.
var lessonNames = []string{
	"partitions", "keys", "replication", "failover", "acks", "unclean", "rebalance", "redelivery", "compaction",
	"transaction", "kafka-5355", "kafka-14704",
}

func lessonPath(name string) string { return "lessons/" + name + ".plan" }

// lesson is what the comments of a plan tell the page; docs/VIEWER.md has their format.
type lesson struct {
	title, summary string
	show           string // a topic or a partition, or ""
	cues           []cue
	comments       string // the lines that it was read from
	isGuided       bool   // the plan was written with cues, so the page omits what only experts need
}

// cue is a caption for the first matching event after that of the previous cue. Lessons name no
// times, because those change with the broker.
type cue struct {
	event *regexp.Regexp
	text  string // may refer to the groups of event
}

// caption is a cue at its place in a run.
type caption struct {
	At     time.Duration `json:"at"`
	Text   string        `json:"text"`
	Record *selection    `json:"record"` // that of the event, or nil
}

const maxPatternBytes = 200

// captionLine matches a comment that is indented by three spaces or a tab.
var captionLine = regexp.MustCompile(`^#(   | *\t)`)

func parseLesson(text string) (*lesson, error) {
	l := &lesson{}
	for i, line := range strings.Split(text, "\n") {
		keyword, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		switch {
		case keyword == "# Lesson":
			l.title = value
		case keyword == "# Summary":
			l.summary = value
		case keyword == "# Show":
			l.show = value
		case keyword == "# When" && (len(l.cues) == maxCaptions || len(value) > maxPatternBytes):
			return nil, fmt.Errorf("line %d: a plan may have %d captions, with patterns of %d bytes", i+1, maxCaptions, maxPatternBytes)
		case keyword == "# When":
			event, err := regexp.Compile(value)
			if err != nil {
				return nil, fmt.Errorf("line %d: %w", i+1, err)
			}
			l.cues, l.isGuided = append(l.cues, cue{event: event}), true
		case captionLine.MatchString(line) && len(l.cues) > 0:
			last := &l.cues[len(l.cues)-1]
			last.text = strings.TrimSpace(last.text + " " + strings.TrimSpace(line[1:]))
		default:
			continue
		}
		l.comments += line + "\n"
	}
	return l, nil
}

// dropBuiltInClaims removes the captions that l has from a built-in lesson with another plan than p,
// and marks that lesson's title. They are tested only for their own plan. It reports whether it has
// removed any.
func (l *lesson) dropBuiltInClaims(p *plan.Plan) bool {
	if l.comments == "" {
		return false
	}
	count, text := len(l.cues), p.String()
	var others []*lesson
	for _, name := range lessonNames {
		file, _ := lessonFiles.ReadFile(lessonPath(name)) // tests open every lesson
		builtIn, _ := parseLesson(string(file))
		if original, _ := plan.Parse(string(file)); original.String() == text {
			return false
		}
		others = append(others, builtIn)
	}
	for _, builtIn := range others {
		if l.title == builtIn.title {
			l.title = "Edited from: " + l.title
		}
		for _, claim := range builtIn.cues {
			l.cues = slices.DeleteFunc(l.cues, func(c cue) bool { return c.text == claim.text })
		}
	}
	return len(l.cues) < count
}

// captions places the cues in a run, up to the first that matches no event.
func (l *lesson) captions(t *inspect.Timeline) []caption {
	all, events := []caption{}, t.Events
	for _, c := range l.cues {
		i := slices.IndexFunc(events, func(e inspect.Event) bool {
			return e.Kind != inspect.KindDisk && (l.show == "" || concerns(&e, l.show)) && c.event.MatchString(e.Text)
		})
		if i < 0 {
			break
		}
		e := &events[i]
		text := c.event.ExpandString(nil, c.text, e.Text, c.event.FindStringSubmatchIndex(e.Text))
		placed := caption{At: e.At, Text: string(text)}
		if e.Batch != 0 {
			placed.Record = &selection{Batch: e.Batch, Offset: max(e.Offset, t.Batches[e.Batch-1].Base)}
		}
		all = append(all, placed)
		for len(events) > 0 && events[0].At <= e.At { // the page shows one caption per instant
			events = events[1:]
		}
	}
	return all
}

// catalog is what the page can open.
type catalog struct {
	Lessons []listedLesson `json:"lessons"`
	HasPlan bool           `json:"has_plan"`
}

type listedLesson struct {
	Name        string `json:"name"`
	Title       string `json:"title"`
	Summary     string `json:"summary"`
	IsAvailable bool   `json:"is_available"` // false if it needs a mutant that this build lacks
}

func listLessons() (all []listedLesson) {
	for _, name := range lessonNames {
		file, _ := lessonFiles.ReadFile(lessonPath(name)) // tests open every lesson
		l, _ := parseLesson(string(file))
		all = append(all, listedLesson{name, l.title, l.summary, mutant.Available || !strings.Contains(string(file), "\nmutant ")})
	}
	return all
}
