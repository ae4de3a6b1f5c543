//go:build js && wasm

// Playground is the viewer as WebAssembly. worker.js runs it, and the script build creates the site.
package main

import (
	"syscall/js"

	"barnabas/sim/viewer"
)

func main() {
	// A callback must not wait for a timer or another event, so simulations run outside it.
	requests := make(chan string)
	js.Global().Set("request", js.FuncOf(func(_ js.Value, arguments []js.Value) any {
		go func(message string) { requests <- message }(arguments[0].String())
		return nil
	}))
	var v viewer.Viewer
	for message := range requests {
		js.Global().Call("postMessage", string(v.Respond([]byte(message))))
	}
}
