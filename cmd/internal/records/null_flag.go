package records

import (
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
)

// checkNullText rejects a value of -Z that is one of the command's flags. kcat's -Z takes no value,
// so in its usual "-Z -K:" the second flag would be lost.
func checkNullText(flags *pflag.FlagSet, text string) error {
	name, _, _ := strings.Cut(text, "=")
	if long, isLong := strings.CutPrefix(name, "--"); isLong && flags.Lookup(long) != nil ||
		len(text) > 1 && text[0] == '-' && flags.ShorthandLookup(text[1:2]) != nil {
		return cli.Usagef("-Z needs the text that denotes null, but is followed by the flag %q; use -Z '' for empty text", text)
	}
	return nil
}
