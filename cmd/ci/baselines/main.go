// Command baselines checks the results of CI's simulator campaigns against the baselines that
// .ci/parts/20-simulation lists.
//
//	baselines RESULTS BASELINES
//
// The directory RESULTS has:
//
//	campaigns/PROFILE.*.json     output of barnabas sim run --pairs --output json
//	coverage                     each package of core, its statements, and the percentage executed
package main

import (
	"fmt"
	"os"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: baselines RESULTS BASELINES")
		os.Exit(2)
	}
	if err := check(os.Args[1], os.Args[2], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
