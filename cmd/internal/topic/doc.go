// Package topic implements "barnabas topic".
package topic
