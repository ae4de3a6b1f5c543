// Package architecture contains only tests. They enforce the module's structure: which packages may
// import which, and what code in core may not do.
//
// The test lists the module's packages with the go command, and parses and type-checks everything
// under core using only the standard library. It reports each violation with its file, its line and
// the alternative. It runs once per build variant (see variants in tables_test.go), so code behind
// a build tag obeys the same rules.
//
// The files are:
//
//   - tables_test.go: the layers, the allowed imports and all other lists, as data. Most structural
//     changes are one row there.
//   - imports_test.go, constructs_test.go, floats_test.go, variables_test.go, tasks_test.go,
//     mutants_test.go, layout_test.go, limits_test.go, removals_test.go, storage_test.go,
//     error_texts_test.go, interfaces_test.go: the rules.
//   - violations_test.go and planted_*_test.go: for every rule, source that breaks it and the exact
//     expected message. Start a new rule there.
//   - testdata/exceptions.txt: the number of waivers in each package.
//   - testdata/limits.txt: for each size or count constant, the test that crosses it or its
//     exemption.
//
// # Waivers
//
// A few rules can be waived by a comment that gives the reason, at the end of the line or alone on
// the line above:
//
//	//core:unordered the sum does not depend on the order
//	//core:float     only displayed, affects no decision
//	//core:variable  set by tests before the loop starts
//	//core:task      an iterator; its body runs inside the caller's task
//
// An unused waiver fails the test. So does a count that differs from testdata/exceptions.txt, which
// makes every new waiver visible in review.
//
// # The test cache
//
// The test cache does not track the output of the go command. The test therefore reads every
// directory and Go file of the module itself, which the cache does track, so a cached pass stays
// valid. CI runs it with -count=1 regardless.
//
// # Limits
//
// Simulated workloads are small, so the code beyond a size or count limit runs only if a test
// crosses the limit on purpose. Therefore "go test ./core/architecture" requires every size or
// count constant in core and disk to be a knob or have a row in
// core/architecture/testdata/limits.txt:
//
//   - knob (preferred): a declaration in core/simhook that code reads, with a minimum at which
//     brokers still make progress
//   - test row: the named test uses the constant; a test in another package may repeat its exact
//     value instead
//   - scenario row: the scenario's package uses the exported constant
//   - format, pool, message, factor or timeout row: an exemption, for which the row gives a reason
//   - untested row: only for older constants, with the reason why they are no knobs; their number
//     may not grow
//
// The rule covers integer constants of 8 or more, durations above 10 seconds, literals such as
// "10 << 20", and numbers assigned to limit fields. It skips enumerations and versions. Whether a test
// really crosses the value needs review.
package architecture
