package cluster

import (
	"fmt"
	"strings"
	"time"

	"barnabas/cmd/internal/agreement"
	"barnabas/cmd/internal/cli"
)

const remedyWarning = `Keeping some replicas deletes the others, so first save the records that only those have.
"Replicas that differ" in docs/TROUBLESHOOTING.md says how, and which replicas to keep.`

func formatVerdict(r agreement.Result, asJSON bool) string {
	var b strings.Builder
	name := fmt.Sprintf("%s[%d]", cli.SafeName(r.Topic), r.Partition)
	switch {
	case asJSON:
		cli.WriteJSON(&b, r)
	case r.Verdict == agreement.Inconclusive:
		fmt.Fprintf(&b, "%s: inconclusive: %s\n", name, cli.EscapeControls(r.Error))
	case r.Verdict == agreement.Differ:
		fmt.Fprintf(&b, "%s: %v\n", name, r.Difference)
		for _, v := range r.Difference.Variants {
			fmt.Fprintf(&b, "  to keep broker %s: %s\n", cli.JoinIDs(v.Brokers), reassignCommand(r, v.Brokers))
		}
		fmt.Fprintf(&b, "  then replicate again: %s\n", reassignCommand(r, r.Replicas))
	}
	return b.String()
}

func reassignCommand(r agreement.Result, to []int32) string {
	flags := fmt.Sprintf("--to %s -r %d", cli.JoinIDs(to), len(to))
	if strings.HasPrefix(r.Topic, "-") {
		flags += " --"
	}
	return fmt.Sprintf("%s %s %s:%d", reassignPath, flags, cli.ShellQuoteIfNeeded(cli.EscapeControls(r.Topic)), r.Partition)
}

func (v *verifier) logProgress() {
	if time.Since(v.lastProgress) >= progressInterval {
		v.lastProgress = time.Now()
		v.p.Logf("%d of %s done, %s read", v.done, cli.Pluralize(v.total, "partition"), cli.FormatBytes(v.bytes))
	}
}

// summarize prints the totals and returns the exit code. Partitions that an interrupt has left out
// are inconclusive.
func (v *verifier) summarize() int {
	agree, differ := v.verdicts[agreement.Agree], v.verdicts[agreement.Differ]
	inconclusive := v.verdicts[agreement.Inconclusive] + v.total - v.done
	v.p.Logf("partitions: %d agree, %d differ, %d inconclusive, %d unreplicated; offsets: %d compared, %d skipped; %s read",
		agree, differ, inconclusive, v.verdicts[agreement.Unreplicated], v.compared, v.skipped, cli.FormatBytes(v.bytes))
	switch {
	case differ > 0:
		v.p.Logf(remedyWarning)
		return cli.ExitViolation
	case inconclusive > 0:
		return cli.ExitFailure
	case agree == 0:
		v.p.Logf("nothing to compare: no partition has a second replica")
		return cli.ExitFailure
	}
	return cli.ExitOK
}
