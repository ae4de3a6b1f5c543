package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// This file selects the login module for each SASL mechanism of each listener. As in Kafka, the
// listener's sasl.jaas.config comes first, then the JAAS file's section LISTENER.KafkaServer, and
// then its section KafkaServer.

const (
	// JAASFileConfig is the path of a JAAS file. It has the name of Java's system property.
	JAASFileConfig = "java.security.auth.login.config"
	// JAASFileContent names the pair in which the caller of Parse passes the text of the JAAS file.
	JAASFileContent = JAASFileConfig + " content"

	serverSection = "KafkaServer"
	clientSection = "KafkaClient"
)

// jaasFile holds the login modules of a JAAS file by section name.
type jaasFile map[string][]loginModule

// readJAASFile parses sections of the form NAME { MODULE; ... };
func readJAASFile(text string) (jaasFile, error) {
	words, err := tokenizeJAAS(text, "=;{}")
	if err != nil {
		return nil, err
	}
	file := jaasFile{}
	for len(words) > 0 {
		end := slices.IndexFunc(words, func(w jaasToken) bool { return w.is("}") })
		if end < 2 || words[0].isPunctuation || !words[1].is("{") {
			return nil, fmt.Errorf("has a malformed section after %d valid ones; each must have the form `NAME { CLASS required OPTIONS; };`", len(file))
		}
		name, body := words[0].text, words[2:end]
		if _, exists := file[name]; exists {
			return nil, fmt.Errorf("has two sections named %s", printable(name))
		}
		file[name] = nil
		for len(body) > 0 {
			n := slices.IndexFunc(body, func(w jaasToken) bool { return w.is(";") }) + 1
			m, err := parseModule(body[:n])
			if err != nil {
				return nil, fmt.Errorf("has a login module in section %s that %w", printable(name), err)
			}
			file[name], body = append(file[name], m), body[n:]
		}
		if words = words[end+1:]; len(words) > 0 && words[0].is(";") {
			words = words[1:]
		}
	}
	return file, nil
}

// module returns a section's login module for the mechanism. Its class is "" if there is none.
func (f jaasFile) module(section, mechanism string) (merged loginModule, err error) {
	for _, m := range f[section] {
		isBuiltIn := slices.ContainsFunc(allMechanisms, func(name string) bool { return loginModules[name] == m.class })
		switch {
		case !isBuiltIn:
			return merged, fmt.Errorf("names the class %s, which can't be loaded here; use %s",
				printable(m.class), loginModules[mechanism])
		case m.class != loginModules[mechanism]:
		case slices.ContainsFunc(m.options, func(o jaasOption) bool { return hasPropertyReference(o.value) }):
			return merged, errors.New("has a ${...} reference, which is not expanded in a JAAS file; " +
				"write the value itself, or use sasl.jaas.config with " + ProvidersConfig)
		default:
			merged.class, merged.options = m.class, append(merged.options, m.options...)
		}
	}
	return merged, nil
}

func hasPropertyReference(value string) bool {
	_, rest, _ := strings.Cut(value, "${")
	return strings.Contains(rest, "}")
}

// mechanismsInUse returns the mechanisms that this node accepts or authenticates with on a
// listener.
func (s *Settings) mechanismsInUse(l Listener) (mechanisms []string) {
	if l.Name == s.ControllerListener().Name {
		mechanisms = append(mechanisms, s.String(ControllerMechanism))
	}
	if len(s.listeners) > 0 && l.Name == s.listeners[s.interBroker].Name {
		mechanisms = append(mechanisms, s.String(InterBrokerMechanism))
	}
	// Nodes accept Kerberos, but never authenticate with it.
	mechanisms = slices.DeleteFunc(mechanisms, func(m string) bool { return m == kerberosMechanism })
	if l.Address != "" {
		mechanisms = append(mechanisms, s.Mechanisms(l.Name)...)
	}
	return slices.DeleteFunc(slices.Clone(allMechanisms), func(m string) bool { return !slices.Contains(mechanisms, m) })
}

