package barnabas.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Runs {@code barnabas start --attached}, which stops when its stdin is closed. */
final class BrokerProcess {
    /** Bounds a startup, a shutdown or a request. Only failing tests reach it. */
    static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final Process child;
    private final ByteArrayOutputStream log = new ByteArrayOutputStream();
    private final Future<Long> logReader;
    private final String readyLine;
    private volatile boolean isClosed;

    /** Returns when all brokers are ready. */
    BrokerProcess(List<String> flags) {
        String binary = Binary.find();
        List<String> command = new ArrayList<>(List.of(binary, "start", "--attached", "--dev", "--faults", "--console=off"));
        command.addAll(flags);
        ProcessBuilder builder = new ProcessBuilder(command);
        // The broker would read these variables as configs.
        builder.environment().keySet().removeIf(name -> name.startsWith("BARNABAS_"));
        try {
            child = builder.start();
        } catch (IOException e) {
            throw new BarnabasException(e.getMessage() + "; " + Binary.ADVICE, e);
        }
        logReader = inBackground(() -> child.getErrorStream().transferTo(log));
        BufferedReader stdout = child.inputReader(UTF_8);
        readyLine = await(inBackground(stdout::readLine));
        if (readyLine == null || !readyLine.contains("\"bootstrap_servers\"")) {
            stop();
            throw failure(binary + " did not start", null);
        }
    }

    /** Returns a field of the JSON line that the process printed when it was ready. */
    String readyField(String name) {
        return Json.field(readyLine, name);
    }

    boolean isClosed() {
        return isClosed;
    }

    String log() {
        return log.toString(UTF_8);
    }

    /** Returns an exception with the exit code, if there is one, and the log. */
    BarnabasException failure(String problem, Throwable cause) {
        String status = child.isAlive() ? "" : " (exit code " + child.exitValue() + ")";
        return new BarnabasException(problem + status + "; its log:\n" + log(), cause);
    }

    synchronized void close() {
        if (isClosed) {
            return;
        }
        boolean hasFailed = !child.isAlive() && child.exitValue() != 0; // Ctrl-C stops it with 0
        stop();
        if (hasFailed) {
            throw failure("barnabas exited during the test", null);
        }
    }

    private void stop() {
        isClosed = true;
        try {
            child.getOutputStream().close();
        } catch (IOException _) {
            child.destroyForcibly();
        }
        // Unlike waitFor, join also completes in a test that was interrupted by its timeout.
        if (child.onExit().completeOnTimeout(null, TIMEOUT.toSeconds(), TimeUnit.SECONDS).join() == null) {
            child.destroyForcibly().onExit().join();
        }
        await(logReader);
    }

    private static <T> Future<T> inBackground(Callable<T> work) {
        FutureTask<T> task = new FutureTask<>(work);
        Thread.ofPlatform().name("barnabas-output").daemon().start(task);
        return task;
    }

    /** Returns the result, or null after a failure, an interrupt or the timeout. */
    private static <T> T await(Future<T> result) {
        try {
            return result.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return null;
        } catch (ExecutionException | TimeoutException _) {
            return null;
        }
    }
}
