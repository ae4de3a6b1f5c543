// Package cluster implements "barnabas cluster": status, replica verification, reassignment, leader
// election, feature levels, and changes to the brokers and the controller quorum.
package cluster
