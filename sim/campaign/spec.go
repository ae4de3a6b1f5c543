package campaign

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"time"

	"barnabas/sim"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// Spec is everything that determines the results of a campaign. It cannot change on resume.
type Spec struct {
	Build     Build          `json:"build"`
	FirstSeed uint64         `json:"first_seed"`
	Seeds     uint64         `json:"seeds"` // 0 for no limit
	Virtual   time.Duration  `json:"virtual_ns"`
	Profile   string         `json:"profile"`
	Scenario  string         `json:"scenario,omitempty"`
	Brokers   int            `json:"brokers,omitempty"`
	Clients   int            `json:"clients,omitempty"`
	Mutant    string         `json:"mutant,omitempty"`
	Set       []plan.Setting `json:"set,omitempty"`
	Variant   string         `json:"variant,omitempty"`
	// Program is the name of a program with its own extensions, or "" for "barnabas sim".
	Program string `json:"program,omitempty"`
	// MostlyShort gives three of four seeds a quarter of Virtual. Short runs reach nearly as many states.
	MostlyShort bool `json:"mostly_short,omitempty"`
}

// Build identifies a binary. A seed means something else in any other build.
type Build struct {
	Version string `json:"version"` // includes the commit
	SHA256  string `json:"sha256"`  // of the executable
}

func (b Build) String() string { return fmt.Sprintf("%s, sha256 %.12s", b.Version, b.SHA256) }

// ThisBuild returns the Build of the running program.
func ThisBuild(version string) (Build, error) {
	path, err := executable()
	if err != nil {
		return Build{}, err
	}
	file, err := os.Open(path)
	if err != nil {
		return Build{}, err
	}
	defer file.Close()
	hash := sha256.New()
	_, err = io.Copy(hash, file)
	return Build{version, fmt.Sprintf("%x", hash.Sum(nil))}, err
}

// executable returns a path of the running program. On Linux it stays valid if the file is rebuilt
// or removed while a campaign runs.
func executable() (string, error) {
	if runtime.GOOS == "linux" {
		return "/proc/self/exe", nil
	}
	return os.Executable()
}

// id is a checksum of the spec. Every file of a campaign contains it.
func (s *Spec) id() string {
	encoded, _ := json.Marshal(s) // cannot fail: plain fields only
	return shortHash(string(encoded))
}

func shortHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return fmt.Sprintf("%x", sum[:6])
}

// ofSeed returns the spec with the fixed virtual time of one seed.
func (s *Spec) ofSeed(seed uint64) *Spec {
	one := *s
	one.MostlyShort = false
	if s.MostlyShort && !rng.ForSeed(seed).OneIn(4, rng.StreamRunLength) {
		one.Virtual /= 4
	}
	return &one
}

func (s *Spec) options(seed uint64) sim.Options {
	return sim.Options{
		Seed: seed, Virtual: s.ofSeed(seed).Virtual, Profile: s.Profile, Scenario: s.Scenario, Brokers: s.Brokers, Clients: s.Clients,
		Set: s.Set, Variant: s.Variant, Measure: s.Variant != "",
	}
}

// runFlags returns the flags that the spec shares with "sim run", or "" for each that is not set.
func (s *Spec) runFlags() []string {
	minutes := strconv.FormatFloat(float64(s.Virtual.Microseconds())/60e6, 'f', -1, 64)
	if s.MostlyShort {
		minutes = ""
	}
	var overrides []string
	for _, config := range s.Set {
		overrides = append(overrides, "--set "+shellQuote(config.Name+"="+config.Value))
	}
	return []string{
		formatFlag("minutes", minutes), formatFlag("profile", s.Profile), formatFlag("scenario", s.Scenario),
		formatFlag("brokers", s.Brokers), formatFlag("clients", s.Clients), joinFlags(overrides), formatFlag("mutant", s.Mutant),
		formatFlag("variant", s.Variant),
	}
}

var plainWord = regexp.MustCompile(`^[\w.,:=/+-]+$`)

