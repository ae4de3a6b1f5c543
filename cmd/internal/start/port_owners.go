package start

import (
	"encoding/json"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"barnabas/cmd/internal/cli"
	"barnabas/core/config"
	"barnabas/net/textfile"
)

// A start that lacks its config file, or runs in another working directory, finds no trace of its
// cluster. It would found a second one at the usual address, and acknowledge writes that the real
// cluster never gets. So each start records its data directory under its ports, in the user's state
// directory. Without a usable one, nothing is recorded or checked.

// portOwners is the directory of those records, with one file per port, or "" if there is none.
type portOwners string

// portOwner is the content of a port's file. Its paths are absolute.
type portOwner struct {
	DataDir    string `json:"data"`
	ConfigFile string `json:"config,omitempty"`
	Volume     string `json:"volume,omitempty"` // see volumeOf
}

func newPortOwners(p *cli.Program) portOwners {
	for _, from := range [][2]string{{"XDG_STATE_HOME", ""}, {"LOCALAPPDATA", ""}, {"HOME", ".local/state"}} {
		if dir := p.Getenv(from[0]); filepath.IsAbs(dir) {
			return portOwners(filepath.Join(dir, from[1], "barnabas", "ports"))
		}
	}
	return ""
}

// ownerOf returns the record of a start.
func ownerOf(f startFlags, settings *config.Settings) (owner portOwner, err error) {
	if f.configFile != "" {
		if owner.ConfigFile, err = filepath.Abs(f.configFile); err != nil {
			return owner, err
		}
	}
	if owner.DataDir, err = filepath.Abs(settings.DataDir()); err != nil {
		return owner, err
	}
	owner.Volume = volumeOf(owner.DataDir)
	return owner, nil
}

// fileOf returns the file of an address's port, or "" if the port is chosen freely. Hosts are not
// told apart, because a start without its config listens on localhost instead of all interfaces.
func (o portOwners) fileOf(address string) string {
	_, text, _ := net.SplitHostPort(address)
	port, _ := strconv.Atoi(text)
	if o == "" || port == 0 {
		return ""
	}
	return filepath.Join(string(o), strconv.Itoa(port))
}

// record makes the start the owner of its ports. The broker must not depend on the state directory,
// so errors are ignored.
func (o portOwners) record(f startFlags, settings *config.Settings) {
	owner, err := ownerOf(f, settings)
	// A service user's home may be the data directory, in which Kafka rejects other directories.
	if err != nil || f.dev || isWithin(string(o), owner.DataDir) {
		return
	}
	content, _ := json.Marshal(owner)
	for _, l := range settings.AllListeners() {
		file := o.fileOf(l.Address)
		if file == "" || readPortOwner(file) == owner || os.MkdirAll(string(o), 0o700) != nil {
			continue
		}
		_ = os.WriteFile(file, append(content, '\n'), 0o600)
	}
}

// readPortOwner returns the zero value if the file is missing or corrupt.
func readPortOwner(file string) (owner portOwner) {
	content, err := textfile.ReadBytes(file, textfile.MaxBytes)
	if err != nil || json.Unmarshal(content, &owner) != nil {
		return portOwner{}
	}
	return owner
}

// check returns an error if a data directory that the user has not named would take a port from
// another one that still has its cluster. A directory with a cluster of its own may do so, unless
// the start lacks the config file that the port's owner had. No directory, even a named one, may take
// a port back from the copy that has superseded it, or start empty because its volume is not mounted.
func (o portOwners) check(f startFlags, settings *config.Settings) error {
	isNamed := settings.Origin("log.dirs").Source == config.FromFlag || filepath.IsAbs(settings.DataDir())
	now, err := ownerOf(f, settings)
	if f.dev || err != nil {
		return nil //nolint:nilerr // without a working directory, opening the data directory fails
	}
	for _, l := range settings.AllListeners() {
		file := o.fileOf(l.Address)
		if file == "" {
			continue
		}
		earlier := readPortOwner(file)
		isUnmounted := earlier.Volume != "" && !isMountPoint(earlier.Volume)
		if isUnmounted && earlier.DataDir == now.DataDir && !hasCluster(now.DataDir) {
			return cli.Usagef("%s was last served from the data directory %s, whose volume %s is not mounted; "+
				"mount it or, to start without its records, delete %s", l.Address, earlier.DataDir, earlier.Volume, file)
		}
		if earlier.DataDir == "" || !hasCluster(earlier.DataDir) || isSameDir(earlier.DataDir, now.DataDir) {
			continue
		}
		resume := "--data " + cli.ShellQuoteIfNeeded(earlier.DataDir)
		if earlier.ConfigFile != "" {
			resume = "--config " + cli.ShellQuoteIfNeeded(earlier.ConfigFile) + " " + resume
		}
		if isSuperseded(now.DataDir, earlier.DataDir) {
			return cli.Usagef("%s was last served from the data directory %s, and %s is an older state of it, which may lack records; "+
				"to continue, start with %s; to give up those records, remove or rename that directory, "+
				"and treat this one as a backup (barnabas help recover-directory)",
				l.Address, earlier.DataDir, now.DataDir, resume)
		}
		lacksConfig := earlier.ConfigFile != "" && now.ConfigFile == ""
		if isNamed || hasCluster(now.DataDir) && !lacksConfig {
			continue
		}
		return cli.Usagef("%s was last served from the data directory %s, and its clients would now write to another cluster; "+
			"to continue that one, start with %s; to run another one, add --data %s, or use --dev",
			l.Address, earlier.DataDir, resume, cli.ShellQuoteIfNeeded(settings.DataDir()))
	}
	return nil
}

// hasCluster reports whether a broker, or a start with --brokers, has formatted the directory.
func hasCluster(dir string) bool {
	return slices.ContainsFunc([]string{"meta.properties", clusterFileName}, func(name string) bool {
		_, err := os.Stat(filepath.Join(dir, name))
		return err == nil
	})
}

func isWithin(path, dir string) bool {
	parent := filepath.Dir(path)
	return isSameDir(path, dir) || parent != path && isWithin(parent, dir)
}

func isSameDir(a, b string) bool {
	first, errA := os.Stat(a)
	second, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(first, second)
}
