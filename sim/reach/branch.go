package reach

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Branch is a sequence of statements that execute together.
type Branch struct {
	File       string // relative to the checkout, with slashes
	Start, End Position
	Statements int
}

// Position is a place in a file. Both numbers count from 1, and Column counts bytes.
type Position struct{ Line, Column int }

// branchFormat is the form of a block in Go's coverage profiles.
const branchFormat = "%d.%d,%d.%d %d"

// MarshalText implements encoding.TextMarshaler.
func (b Branch) MarshalText() ([]byte, error) {
	return fmt.Appendf(nil, "%s:"+branchFormat, b.File, b.Start.Line, b.Start.Column, b.End.Line, b.End.Column, b.Statements), nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (b *Branch) UnmarshalText(text []byte) error {
	file, numbers, _ := strings.Cut(string(text), ":")
	b.File = file
	_, err := fmt.Sscanf(numbers, branchFormat, &b.Start.Line, &b.Start.Column, &b.End.Line, &b.End.Column, &b.Statements)
	if err != nil {
		return fmt.Errorf("invalid branch %q: %w", text, err)
	}
	return nil
}

// isMeasured reports whether the branches of a file count.
func isMeasured(file string) bool {
	isExcluded := strings.HasPrefix(file, "core/mutant/") || strings.HasSuffix(file, "audit.go") || strings.HasSuffix(file, ".gen.go")
	return strings.HasPrefix(file, "core/") && !isExcluded
}

// Counts is how many runs executed each branch of one build.
type Counts struct {
	Branches []Branch      `json:"-"`
	Runs     uint64        `json:"runs"`
	CPU      time.Duration `json:"cpu_ns"`   // of the runs; 0 if unknown
	Executed []uint64      `json:"executed"` // by the index in Branches
}

// NewCounts returns the counts of no run.
func NewCounts(branches []Branch) *Counts {
	return &Counts{Branches: branches, Executed: make([]uint64, len(branches))}
}

// AddRun adds a run that executed the branches with these indexes.
func (c *Counts) AddRun(executed []int32, cpu time.Duration) {
	c.Runs, c.CPU = c.Runs+1, c.CPU+cpu
	for _, index := range executed {
		c.Executed[index]++
	}
}

// Merge adds the runs of other. It returns false if they are of another source.
func (c *Counts) Merge(other *Counts) bool {
	if !slices.Equal(c.Branches, other.Branches) || len(other.Executed) != len(c.Executed) {
		return false
	}
	c.Runs, c.CPU = c.Runs+other.Runs, c.CPU+other.CPU
	for i, runs := range other.Executed {
		c.Executed[i] += runs
	}
	return true
}
