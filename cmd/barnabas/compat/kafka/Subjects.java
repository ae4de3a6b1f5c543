import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import javax.security.auth.x500.X500Principal;

/** Writes subjects of certificates as Java does: java Subjects.java FILE. Each line begins with a subject's bytes; what follows is ignored. */
public class Subjects {
    public static void main(String[] arguments) throws Exception {
        for (String line : Files.readAllLines(Path.of(arguments[0]))) {
            String bytes = line.split(" ", 2)[0];
            System.out.println(bytes + " " + new X500Principal(HexFormat.of().parseHex(bytes)).getName());
        }
    }
}
