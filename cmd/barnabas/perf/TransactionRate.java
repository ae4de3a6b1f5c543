import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Measures the rate of sequential transactions of one producer, and their commit latency.
 *
 *   Usage: TransactionRate NAME HOST:PORT SECONDS
 */
public class TransactionRate {
    public static void main(String[] args) throws Exception {
        var to = Map.<String, Object>of("bootstrap.servers", args[1]);
        var row = new StringBuilder("| " + args[0] + " |");
        for (int partitions : new int[] {1, 10}) {
            String name = "rate-" + partitions;
            try (var admin = Admin.create(to)) {
                admin.createTopics(List.of(new NewTopic(name, partitions, (short) 1))).all().get();
            }
            var settings = new HashMap<>(to);
            settings.put("transactional.id", name);
            try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
                producer.initTransactions();
                run(producer, name, partitions, 2);
                long began = System.nanoTime();
                var commits = run(producer, name, partitions, Integer.parseInt(args[2]));
                double seconds = (System.nanoTime() - began) / 1e9;
                Collections.sort(commits);
                row.append(String.format(Locale.ROOT, " %.0f | %.1f | %.1f |", commits.size() / seconds, commits.get(commits.size() / 2) / 1e6,
                    commits.get(commits.size() * 99 / 100) / 1e6));
            }
        }
        System.out.println(row);
    }

    /** Repeatedly writes 100 bytes to each partition and commits. Returns the commit latencies. */
    static List<Long> run(Producer<byte[], byte[]> producer, String topic, int partitions, int seconds) {
        var commits = new ArrayList<Long>();
        for (long end = System.nanoTime() + seconds * 1_000_000_000L; System.nanoTime() < end; ) {
            producer.beginTransaction();
            for (int p = 0; p < partitions; p++) producer.send(new ProducerRecord<>(topic, p, null, new byte[100]));
            producer.flush();
            long began = System.nanoTime();
            producer.commitTransaction();
            commits.add(System.nanoTime() - began);
        }
        return commits;
    }
}
