package barnabas.junit;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;

/** Finds the barnabas binary: by a system property, an environment variable, or in the jar. */
final class Binary {
    static final String ADVICE = "set the property barnabas.binary or BARNABAS_BINARY to a barnabas binary";

    private static Path extracted;

    private Binary() {}

    static String find() {
        for (String path : new String[] {System.getProperty("barnabas.binary"), System.getenv("BARNABAS_BINARY")}) {
            if (path != null && !path.isEmpty()) {
                return path;
            }
        }
        return extract().toString();
    }

    /** Copies the binary to a private temporary directory, once per JVM. */
    private static synchronized Path extract() {
        if (extracted != null) {
            return extracted;
        }
        String os = System.getProperty("os.name").split(" ")[0].toLowerCase(Locale.ROOT);
        String platform = os + "-" + System.getProperty("os.arch");
        String name = os.equals("windows") ? "barnabas.exe" : "barnabas";
        try (InputStream resource = Binary.class.getResourceAsStream(platform + "/" + name)) {
            if (resource == null) {
                throw new BarnabasException("barnabas-junit was not built on " + platform + "; rebuild it, or " + ADVICE);
            }
            Path directory = Files.createTempDirectory("barnabas-junit-");
            Path binary = directory.resolve(name);
            directory.toFile().deleteOnExit();
            binary.toFile().deleteOnExit();
            Files.copy(resource, binary);
            binary.toFile().setExecutable(true); // running it reports a failure
            extracted = binary;
            return binary;
        } catch (IOException e) {
            throw new BarnabasException("cannot extract the binary: " + e + "; " + ADVICE, e);
        }
    }
}
