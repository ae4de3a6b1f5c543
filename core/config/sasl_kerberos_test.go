package config

import (
	"fmt"
	"strings"
	"testing"
)

const keytabOptions = `useKeyTab=true storeKey=true keyTab="/k" principal="kafka/h@A"`

func TestKerberosListener(t *testing.T) {
	const cluster, betweenNodes = "controller.quorum.voters=1@a:3,2@b:3 ", "listener IN: nodes cannot authenticate to each other with Kerberos"
	for _, c := range []struct{ options, configs, want string }{
		{keytabOptions, cluster + serviceNameConfig + "=kafka", "ok: &{kafka kafka/h@A /k false } []"},
		{keytabOptions, serviceNameConfig + "=hdfs", "must be SERVICE/HOST@REALM"},
		{keytabOptions + " serviceName=kafka", "listener.name.out.gssapi." + serviceNameConfig + "=hdfs", "serviceName that differs"},
		{keytabOptions + " useKeyTab=false", "", "must have: " + kerberosModule},
		{`useKeyTab=true keyTab="/k"`, "", "no principal"},
		{keytabOptions, cluster + InterBrokerMechanism + "=GSSAPI", "error: " + betweenNodes},
		{keytabOptions, cluster + "sasl.enabled.mechanisms=GSSAPI", "error: " + betweenNodes},
		{keytabOptions, cluster + "admin.password=", "error: " + betweenNodes},
		{keytabOptions, InterBrokerMechanism + "=GSSAPI", "[this broker cannot replicate with others: " + betweenNodes},
	} {
		s, warnings, err := parseWithJAASFile("KafkaServer { "+kerberosModule+" required "+c.options+"; };",
			strings.Fields("sasl.enabled.mechanisms=GSSAPI,SCRAM-SHA-256 admin.password=x "+c.configs)...)
		got := fmt.Sprint("error: ", err)
		if err == nil {
			k, _ := s.Kerberos(s.Listeners()[1])
			got = fmt.Sprint("ok: ", k, warnings)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s, %s: got %s, want %s", c.options, c.configs, got, c.want)
		}
	}
}

func TestKerberosClientLogin(t *testing.T) {
	for options, want := range map[string]string{
		keytabOptions + " serviceName=kafka":                     "&{kafka kafka/h@A /k false }",
		`useTicketCache=true ticketCache="/c" serviceName=kafka`: "&{kafka   true /c}",
		keytabOptions:       "requires " + serviceNameConfig,
		"serviceName=kafka": "needs useTicketCache=true",
	} {
		login, err := ClientLogin(map[string]string{"sasl.jaas.config": kerberosModule + " required " + options + ";"})
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(login.Kerberos)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", options, got, want)
		}
	}
}
