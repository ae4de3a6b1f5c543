package barnabas.junit;

/** The broker did not start, exited unexpectedly, or rejected a request. */
public final class BarnabasException extends RuntimeException {
    private static final long serialVersionUID = 1;

    BarnabasException(String message, Throwable cause) {
        super(message, cause);
    }

    BarnabasException(String message) {
        super(message);
    }
}
