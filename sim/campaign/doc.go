// Package campaign runs many seeds of the simulator in child processes, keeps the results in a
// directory, and merges such directories into a report. It is the engine of "barnabas sim campaign"
// and "barnabas sim report"; its Go API may still change.
//
// The seeds are divided into numbered blocks, and shard i of n runs the blocks whose number modulo
// n is i. Shards never write the same file, so they can share a directory, and copying one
// directory over another merges them:
//
//	campaign.json           the build and the options; identical for all shards
//	blocks/N.json           the results of the finished seeds of block N
//	shards/I-of-N.json      the time that a shard has used
//	shards/I-of-N.lock      locked while the shard runs; contains its process ID
//	reach/I-of-N.json       how many of a shard's runs executed each branch, if the binary has coverage
//	reruns/I-of-N.json      the plans that a shard keeps, and the findings of their reruns
//	findings/NAME-seed-S/   an example of a finding: its plan, failure page and regression test
//
// Every file is replaced atomically, so a campaign can be killed at any moment.
//
// With coverage (package reach), a shard can give half of its CPU time to reruns (rerun*.go). It
// keeps each scenario, and the cluster of each run that executed a rare branch. It reruns the one
// that promises the most rare branches per CPU second, with another seed. A cluster may also be
// shortened, or get further faults from the generator. Shards do not share these plans, and the
// choice depends on measured time, so only the seeds of a campaign are reproducible as a set.
//
// Campaigns that differ only in their protocol variant are compared seed by seed (Compare).
//
// A seed's finding is its first violation, and findings are grouped by signature. A worker that
// panics, hangs or exceeds its memory limit is replaced, and that is the finding of its seed.
//
// One seed in 100 is repeated in another process, and must have the same digest. Shrinking gets at
// most a fifth of the time. Failures of a worker have no page. Timeouts, memory overruns and known
// variants are not shrunk. A finding is new if any of its variants is.
//
// The report groups variants by their cause:
//
//   - the mutant, if every seed of the variant passes when it is run again without the mutant
//   - a rule of the replication model, if every seed of the variant first broke that rule
//   - the invariant and the check that reported it, for a specific safety invariant such as
//     LostWrite
//   - otherwise the signature, in any scenario
package campaign
