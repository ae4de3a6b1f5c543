import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.security.kerberos.KerberosName;
import org.apache.kafka.common.security.kerberos.KerberosShortNamer;

/** Prints net/internal/krb5/testdata/rules.txt with Kafka's results. */
public class Rules {
    public static void main(String[] args) throws IOException {
        for (String line : Files.readAllLines(Path.of(args[0]))) {
            String[] words = line.split(" ");
            System.out.println(line.startsWith("#") ? line : words[0] + " " + words[1] + " " + user(words[0], words[1]));
        }
    }

    static String user(String rules, String principal) {
        try {
            return KerberosShortNamer.fromUnparsedRules("A.TEST", List.of(rules.split(","))).shortName(KerberosName.parse(principal));
        } catch (IOException | RuntimeException e) {
            return "-";
        }
    }
}
