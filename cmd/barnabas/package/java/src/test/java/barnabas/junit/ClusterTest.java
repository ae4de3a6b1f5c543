package barnabas.junit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

class ClusterTest {
    static void assertFails(String message, Executable action) {
        String got = assertThrows(BarnabasException.class, action).getMessage();
        assertTrue(got.contains(message), got);
    }

    @Test
    @Barnabas
    void brokerFaults(Cluster cluster) {
        cluster.createTopic("orders", 2);
        for (IntConsumer fault : List.<IntConsumer>of(cluster::kill, cluster::stop, cluster::pause, cluster::isolate)) {
            fault.accept(1);
            assertFails("no broker is available", () -> cluster.leader("orders", 1));
            cluster.resume(1);
            assertEquals(1, cluster.leader("orders", 1));
        }
        cluster.kill(1);
        cluster.restart(1);
        assertEquals(1, cluster.leader("orders", 1));
    }

    @Test
    @Barnabas(schemaRegistry = true)
    void schemaRegistry(Cluster cluster) throws IOException {
        URI subjects = URI.create(cluster.schemaRegistryUrl() + "/subjects");
        try (InputStream response = subjects.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
            assertEquals("[]", new String(response.readAllBytes(), UTF_8).strip());
        }
    }

    @Test
    @Barnabas
    void badInput(Cluster cluster) {
        assertFails("schemaRegistry = true", cluster::schemaRegistryUrl);
        assertFails("unknown API \"Pro\\\"dü$1\\\\\"", () -> cluster.inject("Pro\"dü$1\\ lose=response"));
        assertFails("broker 2 does not exist", () -> cluster.kill(2));
        assertFails("retention.ms", () -> cluster.createTopic("orders", 1, 1, Map.of("retention.ms", "soon")));
        assertFails("INVALID_REPLICATION_FACTOR", () -> cluster.createTopic("orders", 1, 2, Map.of()));
        Fault fault = cluster.inject("Fetch delay=1s");
        assertEquals(0, fault.matched());
        cluster.clear();
        assertFails("was cleared", fault::happened);
        cluster.close();
        assertFails("closed", cluster::clear);
    }

    @Test
    void failedStart(@TempDir Path directory) {
        assertFails("did not start (exit code 2); its log:\nbarnabas start: ", () -> Cluster.start(1, "num.partitons=3"));
        System.setProperty("barnabas.binary", directory.resolve("missing").toString());
        try {
            assertFails("missing", () -> Cluster.start(1));
        } finally {
            System.clearProperty("barnabas.binary");
        }
    }

    /** The parent process of brokerExitsWhenItsParentIsKilled. */
    public static void main(String[] arguments) throws IOException {
        try (Cluster cluster = Cluster.start(1)) {
            System.out.println(cluster.bootstrapServers());
            System.in.read();
        }
    }

    @Test
    void brokerExitsWhenItsParentIsKilled(@TempDir File directory) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp", System.getProperty("java.class.path"), ClusterTest.class.getName());
        builder.environment().putAll(Map.of("TMPDIR", directory.toString(), "BARNABAS_BINARY", Binary.find()));
        Process parent = builder.start();
        assertTrue(parent.inputReader().readLine().startsWith("127.0.0.1:"));
        ProcessHandle broker = parent.children().findAny().orElseThrow();
        assertEquals(1, directory.list().length);
        parent.toHandle().destroyForcibly();
        try {
            broker.onExit().get(30, TimeUnit.SECONDS);
        } finally {
            broker.destroyForcibly();
        }
        assertEquals(0, directory.list().length);
    }

    @Nested
    @Barnabas(configs = "num.partitions=2")
    class PerTest {
        private static Cluster previous;

        @BeforeEach
        void createTopic(Cluster cluster) {
            cluster.createTopic("orders", -1); // fails in a cluster that was used before
        }

        @RepeatedTest(2)
        void getsItsOwnCluster(Cluster cluster) {
            assertEquals(1, cluster.leader("orders", 1));
            if (previous != null) {
                assertFails("closed", previous::clear);
            }
            previous = cluster;
        }

        @Test
        @Barnabas(brokers = 3)
        void methodOverridesClass(Cluster cluster) {
            int leader = cluster.leader("orders", 0);
            cluster.stop(leader);
            assertNotEquals(leader, cluster.leader("orders", 0));
        }
    }

    private static Cluster shared;

    @Nested
    @Barnabas
    class Shared {
        @BeforeAll
        static void start(Cluster cluster) {
            shared = cluster;
        }

        @RepeatedTest(2)
        void getsTheClassCluster(Cluster cluster) {
            assertSame(shared, cluster);
            cluster.clear();
        }

        @Test
        @Barnabas
        void optsOut(Cluster cluster) {
            assertNotSame(shared, cluster);
        }
    }

    @AfterAll
    static void sharedClusterIsClosed() {
        if (shared != null) {
            assertFails("closed", shared::clear);
        }
    }
}
