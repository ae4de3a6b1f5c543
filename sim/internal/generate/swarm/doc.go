// Package swarm generates the plan of a simulation run from a seed.
//
// It uses swarm testing (Groce et al., "Swarm Testing", 2012): each seed enables a random subset of
// the faults, workloads and configs, instead of all of them at a fixed rate. A Profile biases that
// choice, and a focus steers some seeds toward a situation that needs several conditions at once.
//
// The plan is the only output of this package, which cannot import package sim. A run therefore
// depends on its plan alone, and a plan that was saved or shrunk replays without its generator.
//
// Each concern takes its random values from its own stream (package rng). Changing the number or
// the order of the choices within a stream changes the plans of existing seeds.
package swarm
