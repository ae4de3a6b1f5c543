// Package group implements "barnabas group" for classic, consumer, share and streams groups.
package group
