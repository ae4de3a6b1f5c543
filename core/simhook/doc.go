// Package simhook declares the places where the simulator observes or perturbs core:
//
//   - A coverage probe marks a state that a campaign should reach: e.Probe.Hit(simhook.ProbeX).
//   - A buggify point forces a rare but legal path: if e.Probe.Chance(simhook.BuggifyX) { ... }.
//   - A knob is a limit or retention time that the simulator may shrink: e.Knobs.Of(simhook.KnobX).
//
// One declaration makes a name known to plans and to the simulator's generator. Plans refer to the
// names, and seeds choose by position. So a name never changes, and a new declaration goes last.
package simhook