// shellQuote quotes a word on one line, so that the command can stand in a comment.
func shellQuote(word string) string {
	if plainWord.MatchString(word) {
		return word
	}
	if printable(word) != word {
		return "$'" + printable(strings.NewReplacer(`\`, `\\`, "'", `\'`).Replace(word)) + "'"
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

func (s *Spec) flags() []string {
	return append([]string{fmt.Sprint("--first-seed ", s.FirstSeed), formatFlag("seeds", s.Seeds)}, s.runFlags()...)
}

// Flags returns the command line flags that select the campaign.
func (s *Spec) Flags() string { return joinFlags(s.flags()) }

func formatFlag[T comparable](name string, value T) string {
	var unset T
	if value == unset {
		return ""
	}
	return fmt.Sprintf("--%s %v", name, value)
}

func joinFlags(flags []string) (line string) {
	for _, flag := range flags {
		if flag != "" {
			line += " " + flag
		}
	}
	return strings.TrimPrefix(line, " ")
}

// seedCommand returns the command line that runs one seed again.
func (s *Spec) seedCommand(seed uint64) string {
	return fmt.Sprintf("%s --seed %d %s", s.rerunCommand("run"), seed, joinFlags(s.ofSeed(seed).runFlags()))
}

// command returns the full name of a command of the campaign's program.
func (s *Spec) command(name string) string { return cmp.Or(s.Program, "barnabas sim") + " " + name }

// rerunCommand is command for repeating a failure. A mutant needs the build that has mutants.
func (s *Spec) rerunCommand(name string) string {
	if s.Program == "" && s.Mutant != "" {
		return "./barnabas-mutants sim " + name
	}
	return s.command(name)
}

// hasRegressionTests reports whether a plan alone makes a Go test. It does not if it needs a
// program's extensions.
func (s *Spec) hasRegressionTests() bool { return s.Program == "" }

// ConflictError means that a directory belongs to another build or to other options.
type ConflictError struct{ message string }

func (e *ConflictError) Error() string { return e.message }

// conflict returns a *ConflictError unless the spec of dir equals want, which comes from source.
func (s *Spec) conflict(dir string, want *Spec, source string) error {
	if s.Build.SHA256 != want.Build.SHA256 {
		return &ConflictError{fmt.Sprintf("%s belongs to another build, in which seeds mean other runs: it has %v, but %s has %v",
			dir, s.Build, source, want.Build)}
	}
	wanted := want.flags()
	for i, flag := range s.flags() {
		if flag != wanted[i] {
			absent := "no " + strings.Fields(flag + " " + wanted[i])[0]
			return &ConflictError{fmt.Sprintf("%s has %s, but %s has %s; the options of %s are: %s",
				dir, cmp.Or(flag, absent), source, cmp.Or(wanted[i], absent), dir, s.Flags())}
		}
	}
	return nil
}

// seedLimit returns the number of seeds, which without a limit is all that follow the first.
func (s *Spec) seedLimit() uint64 { return cmp.Or(s.Seeds, max(1, math.MaxUint64-s.FirstSeed)) }

// blockSize is 100, or less if the campaign would have too few blocks to balance its shards.
func (s *Spec) blockSize() uint64 { return min(100, (s.seedLimit()-1)/200+1) }

func (s *Spec) blockCount() uint64 { return (s.seedLimit()-1)/s.blockSize() + 1 }

func (s *Spec) blockOf(seed uint64) uint64 { return (seed - s.FirstSeed) / s.blockSize() }

// blockSeeds returns the first seed of a block and the number of its seeds.
func (s *Spec) blockSeeds(number uint64) (first, count uint64) {
	before := number * s.blockSize()
	return s.FirstSeed + before, min(s.blockSize(), s.seedLimit()-before)
}

// Shard is the part of a campaign that one process runs. Index counts from 0.
type Shard struct {
	Index uint64 `json:"index"`
	Count uint64 `json:"count"`
}

const maxShards = 100_000

// ParseShard parses "3/16".
func ParseShard(text string) (Shard, error) {
	before, after, _ := strings.Cut(text, "/")
	index, indexErr := strconv.ParseUint(before, 10, 64)
	count, countErr := strconv.ParseUint(after, 10, 64)
	switch {
	case indexErr != nil || countErr != nil:
		return Shard{}, fmt.Errorf("%q is not INDEX/COUNT, such as 3/16", text)
	case count == 0 || count > maxShards:
		return Shard{}, fmt.Errorf("%s is out of range: the count must be 1 to %d", text, maxShards)
	case index >= count:
		return Shard{}, fmt.Errorf("%s is out of range: the shards are 0/%d to %d/%d", text, count, count-1, count)
	}
	return Shard{index, count}, nil
}

func (s Shard) String() string { return fmt.Sprintf("%d/%d", s.Index, s.Count) }

func (s Shard) fileName() string { return fmt.Sprintf("%d-of-%d", s.Index, s.Count) }

func (s Shard) owns(block uint64) bool { return block%s.Count == s.Index }

// seeds returns how many seeds of the campaign belong to the shard, or 0 if there is no limit.
func (s Shard) seeds(spec *Spec) uint64 {
	full := spec.Seeds / spec.blockSize()
	seeds := (full + s.Count - 1 - s.Index) / s.Count * spec.blockSize()
	if s.owns(full) {
		seeds += spec.Seeds % spec.blockSize()
	}
	return seeds
}
