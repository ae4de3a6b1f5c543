import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import javax.security.auth.x500.X500Principal;

/**
 * Prints certificate subjects in Java's format: java Subjects.java FILE. Each input line starts
 * with the bytes of a subject; the rest of the line is ignored.
 */
public class Subjects {
    public static void main(String[] arguments) throws Exception {
        for (String line : Files.readAllLines(Path.of(arguments[0]))) {
            String bytes = line.split(" ", 2)[0];
            System.out.println(bytes + " " + new X500Principal(HexFormat.of().parseHex(bytes)).getName());
        }
    }
}
