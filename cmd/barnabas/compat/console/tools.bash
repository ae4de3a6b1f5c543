# Sourced by scripts that drive the web console in a browser.
#
#   console_tools DIR   installs Playwright and TypeScript into DIR, and makes them available
#
# shellcheck shell=bash

console_tools() {
	mkdir -p "$1"
	npm install --prefix "$1" --silent --no-audit --no-fund --ignore-scripts playwright-core@1.66.1 typescript@7.1.2
	CHROMIUM=${CHROMIUM:-$(command -v chromium)}
	export CHROMIUM NODE_PATH=$1/node_modules PATH=$1/node_modules/.bin:$PATH
}
