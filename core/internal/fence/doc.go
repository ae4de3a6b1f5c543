// Package fence tracks which connections between two nodes their dialing side has abandoned (rule T11
// in package wire).
//
// A sender numbers its connections to an address, and abandons a request only by closing its
// connection. A report names the numbers that were open at one time. Every other number up to that
// time is closed forever, so reports may arrive late, twice or in any order.
//
// A report is text, with spaces between its fields: the ID of the Sender, the number of the connection
// that carries it, the Sender's clock, and the open numbers.
package fence
