package page

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"
)

func render(t *testing.T, p *Page) string {
	t.Helper()
	var b strings.Builder
	if err := p.Write(&b); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func eventAt(ms int, who string, mark Mark, text string, of ...Records) Event {
	return Event{At: time.Duration(ms) * time.Millisecond, Who: who, Mark: mark, Text: text, Of: of}
}

// lostWritePage describes a broker that acknowledges before it syncs.
func lostWritePage() *Page {
	here, other := Records{"orders-0", 7, 8}, Records{"orders-0", 3, 4}
	return &Page{
		Invariant: "LostWrite", Happened: "offset 7 of orders-0 was acknowledged, and is gone from broker 1", Command: "barnabas sim run --seed 7",
		Events: []Event{
			eventAt(1, "producer 2", Sent, "sends record 2.1", other),
			eventAt(2, "producer 2", Sent, "sends record 2.2", here),
			eventAt(3, "broker 1", Written, "puts offset 7 into its log", here),
			eventAt(4, "producer 2", Answered, "is told", here),
			eventAt(4, "broker 2", Fault, "is killed"),
			eventAt(5, "broker 1", Other, "says hello"),
			eventAt(6, "disk 1", Fault, "loses its power"),
			eventAt(7, "", Broken, "offset 7 is gone"),
			eventAt(8, "broker 1", Fault, "is killed"),
		},
	}
}

func TestMentionedEvidenceIsHighlighted(t *testing.T) {
	p := lostWritePage()
	p.MarkMentionedEvidence()
	var proof []string
	for _, e := range p.Events {
		if e.Proof {
			proof = append(proof, e.Text)
		}
	}
	const want = "sends record 2.2, puts offset 7 into its log, is told, loses its power, offset 7 is gone"
	if got := strings.Join(proof, ", "); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	text := render(t, p)
	for _, want := range []string{
		"An acknowledged record is never lost.", p.Happened, p.Command, "<summary>1 more event</summary>",
		"<span>producer 2</span><span>broker 1</span><span>disk 1</span><span>others</span>",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
}

// User-supplied topics, keys and values are escaped.
func TestTextsStayTexts(t *testing.T) {
	const evil = `</script><img src=x onerror=alert(1)>"'--></style>{{.}}`
	p := lostWritePage()
	for _, text := range []*string{&p.Invariant, &p.Promised, &p.Happened, &p.Command, &p.Heading} {
		*text = evil
	}
	p.Listings = []Fact{{evil, evil}}
	p.Facts, p.Configs, p.Happened = []Fact{{evil, evil}}, []Fact{{evil, evil}}, "got "+evil+", want "+evil
	p.Events = append(p.Events, Event{Subject: &Subject{Groups: []string{evil}}, Request: evil, Response: evil})
	p.Events = append(p.Events, Event{Who: evil, Whom: evil, Mark: Broken, Text: evil, Proof: true}, Event{Who: evil, Text: evil})
	text := strings.Replace(render(t, p), "<script>"+filterScript+"</script>", "", 1)
	if n := strings.Count(text, "&lt;img src=x"); n < 12 {
		t.Errorf("the escaped text appears only %d times", n)
	}
	for _, tag := range regexp.MustCompile(`</?(script|img|style)`).FindAllString(text, -1) {
		if tag != "<style" && tag != "</style" {
			t.Errorf("unescaped %s", tag)
		}
	}
	if strings.Count(text, "<style") != 1 || strings.Count(text, "</style") != 1 {
		t.Error("a text closed the style element")
	}
}

// A page limits its size for browsers, and states how many events it omits.
func TestTooManyEventsAreTruncated(t *testing.T) {
	p := lostWritePage()
	for i := range maxEvents {
		p.Events = append(p.Events, eventAt(6, "broker 1", Other, fmt.Sprint("does ", i)))
	}
	p.LeftOut = 100
	p.MarkMentionedEvidence()
	text := render(t, p)
	if rows := strings.Count(text, "<time>"); rows != maxEvents {
		t.Errorf("%d rows", rows)
	}
	if !strings.Contains(text, "This page shows 10000 of 10109 events") || !strings.Contains(text, "sends record 2.2") {
		t.Error("the page does not state how many events it omits, or it omits evidence")
	}
}
