package barnabas.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Runs {@code barnabas chaos} as a test. A violation throws an {@link AssertionError}, and an
 * inconclusive run a {@link BarnabasException}.
 *
 * <pre>{@code Chaos.with("--input", "orders", "--output", "invoices").run(Billing.class);}</pre>
 */
public final class Chaos {
    private static final int VIOLATION = 6; // the exit code
    private static final Pattern CAUSE = Pattern.compile("likely cause: (.*)");

    private final List<String> flags;

    private Chaos(List<String> flags) {
        this.flags = flags;
    }

    /** Returns a test with these flags of {@code barnabas chaos}. */
    public static Chaos with(String... flags) {
        return new Chaos(List.of(flags));
    }

    /** Runs a main class under faults, in JVMs with this one's class path, and returns the report. */
    public String run(Class<?> mainClass, String... arguments) {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        List<String> program = new ArrayList<>(List.of(java, "-cp", System.getProperty("java.class.path"), mainClass.getName()));
        program.addAll(List.of(arguments));
        return run(program.toArray(String[]::new));
    }

    /** Runs any program under faults, and returns the report. */
    public String run(String... program) {
        List<String> command = new ArrayList<>(List.of(Binary.find(), "chaos", "--junit=none"));
        command.addAll(flags);
        command.add("--");
        command.addAll(List.of(program));
        try {
            Path log = Files.createTempFile("barnabas-chaos-", ".log");
            try {
                int code = await(new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start());
                return check(code, new String(Files.readAllBytes(log), UTF_8));
            } finally {
                Files.delete(log);
            }
        } catch (IOException e) {
            throw new BarnabasException(e.getMessage() + "; " + Binary.ADVICE, e);
        }
    }

    private static int await(Process child) throws IOException {
        try {
            child.getOutputStream().close();
            return child.waitFor();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new BarnabasException("barnabas chaos was interrupted", e);
        } finally {
            child.destroy(); // it then ends the program too
            child.onExit().join();
        }
    }

    private static String check(int code, String report) {
        if (code == VIOLATION) {
            Matcher cause = CAUSE.matcher(report);
            throw new AssertionError((cause.find() ? cause.group(1) : "a guarantee is violated") + "\n\n" + report);
        }
        if (code != 0) {
            throw new BarnabasException("barnabas chaos has no verdict (exit code " + code + "):\n" + report);
        }
        return report;
    }
}
