// Package records implements "barnabas produce" and "barnabas consume".
package records
