package jaas

import (
	"maps"
	"regexp"

	"barnabas/core/config"
)

// kerberosEntry matches a Kerberos login module up to its options.
var kerberosEntry = regexp.MustCompile(`\.Krb5LoginModule\s+\w+`)

// ClientLogin is config.ClientLogin, except that useKeyTab=true without a keyTab selects the default
// keytab, as in Java. That default becomes the module's first option, which a later one overrides.
func ClientLogin(properties map[string]string) (*config.Login, error) {
	withDefault := maps.Clone(properties)
	for _, name := range []string{"sasl.jaas.config", config.JAASFileContent} {
		if text, isSet := properties[name]; isSet {
			withDefault[name] = kerberosEntry.ReplaceAllString(text, `$0 keyTab="FILE:"`)
		}
	}
	if login, err := config.ClientLogin(withDefault); err == nil && login.Kerberos != nil {
		return login, nil
	}
	return config.ClientLogin(properties)
}
