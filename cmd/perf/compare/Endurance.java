import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Sends keyed records over TLS at a fixed rate, and consumes them, with the clients' default configs. For each record it
 * prints the microseconds from when it was due until the consumer had it.
 *
 * <p>Arguments: ADDRESS PEM-FILE TOPIC RECORDS-PER-SECOND VALUE-BYTES
 */
final class Endurance {
    private Endurance() {}

    public static void main(String[] args) throws Exception {
        PrintStream out = new PrintStream(new BufferedOutputStream(new FileOutputStream(FileDescriptor.out)));
        System.setOut(System.err); // the clients' log must not mix with the latencies
        String pem = Files.readString(Path.of(args[1]));
        String topic = args[2];
        Map<String, Object> configs = new HashMap<>(Map.of(
                "bootstrap.servers", args[0],
                "security.protocol", "SSL",
                "ssl.truststore.type", "PEM",
                "ssl.truststore.certificates", pem.substring(pem.indexOf("-----BEGIN CERTIFICATE"))));
        try (var consumer = new KafkaConsumer<>(configs, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            List<TopicPartition> partitions = consumer.partitionsFor(topic).stream()
                    .map(p -> new TopicPartition(topic, p.partition()))
                    .toList();
            consumer.assign(partitions);
            partitions.forEach(p -> consumer.seek(p, 1)); // the first record has no key
            Thread producer = new Thread(() -> produce(configs, topic, Integer.parseInt(args[3]), Integer.parseInt(args[4])));
            producer.setUncaughtExceptionHandler((thread, e) -> fail(e));
            producer.setDaemon(true);
            producer.start();
            while (!out.checkError()) {
                var records = consumer.poll(Duration.ofSeconds(1));
                long now = System.nanoTime();
                for (ConsumerRecord<byte[], byte[]> r : records) {
                    out.println((now - ByteBuffer.wrap(r.key()).getLong()) / 1000);
                }
            }
        }
    }

    private static void produce(Map<String, Object> configs, String topic, int rate, int valueBytes) {
        byte[] value = new byte[valueBytes];
        try (var producer = new KafkaProducer<>(configs, new ByteArraySerializer(), new ByteArraySerializer())) {
            for (long due = System.nanoTime(); ; due += 1_000_000_000L / rate) {
                while (due > System.nanoTime()) {
                    LockSupport.parkNanos(1_000_000);
                }
                byte[] key = ByteBuffer.allocate(Long.BYTES).putLong(due).array();
                producer.send(new ProducerRecord<>(topic, key, value), (metadata, e) -> {
                    if (e != null) {
                        fail(e);
                    }
                });
            }
        }
    }

    private static void fail(Throwable e) {
        e.printStackTrace();
        Runtime.getRuntime().halt(1);
    }
}
