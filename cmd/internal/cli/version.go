package cli

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/spf13/pflag"
)

// release is the version of a build whose commit has no version tag. The package's build script
// reads it.
const release = "v0.10.0"

func prepareVersion(p *Program, flags *pflag.FlagSet) func() int {
	output := OutputFlag(flags)
	return func() int {
		info, _ := debug.ReadBuildInfo()
		return p.Print(output.Choose(Version(info, p.HasMutants)+"\n", describeBuild(info, p.HasMutants)))
	}
}

// buildView is the JSON form of the version.
type buildView struct {
	Version    string `json:"version"`
	Commit     string `json:"commit"`
	IsModified bool   `json:"modified"`
	HasMutants bool   `json:"mutants"`
	Go         string `json:"go"`
	Platform   string `json:"platform"`
}

func describeBuild(info *debug.BuildInfo, mutants bool) buildView {
	number, commit, changed := release, "", false
	if info != nil {
		module := &info.Main
		if module.Replace != nil { // installed from a git URL through a replace directive
			module = module.Replace
		}
		if v := module.Version; strings.HasPrefix(v, "v0.0.0-") { // a pseudo-version ends with its commit
			commit = v[strings.LastIndex(v, "-")+1:]
		} else if v != "" && v != "(devel)" {
			number = v
		}
		for _, s := range info.Settings {
			switch s.Key {
			case "vcs.revision":
				commit = s.Value[:min(12, len(s.Value))]
			case "vcs.modified":
				changed = s.Value == "true"
			}
		}
	}
	return buildView{number, commit, changed, mutants, runtime.Version(), runtime.GOOS + "/" + runtime.GOARCH}
}

// Version returns the version line. info is nil if the build has no build information.
func Version(info *debug.BuildInfo, mutants bool) string {
	build := describeBuild(info, mutants)
	var notes []string
	if build.Commit != "" {
		notes = append(notes, "commit "+build.Commit)
	}
	if build.IsModified {
		notes = append(notes, "with changes")
	}
	if mutants {
		notes = append(notes, "with mutants")
	}
	notes = append(notes, build.Go+" "+build.Platform)
	return fmt.Sprintf("barnabas %s (%s)", build.Version, strings.Join(notes, ", "))
}

// VersionCommand returns the "version" command.
func VersionCommand() *Command {
	return &Command{
		Name:    "version",
		Short:   "print the version and build information",
		Usage:   "[flags]",
		Prepare: prepareVersion,
	}
}
