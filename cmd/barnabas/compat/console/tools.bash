# Sourced by scripts that drive the web console in a browser.
#
#   console_packages DIR   installs Playwright and TypeScript into DIR, and makes them available
#   console_tools DIR      also finds the browser
#
# shellcheck shell=bash

console_packages() {
	local playwright=1.66.1
	[[ ! ${FIREFOX-} ]] || playwright=1.60.0 # 1.66 sends a command that Firefox ESR 153 lacks
	mkdir -p "$1"
	npm install --prefix "$1" --silent --no-audit --no-fund --ignore-scripts "playwright-core@$playwright" typescript@7.1.2
	export NODE_PATH=$1/node_modules PATH=$1/node_modules/.bin:$PATH
}

console_tools() {
	console_packages "$1"
	[[ ${FIREFOX-} ]] || CHROMIUM=${CHROMIUM:-$(command -v chromium)}
	export CHROMIUM
}
