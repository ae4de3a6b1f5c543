// Package access implements "barnabas acl", "barnabas quota" and "barnabas user".
package access
