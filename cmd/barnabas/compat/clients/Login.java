import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.errors.SaslAuthenticationException;

/**
 * Authenticates Apache Kafka's Java client with each SASL mechanism, and with the config file
 * written by barnabas user create. See matrix/login for the Go clients.
 */
public class Login {
    static boolean failed;

    public static void main(String[] args) throws Exception {
        var file = new Properties();
        try (var in = Files.newInputStream(Path.of(args[0]))) { file.load(in); }
        attempt("the file", file, true);
        String user = System.getenv("LOGIN_USER"), password = Files.readString(Path.of(System.getenv("LOGIN_PASSWORD_FILE"))).strip();
        for (String mechanism : List.of("SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN")) {
            for (String given : List.of(password, password + "x")) {
                var p = new Properties();
                p.putAll(file);
                p.put("sasl.mechanism", mechanism);
                String module = mechanism.equals("PLAIN") ? "plain.Plain" : "scram.Scram";
                p.put("sasl.jaas.config", "org.apache.kafka.common.security." + module + "LoginModule required username=\"" + user + "\" password=\"" + given + "\";");
                attempt(mechanism, p, given.equals(password));
            }
        }
        if (failed) System.exit(1);
        System.out.println("Java's client authenticates with 3 mechanisms, and wrong passwords are rejected");
    }

    static void attempt(String what, Properties p, boolean isRight) {
        long began = System.nanoTime();
        try (var admin = Admin.create(p)) {
            admin.listTopics().names().get(20, TimeUnit.SECONDS);
            if (isRight) return;
            System.out.println(what + ": a wrong password was accepted");
        } catch (Exception e) {
            boolean isAtOnce = System.nanoTime() - began < 5_000_000_000L;
            if (!isRight && isAtOnce && e.getCause() instanceof SaslAuthenticationException) return;
            System.out.println(what + ", right password: " + isRight + ": " + e);
        }
        failed = true;
    }
}
