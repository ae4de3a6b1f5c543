// Package change runs the commands that state a result, so that they share one rule:
//
//   - A command validates all its steps before it applies the first.
//   - It prints each difference that it has applied, and nothing if the result already held. With
//     --dry-run it prints the same differences, and applies none.
//   - If a step fails, it stops, and says what is in effect.
//
// Differences come from a broker's metadata, which may be stale. So a step sends its request even
// if it has found no difference, provided that the request is idempotent.
package change
