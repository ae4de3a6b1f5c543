package barnabas.junit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Throwaway brokers on free loopback ports, numbered from 1. Each method returns when its effect
 * applies, or throws {@link BarnabasException}. Tests usually get one from {@link Barnabas}.
 */
public final class Cluster implements AutoCloseable {
    private final BrokerProcess process;
    private final boolean hasSchemaRegistry;

    private Cluster(BrokerProcess process, boolean hasSchemaRegistry) {
        this.process = process;
        this.hasSchemaRegistry = hasSchemaRegistry;
    }

    /** Starts brokers with configs of the form {@code key=value}, and waits until they are ready. */
    public static Cluster start(int brokers, String... configs) {
        return start(brokers, false, configs);
    }

    /** Starts brokers, and a schema registry if requested, and waits until they are ready. */
    public static Cluster start(int brokers, boolean schemaRegistry, String... configs) {
        List<String> flags = new ArrayList<>(List.of("--listen=127.0.0.1:0", "--brokers=" + brokers));
        if (schemaRegistry) {
            flags.add("--schema-registry=127.0.0.1:0");
        }
        for (String config : configs) {
            flags.add("--set=" + config);
        }
        return new Cluster(new BrokerProcess(flags), schemaRegistry);
    }

    /** Returns the value for a client's bootstrap.servers. It stays the same across restarts. */
    public String bootstrapServers() {
        return process.readyField("bootstrap_servers");
    }

    /** Returns the value for a serializer's schema.registry.url. The registry outlives the brokers. */
    public String schemaRegistryUrl() {
        if (!hasSchemaRegistry) {
            throw new BarnabasException("the cluster has no schema registry; set schemaRegistry = true");
        }
        return process.readyField("schema_registry_url");
    }

    /** Creates a topic with one partition, and with three replicas in a cluster. */
    public void createTopic(String topic) {
        createTopic(topic, 1);
    }

    /** Creates a topic, with three replicas in a cluster. */
    public void createTopic(String topic, int partitions) {
        createTopic(topic, partitions, -1, Map.of());
    }

    /** Creates a topic. A count of -1 means the broker's default. */
    public void createTopic(String topic, int partitions, int replicationFactor, Map<String, String> configs) {
        String pairs = configs.entrySet().stream()
                .map(config -> Json.quote(config.getKey()) + ":" + Json.quote(config.getValue()))
                .collect(joining(","));
        request("POST", "/topics", "{\"topic\":" + Json.quote(topic) + ",\"partitions\":" + partitions
                + ",\"replication_factor\":" + replicationFactor + ",\"configs\":{" + pairs + "}}");
    }

    /** Returns the broker that leads a partition. During a failover, waits for the new one. */
    public int leader(String topic, int partition) {
        String query = "topic=" + URLEncoder.encode(topic, UTF_8) + "&partition=" + partition;
        return Integer.parseInt(Json.field(request("GET", "/leader?" + query, null), "broker"));
    }

    /** Injects any fault of {@code barnabas fault add}, such as "Produce lose=response times=1". */
    public Fault inject(String fault) {
        String response = request("POST", "/faults", "{\"fault\":" + Json.quote(fault) + "}");
        return new Fault(this, Json.field(response, "number"));
    }

    /** Kills a broker, like kill -9. */
    public void kill(int broker) {
        inject("broker=" + broker + " kill");
    }

    /** Shuts a broker down like SIGTERM, which first moves its leaderships. */
    public void stop(int broker) {
        inject("broker=" + broker + " stop");
    }

    /** Kills a broker if it is running, starts it with its data, and waits until it is ready. */
    public void restart(int broker) {
        inject("broker=" + broker + " restart");
    }

    /** Suspends a broker, like SIGSTOP: connections stay open without responses. */
    public void pause(int broker) {
        inject("broker=" + broker + " pause");
    }

    /** Partitions a broker from all clients and brokers. */
    public void isolate(int broker) {
        inject("broker=" + broker + " isolate");
    }

    /** Ends a broker's pause, isolation and disk faults, and starts it if it is down. */
    public void resume(int broker) {
        inject("broker=" + broker + " heal");
    }

    /** Removes all request faults, and resumes all brokers. */
    public void clear() {
        request("DELETE", "/faults", null);
    }

    /** Returns what the brokers have logged. */
    public String log() {
        return process.log();
    }

    /** Stops the brokers and deletes their data. Throws if their process had failed. */
    @Override
    public void close() {
        process.close();
    }

    /** Sends a request to the fault API, which docs/FAULTS.md describes, and returns the response. */
    String request(String method, String path, String body) {
        if (process.isClosed()) {
            throw new BarnabasException("the cluster is closed");
        }
        URI uri = URI.create("http://" + process.readyField("address") + path);
        try {
            HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
            connection.setRequestMethod(method);
            connection.setRequestProperty("Authorization", "Bearer " + process.readyField("token"));
            connection.setRequestProperty("Connection", "close");
            connection.setReadTimeout((int) BrokerProcess.TIMEOUT.toMillis());
            if (body != null) {
                connection.setDoOutput(true);
                connection.setChunkedStreamingMode(0); // a streamed request is never sent twice
                try (OutputStream out = connection.getOutputStream()) {
                    out.write(body.getBytes(UTF_8));
                }
            }
            boolean isOk = connection.getResponseCode() == HttpURLConnection.HTTP_OK;
            try (InputStream in = isOk ? connection.getInputStream() : connection.getErrorStream()) {
                String response = in == null ? "" : new String(in.readAllBytes(), UTF_8);
                if (!isOk) {
                    throw new BarnabasException(Json.field(response, "error"));
                }
                return response;
            }
        } catch (IOException e) {
            throw process.failure("barnabas did not respond to " + method + " " + path, e);
        }
    }
}
