package records

import (
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
)

const registryConfigHelp = `The registry's credentials come from --command-config: basic.auth.user.info=USER:PASSWORD,
basic.auth.credentials.source=SASL_INHERIT or bearer.auth.token. An https URL uses the file's
schema.registry.ssl.* configs, or else the brokers' TLS configs.
`

// registerSchemaRegistry declares the flag that produce and consume share.
func registerSchemaRegistry(flags *pflag.FlagSet, url *string, purpose string) {
	flags.StringVar(url, "schema-registry", "", purpose+" with the schema registry at this `URL`")
}

// checkSchemaRegistry rejects the dependent flags without a URL.
func checkSchemaRegistry(flags *pflag.FlagSet, url string, dependents ...string) error {
	if url != "" {
		return nil
	}
	if i := slices.IndexFunc(dependents, flags.Changed); i >= 0 {
		return cli.Usagef("--%s needs --schema-registry", dependents[i])
	}
	return nil
}

// printable returns an error's text with control characters escaped. It may quote schemas and data.
func printable(err error) string {
	var b strings.Builder
	for _, r := range err.Error() {
		if unicode.IsPrint(r) {
			b.WriteRune(r)
		} else {
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		}
	}
	return b.String()
}
