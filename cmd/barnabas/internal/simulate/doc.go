// Package simulate implements "barnabas sim" and "barnabas check". It is the only command package
// that imports the simulator.
package simulate
