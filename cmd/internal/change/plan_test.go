package change

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kerr"

	"barnabas/cmd/internal/cli"
)

// TestRunSaysWhatIsInEffect runs a plan that creates topic a, then b and c in one step, and then d.
func TestRunSaysWhatIsInEffect(t *testing.T) {
	created := func(name string) Difference { return Of(Create, Named("topic", name)) }
	denied := RequestError(kerr.TopicAuthorizationFailed)
	for _, c := range []struct {
		name                    string
		invalid, refusal, fails error // of the second step
		isDryRun                bool
		code                    int
		sent, printed, lastLine string
	}{
		{name: "success", sent: "abd", printed: "abcd"},
		{name: "dry run", isDryRun: true, refusal: denied, printed: "abcd"},
		{name: "invalid", invalid: denied, code: 1, lastLine: nothingChanged},
		{name: "invalid dry run", isDryRun: true, invalid: denied, code: 1, lastLine: nothingChanged},
		{name: "not confirmed", refusal: errors.New("no"), code: 2, lastLine: "see: "},
		{name: "rejected", fails: denied, code: 1, sent: "ab", printed: "a", lastLine: "only 1 change was applied"},
		{
			name: "partial", fails: fmt.Errorf("b: %w", PartialError{[]Difference{created("c")}, denied}),
			code: 1, sent: "ab", printed: "ac", lastLine: "only 2 changes were applied",
		},
		{name: "no response", fails: RequestError(io.EOF), code: 1, sent: "ab", printed: "a", lastLine: "may or may not"},
		{name: "timeout", fails: RequestError(kerr.RequestTimedOut), code: 1, sent: "ab", printed: "a", lastLine: "may or may not"},
	} {
		var stdout, stderr strings.Builder
		var f Flags
		f.Register(&cli.Program{Root: &cli.Command{}, Stdout: &stdout, Stderr: &stderr}, pflag.NewFlagSet("", pflag.ContinueOnError))
		f.IsDryRun = c.isDryRun
		sent := ""
		send := func(name string, err error) func() error {
			return func() error {
				sent += name
				return err
			}
		}
		code := f.Run("test", Plan{
			Steps: []Step{
				{Differences: []Difference{created("a")}, Apply: send("a", nil)},
				{[]Difference{created("b"), created("c")}, func() error { return c.invalid }, send("b", c.fails)},
				{Differences: []Difference{created("d")}, Apply: send("d", nil)},
			},
			Confirmations: []func() error{func() error { return c.refusal }},
		})
		want := ""
		for _, name := range c.printed {
			want += created(string(name)).describe(c.isDryRun) + "\n"
		}
		lines := strings.Split(strings.TrimSpace(stderr.String()), "\n")
		if code != c.code || sent != c.sent || stdout.String() != want || !strings.Contains(lines[len(lines)-1], c.lastLine) {
			t.Errorf("%s: got exit code %d and requests %q, want %d and %q\n%s%s", c.name, code, sent, c.code, c.sent, &stdout, &stderr)
		}
	}
}
