package page

import (
	"os"
	"strings"
	"testing"

	"barnabas/linearizability"
)

// Every finding in the test histories of package linearizability yields a page that shows its
// evidence.
func TestEveryFindingHasAPage(t *testing.T) {
	pages := 0
	for _, file := range []string{"stories.txt", "registers.txt"} {
		text, err := os.ReadFile("../../linearizability/testdata/" + file)
		if err != nil {
			t.Fatal(err)
		}
		for _, part := range strings.Split(string(text), "\n== ")[1:] {
			name, rest, _ := strings.Cut(part, "\n")
			lines := []string{"barnabas-history 1"}
			for _, line := range strings.Split(strings.TrimSpace(rest), "\n") {
				if !strings.HasPrefix(line, "-- ") {
					lines = append(lines, line)
				}
			}
			h, err := linearizability.Read(strings.NewReader(strings.Join(lines, "\n")))
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			report, err := linearizability.Check(h)
			if err != nil {
				continue // this history is deliberately invalid
			}
			for i := range report.Findings {
				f := &report.Findings[i]
				p := FromFinding(h, f)
				shown := render(t, p)
				rows := strings.Count(shown, `<li class="row proof`)
				if !strings.Contains(shown, f.Anomaly.String()) || rows < 1+len(f.Proof()) {
					t.Errorf("%s: %v has %d operations as evidence, but the page shows %d rows", name, f.Anomaly, len(f.Proof()), rows)
				}
				pages++
			}
		}
	}
	if pages < 40 {
		t.Errorf("%d pages", pages)
	}
}

// Topics, keys and values that look like HTML are escaped.
func TestTextsOfHistoriesStayTexts(t *testing.T) {
	const evil = `</script><img onerror=alert(1)>`
	var h linearizability.History
	client := h.AddClient(linearizability.Client{})
	h.AddPartition(linearizability.Partition{Name: evil + "-0"})
	h.Add(linearizability.Operation{Kind: linearizability.Poll, Client: client, Call: 1, Return: 2, Runs: []linearizability.Run{{Count: 1}}})
	h.Add(linearizability.Operation{
		Kind: linearizability.Set, Client: client, Call: 3, Return: 4, Register: &linearizability.Register{Key: evil, Value: evil, Metadata: -1},
	})
	text := render(t, FromFinding(&h, &linearizability.Finding{Where: evil, Detail: evil, Operations: []int{0, 1}}))
	if strings.Contains(text, "<img") || strings.Count(text, "</script") != 1 || strings.Count(text, "&lt;img onerror") < 8 {
		t.Errorf("the escaped text appears %d times:\n%s", strings.Count(text, "&lt;img onerror"), text)
	}
}
