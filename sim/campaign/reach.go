package campaign

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"barnabas/sim/reach"
)

const reachDir = "reach"

// Counters describes the coverage counters of the running program. *reach.Meta implements it.
type Counters interface {
	Branches() []reach.Branch
	// Executed returns the indexes of the branches that were executed, according to a counter file.
	Executed(path string) ([]int32, error)
}

// shardReach is the content of a shard's file in reachDir.
type shardReach struct {
	Campaign string `json:"campaign"`
	reach.Counts
}

func (d *directory) reachPath(shard Shard) string {
	return filepath.Join(d.path, reachDir, shard.fileName()+".json")
}

// countersPath returns the temporary directory for the counter files of a shard's workers.
func (d *directory) countersPath(shard Shard) string {
	return filepath.Join(d.path, reachDir, "."+shard.fileName())
}

// readReach reads a shard's file, which has no runs if it does not exist.
func (d *directory) readReach(path string) (*shardReach, error) {
	const remedy = "delete it to forget the branches that the shard has executed"
	s := &shardReach{Counts: *reach.NewCounts(d.Branches)}
	switch err := d.read(path, s, &s.Campaign, remedy); {
	case errors.Is(err, fs.ErrNotExist):
		s.Campaign = d.id
	case err != nil:
		return nil, err
	case len(s.Executed) != len(d.Branches):
		return nil, fmt.Errorf("%s is corrupt: got %d branches, want %d; %s", path, len(s.Executed), len(d.Branches), remedy)
	}
	return s, nil
}

// ReadReach returns how many runs executed each branch. Each path is a campaign's directory or a
// GOCOVERDIR. Of several copies of a shard it takes the latest, as the report does.
func ReadReach(paths ...string) (*reach.Counts, error) {
	var sum *reach.Counts
	latest := map[string]*reach.Counts{}
	for _, path := range paths {
		branches, parts, err := readReachParts(path)
		switch {
		case err != nil:
			return nil, err
		case len(branches) == 0:
			return nil, fmt.Errorf("%s has no coverage data of core; that needs a binary from: go build %s ./cmd/barnabas",
				path, reach.BuildFlags)
		case sum == nil:
			sum = reach.NewCounts(branches)
		case !slices.Equal(sum.Branches, branches):
			return nil, fmt.Errorf("%s and %s belong to builds of different sources", paths[0], path)
		}
		for name, counts := range parts {
			if latest[name] == nil || counts.Runs > latest[name].Runs {
				latest[name] = counts
			}
		}
	}
	for _, counts := range latest {
		sum.Merge(counts)
	}
	return sum, nil
}

// readReachParts returns the branches of a directory's build, and the counts of each of its shards
// under a name that copies share. A GOCOVERDIR is one part.
func readReachParts(path string) (_ []reach.Branch, parts map[string]*reach.Counts, _ error) {
	if _, err := os.Stat(filepath.Join(path, manifestFile)); errors.Is(err, fs.ErrNotExist) {
		counts, err := reach.ReadCoverDir(path)
		if err != nil || counts == nil {
			return nil, nil, err
		}
		name, err := filepath.Abs(path)
		return counts.Branches, map[string]*reach.Counts{name: counts}, err
	}
	d, err := openDirectory(path)
	if err != nil {
		return nil, nil, err
	}
	parts = map[string]*reach.Counts{}
	files, err := d.list(reachDir)
	for _, file := range files {
		shard, err := d.readReach(file)
		if err != nil {
			return nil, nil, err
		}
		parts[d.id+" "+filepath.Base(file)] = &shard.Counts
	}
	return d.Branches, parts, err
}

// collectCounters lets the process exit, which makes it write its counters, and adds them to the
// response of its only run.
func (w *worker) collectCounters(out *response) error {
	command := w.command
	w.command = nil
	_ = w.stdin.Close() // Wait reports a process that is gone
	if err := command.Wait(); err != nil {
		return nil // it was killed after the run, whose result is valid without its branches
	}
	out.Record.CPU = command.ProcessState.UserTime() + command.ProcessState.SystemTime()
	entries, err := os.ReadDir(w.counterDir)
	if err != nil {
		return err
	}
	err = fmt.Errorf("a worker wrote no coverage counters to %s: %q", w.counterDir, w.stderr)
	for _, entry := range entries {
		// The name is covcounters.HASH.PID.TIME. A process that exceeded its memory leaves a file too.
		parts, path := strings.Split(entry.Name(), "."), filepath.Join(w.counterDir, entry.Name())
		if len(parts) != 4 || parts[0] != "covcounters" {
			continue
		}
		if parts[2] == fmt.Sprint(command.Process.Pid) {
			out.executed, err = w.config.Counters.Executed(path)
		}
		if err := os.Remove(path); err != nil {
			return err
		}
	}
	return err
}
