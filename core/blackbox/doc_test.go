// Package blackbox tests whole brokers through the exported API of package core, on simulated machines.
package blackbox