// readLoginModules parses the login modules that are in use. content is the JAAS file, if any.
func (s *Settings) readLoginModules(content Pair) (warnings []Warning, err error) {
	if !s.hasSASL() {
		return nil, nil
	}
	file, err := readJAASFile(content.Value)
	if err != nil {
		return nil, fmt.Errorf("%s %w", s.describe(JAASFileConfig), err)
	}
	var errs []error
	usesFile := false
	for _, l := range s.AllListeners() {
		if !l.Protocol.HasSASL() {
			continue
		}
		for _, mechanism := range s.mechanismsInUse(l) {
			j, source, err := s.findLoginModule(file, l.Name, mechanism)
			if j == nil && err == nil {
				continue
			}
			var ignored []string
			if err == nil {
				usesFile = usesFile || j.isFromFile
				ignored, err = j.module.restrictTo(mechanism)
			}
			switch {
			case err != nil:
				errs = append(errs, fmt.Errorf("%s %w", source, err))
			case len(ignored) == 0:
			case j.pair.Origin.Reference != "": // a quote in a secret can make the rest of it look like an option
				warnings = append(warnings, Warning(source+" has options that "+mechanism+" ignores"))
			default:
				warnings = append(warnings, Warning(source+" has options that "+mechanism+" ignores: "+strings.Join(ignored, ", ")))
			}
		}
	}
	if s.String(JAASFileConfig) != "" && !usesFile {
		warnings = append(warnings, Warning(s.describe(JAASFileConfig)+" is not used: no listener takes a login module from it"))
	}
	return slices.Compact(warnings), errors.Join(errs...)
}

// findLoginModule returns the parsed JAAS config of a mechanism, or nil, and its source for
// messages.
func (s *Settings) findLoginModule(file jaasFile, listener, mechanism string) (j *jaasConfig, source string, err error) {
	if i := slices.IndexFunc(s.jaas, func(j jaasConfig) bool { return j.listener == listener && j.mechanism == mechanism }); i >= 0 {
		j = &s.jaas[i]
		j.module, err = readJAAS(j.pair.Value)
		return j, fmt.Sprintf("%s (%v)", j.pair.Name, j.pair.Origin), err
	}
	section := strings.ToLower(listener) + "." + serverSection
	if _, exists := file[section]; !exists {
		section = serverSection
	}
	source = fmt.Sprintf("section %s of %s", section, s.describe(JAASFileConfig))
	module, err := file.module(section, mechanism)
	if err != nil || module.class == "" {
		return nil, source, err
	}
	name := listenerNamePrefix + strings.ToLower(listener+"."+mechanism) + jaasSuffix
	s.jaas = append(s.jaas, jaasConfig{
		listener: listener, mechanism: mechanism, module: module, isFromFile: true,
		pair: Pair{Name: name, Origin: s.Origin(JAASFileConfig)},
	})
	return &s.jaas[len(s.jaas)-1], source, nil
}

// clientModule returns a client's login module, from sasl.jaas.config or else from the JAAS file.
func clientModule(settings map[string]string, mechanism string) (m loginModule, source string, err error) {
	content, hasFile := settings[JAASFileContent]
	switch text := settings["sasl.jaas.config"]; {
	case text != "":
		m, err = readJAAS(text)
		return m, "sasl.jaas.config", err
	case !hasFile:
		return m, "sasl.jaas.config", fmt.Errorf("is missing; %s needs it in the form '%s required OPTIONS;'", mechanism, loginModules[mechanism])
	}
	source = settings[JAASFileConfig]
	file, err := readJAASFile(content)
	if err == nil {
		m, err = file.module(clientSection, mechanism)
	}
	if err == nil && m.class == "" {
		err = fmt.Errorf("has no section %s with %s", clientSection, loginModules[mechanism])
	}
	return m, source, err
}
