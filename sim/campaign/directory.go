package campaign

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"barnabas/net/textfile"
	"barnabas/sim"
	"barnabas/sim/reach"
)

const (
	manifestFile = "campaign.json"
	blocksDir    = "blocks"
	shardsDir    = "shards"
	findingsDir  = "findings"

	manifestFormat = "barnabas-campaign 1"
)

// manifest is the content of campaign.json. It lists what the build can reach, so that any other
// build can write the report.
type manifest struct {
	Format string   `json:"format"`
	Spec   Spec     `json:"spec"`
	Probes []string `json:"probes"`
	Pairs  []string `json:"pairs"`
	// Branches is empty if the build has no coverage.
	Branches []reach.Branch `json:"branches,omitempty"`
}

func newManifest(spec *Spec, counters Counters) *manifest {
	m := &manifest{Format: manifestFormat, Spec: *spec, Probes: sim.Probes()}
	if counters != nil {
		m.Branches = counters.Branches()
	}
	for _, feature := range sim.Features() {
		for _, fault := range sim.OverlapFaults() {
			m.Pairs = append(m.Pairs, pairName(sim.Overlap{Feature: feature.Name, Fault: fault.Name}))
		}
	}
	return m
}

func pairName(m sim.Overlap) string { return m.Feature + " × " + m.Fault }

// shardState is the content of a shard's file.
type shardState struct {
	Campaign  string        `json:"campaign"`
	Shard     Shard         `json:"shard"`
	Elapsed   time.Duration `json:"elapsed_ns"`   // over all invocations
	Shrinking time.Duration `json:"shrinking_ns"` // summed over the workers
	NextBlock uint64        `json:"next_block"`   // the shard's blocks before this one are complete
	Finished  bool          `json:"finished"`     // it ran out of seeds or time
}

// directory is the directory of a campaign.
type directory struct {
	path string
	*manifest
	id string
}

// openDirectory opens an existing campaign for reading.
func openDirectory(path string) (*directory, error) {
	m, file := &manifest{}, filepath.Join(path, manifestFile)
	err := readJSON(file, m, "restore it from another shard, or start again in an empty directory")
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%s is not a campaign directory: %s does not exist", path, file)
	case err != nil:
		return nil, err
	case m.Format != manifestFormat:
		return nil, fmt.Errorf("%s has the format %q, want %q", file, m.Format, manifestFormat)
	}
	return &directory{path, m, m.Spec.id()}, nil
}

// claimDirectory creates or resumes a campaign, and locks a shard of it until lock is closed.
func claimDirectory(c *Config) (d *directory, lock *os.File, err error) {
	path, spec := c.Dir, &c.Spec
	if err := checkUnused(path); err != nil {
		return nil, nil, err
	}
	if err := os.MkdirAll(filepath.Join(path, shardsDir), 0o755); err != nil {
		return nil, nil, err
	}
	// Shards that start together take turns, so that only one of them writes the manifest.
	startLock, err := lockFile(filepath.Join(path, shardsDir, ".start"), true)
	if err != nil {
		return nil, nil, err
	}
	defer startLock.Close()
	if _, err := os.Stat(filepath.Join(path, manifestFile)); errors.Is(err, fs.ErrNotExist) {
		if err := writeJSON(filepath.Join(path, manifestFile), newManifest(spec, c.Counters)); err != nil {
			return nil, nil, err
		}
	}
	if d, err = openDirectory(path); err != nil {
		return nil, nil, err
	}
	if err := d.Spec.conflict(path, spec, "this command"); err != nil {
		return nil, nil, err
	}
	lock, err = d.lockShard(c.Shard)
	return d, lock, err
}

// checkUnused returns an error if path has files, but no campaign.
func checkUnused(path string) error {
	entries, err := os.ReadDir(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, entry := range entries {
		switch name := entry.Name(); {
		case name == manifestFile:
			return nil
		case name != shardsDir && name != "lost+found" && !strings.HasPrefix(name, "."):
			err = fmt.Errorf("%s contains %q but no %s; specify a new or empty directory", path, name, manifestFile)
		}
	}
	return err
}

var errLocked = errors.New("locked by another process")

// lockShard fails if the shard is running, or if one with another count is: their blocks overlap.
func (d *directory) lockShard(shard Shard) (*os.File, error) {
	dir := filepath.Join(d.path, shardsDir)
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		name, isLock := strings.CutSuffix(entry.Name(), ".lock")
		other, err := ParseShard(strings.Replace(name, "-of-", "/", 1))
		if !isLock || err != nil || other != shard && other.Count == shard.Count {
			continue
		}
		lock, err := lockFile(filepath.Join(dir, entry.Name()), false)
		if errors.Is(err, errLocked) {
			pid, _ := textfile.ReadBytes(filepath.Join(dir, entry.Name()), textfile.MaxBytes)
			return nil, fmt.Errorf("%s is in use: process %s is running shard %v, which shares seeds with shard %v",
				d.path, printable(strings.TrimSpace(string(pid))), other, shard)
		} else if err != nil {
			return nil, err
		}
		lock.Close()
	}
	lock, err := lockFile(filepath.Join(dir, shard.fileName()+".lock"), false)
	if err == nil && lock.Truncate(0) == nil {
		fmt.Fprintln(lock, os.Getpid()) // only for operators and messages
	}
	return lock, err
}

// list returns the paths in a subdirectory, in name order, without hidden and temporary files.
func (d *directory) list(subdirectory string) (paths []string, err error) {
	entries, err := os.ReadDir(filepath.Join(d.path, subdirectory))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), ".") {
			paths = append(paths, filepath.Join(d.path, subdirectory, entry.Name()))
		}
	}
	return paths, err
}

// read reads a file of this campaign. campaign points to the field of value that holds the ID.
func (d *directory) read(path string, value any, campaign *string, remedy string) error {
	if err := readJSON(path, value, remedy); err != nil {
		return err
	}
	if *campaign != d.id {
		return fmt.Errorf("%s does not belong to this campaign; move it out of the directory", path)
	}
	return nil
}

func (d *directory) shardPath(shard Shard) string {
	return filepath.Join(d.path, shardsDir, shard.fileName()+".json")
}

func (d *directory) readShards() (states []shardState, err error) {
	paths, err := d.list(shardsDir)
	for _, path := range paths {
		if filepath.Ext(path) != ".json" {
			continue
		}
		var state shardState
		if err := d.read(path, &state, &state.Campaign, "delete it to reset the time that the shard has used"); err != nil {
			return nil, err
		}
		if _, err := ParseShard(state.Shard.String()); err != nil {
			return nil, fmt.Errorf("%s: shard %w", path, err)
		}
		states = append(states, state)
	}
	return states, err
}

// maxFileBytes limits a file of a campaign directory.
const maxFileBytes = 256 << 20

func readJSON(path string, value any, remedy string) error {
	content, err := textfile.ReadBytes(path, maxFileBytes)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(content, value); err != nil {
		return fmt.Errorf("%s is truncated or not a campaign file (%v); %s", path, err, remedy)
	}
	return nil
}

func writeJSON(path string, value any) error {
	content, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return writeAtomically(path, string(content)+"\n")
}

// writeAtomically replaces a file. Each file has one writer, so the temporary name can be fixed,
// and the next write reuses a temporary file that a killed process left.
func writeAtomically(path, content string) error {
	dir, name := filepath.Split(path)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	file, err := os.Create(filepath.Join(dir, "."+name+".tmp"))
	if err != nil {
		return err
	}
	_, err = file.WriteString(content)
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), path)
}
