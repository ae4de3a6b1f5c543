package barnabas.junit;

/** An injected fault. Its counters can be read until {@link Cluster#clear}. */
public final class Fault {
    private final Cluster cluster;
    private final String path;

    Fault(Cluster cluster, String number) {
        this.cluster = cluster;
        this.path = "/faults/" + number;
    }

    /** Returns how many requests have matched the fault's filters. */
    public int matched() {
        return counter("matched");
    }

    /** Returns how often the fault has taken effect. */
    public int happened() {
        return counter("happened");
    }

    private int counter(String name) {
        return Integer.parseInt(Json.field(cluster.request("GET", path, null), name));
    }
}
