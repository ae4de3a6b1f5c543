// Command mutate measures the simulator and the unit tests with mutants that nobody chose. A mutant
// drops one statement, or forgets one operand of a condition.
//
// All mutants are compiled into one binary through a build overlay, so the checkout is not changed.
// Each trial, which is a simulation or a test, first runs without a
// mutant, to learn which mutants it reaches. Each sampled mutant then gets a CPU budget for the
// simulations that reach it and, if it survives them, another for the tests.
//
// The simulations are seeds of all profiles and scenarios. They share 4 CPU minutes,
// most of which go to those that keep reaching new mutants.
//
// Survivors do not fail the command, but a trial that fails without a mutant does. It needs Linux.
//
// By default, the budgets are 1.5 and 3 CPU seconds, and the tests are those of the mutated
// packages and of package core. A crash, or an exceeded CPU or memory limit, counts as found.
// Logging, assertions, audits and the files for offline tools and Kafka are not mutated. The seed
// fixes the sample, but the budgets are CPU time, so compare scores only on one machine.
//
// # Usage
//
//   - "just mutate -seed 7" samples 60 mutants of each default package, as the nightly run does.
//   - "just mutate -sample 200 core/tier" samples one package.
//
// In the directory _mutate, survivors.txt, found-only-by-tests.txt and found.txt divide the sample.
// unreached.txt lists all mutants, sampled or not, that no simulation reached. To try a survivor on
// another seed, use the number from its line: "MUTATE_ID=123 _mutate/driver -seed 9".
package main
