// Package simulate implements "barnabas sim", "barnabas check" and the commands of package
// research. No other command family imports the simulator.
package simulate
