package faults

import (
	"slices"
	"strings"

	"barnabas/cmd/internal/cli"
)

// TokenEnv is the environment variable that presets the token. There is no flag, because other
// users can read a command line.
const TokenEnv = "BARNABAS_FAULTS_TOKEN"

// The minimums for a preset token. They reject placeholders such as "test" and "xxxxxxxxxxxxxxxx".
const (
	minTokenLength   = 16
	minTokenDistinct = 5
)

// PresetToken returns the token in the environment, or "" if the variable is not set. An error
// never contains the token.
func PresetToken(environ []string) (string, error) {
	for _, pair := range slices.Backward(environ) { // the last definition wins
		token, found := strings.CutPrefix(pair, TokenEnv+"=")
		if !found {
			continue
		}
		distinct := len(slices.Compact(slices.Sorted(slices.Values([]byte(token)))))
		switch {
		case token == "":
			return "", cli.Usagef("%s is empty; set it to a random string, such as a UUID, or unset it", TokenEnv)
		case strings.ContainsFunc(token, func(c rune) bool { return c <= ' ' || c > '~' }):
			return "", cli.Usagef("%s must be printable ASCII without spaces", TokenEnv)
		case len(token) < minTokenLength || distinct < minTokenDistinct:
			return "", cli.Usagef("%s is too weak: want at least %d characters, %d of them different; use a random UUID",
				TokenEnv, minTokenLength, minTokenDistinct)
		}
		return token, nil
	}
	return "", nil
}
