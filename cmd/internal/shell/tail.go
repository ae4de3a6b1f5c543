// Package shell runs commands that the user has given in flags.
package shell

import (
	"strings"

	"barnabas/cmd/internal/cli"
)

// maxMessageBytes is how much of a command's messages is kept.
const maxMessageBytes = 4 << 10

// Tail keeps the end of what is written to it.
type Tail struct{ text []byte }

func (b *Tail) Write(text []byte) (int, error) {
	b.text = append(b.text, text...)
	b.text = b.text[max(0, len(b.text)-maxMessageBytes):]
	return len(text), nil
}

// String returns lines that are safe to print.
func (b *Tail) String() string {
	var lines []string
	for line := range strings.Lines(strings.TrimSpace(string(b.text))) {
		lines = append(lines, PrintableLine(line))
	}
	return strings.Join(lines, "\n")
}

// PrintableLine makes a line of output safe to print.
func PrintableLine(line string) string {
	return cli.EscapeControls(strings.ReplaceAll(strings.TrimRight(line, "\r\n"), "\t", "    "))
}
