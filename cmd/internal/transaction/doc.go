// Package transaction implements "barnabas transaction".
package transaction
