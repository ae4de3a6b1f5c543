// Package tier implements tiered storage (KIP-405) on an env.Store.
package tier
