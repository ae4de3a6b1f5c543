//go:build linux

package main

import (
	"bufio"
	"cmp"
	"context"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"

	"barnabas/fuzz/harness"
)

//go:embed Endurance.java
var javaSource []byte

// endureJava measures Kafka's own producer and consumer. They need a JDK, and Kafka's jars in CLASSPATH.
func (t *trial) endureJava(ctx context.Context) error {
	defer func() {
		if t.javaClients != nil {
			t.javaClients.Kill()
		}
	}()
	return t.endure(ctx, t.startJavaClients)
}

func (t *trial) startJavaClients() error {
	source := filepath.Join(t.root, "Endurance.java")
	if err := os.WriteFile(source, javaSource, 0o644); err != nil {
		return err
	}
	latencies, output, err := os.Pipe()
	if err != nil {
		return err
	}
	defer output.Close()
	// A small young generation keeps the clients' own pauses short.
	command := exec.Command("java", "-Xms512M", "-Xmx512M", "-Xmn32M", "-XX:+UseSerialGC", "-XX:-UseDynamicNumberOfCompilerThreads",
		source, t.tlsAddress, filepath.Join(t.root, "keystore.pem"), t.topic, fmt.Sprint(int(t.rate)), fmt.Sprint(recordBytes))
	command.Stdout = output
	options := harness.Options{Name: "the Java clients", LogFile: source + ".log", Expects: func(string) bool { return true }}
	options.Fail = func(err error) { t.fail(fmt.Errorf("%w: %s", err, tail([]byte(options.LogTail())))) }
	if t.javaClients, err = harness.Start(command, options); err != nil {
		latencies.Close()
		return err
	}
	go func() {
		defer latencies.Close()
		lines := bufio.NewScanner(latencies)
		for lines.Scan() {
			micros, err := strconv.Atoi(lines.Text())
			if err != nil {
				t.fail(fmt.Errorf("output of the Java clients: %w", err))
				return
			}
			t.delivery.recordSince(now() - time.Duration(micros)*time.Microsecond)
			t.bytes.Add(recordBytes)
			t.completed.Add(1)
			t.consumed.Add(1)
		}
		t.fail(cmp.Or(lines.Err(), fmt.Errorf("the Java clients have ended: %s", tail([]byte(options.LogTail())))))
	}()
	return nil
}
