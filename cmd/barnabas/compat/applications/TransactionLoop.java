import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.errors.*;
import org.apache.kafka.common.serialization.*;

/**
 * Copies numbers to another topic and commits their offsets in the same transaction, until it is
 * killed.
 *
 *   Usage: TransactionLoop INPUT OUTPUT
 */
public class TransactionLoop {
    public static void main(String[] args) throws Exception {
        String bootstrap = System.getenv("BOOTSTRAP"), target = args[1];
        try (var consumer = new KafkaConsumer<>(Map.of("bootstrap.servers", bootstrap, "group.id", target, "enable.auto.commit", false,
                "auto.offset.reset", "earliest", "isolation.level", "read_committed", "session.timeout.ms", 6000),
                new StringDeserializer(), new StringDeserializer());
            var producer = new KafkaProducer<>(Map.of("bootstrap.servers", bootstrap, "transactional.id", target, "transaction.timeout.ms", 20000),
                new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            consumer.subscribe(List.of(args[0]));
            while (true) {
                var records = consumer.poll(Duration.ofMillis(100));
                if (records.isEmpty()) continue;
                producer.beginTransaction();
                try {
                    for (var r : records) producer.send(new ProducerRecord<>(target, r.value()));
                    producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
                    commit(producer);
                } catch (ProducerFencedException | InvalidProducerEpochException | AuthorizationException e) {
                    throw e;
                } catch (KafkaException e) {
                    System.err.println(e);
                    producer.abortTransaction();
                    back(consumer);
                }
            }
        }
    }

    /** Commits the transaction, and retries while the broker is down. */
    static void commit(Producer<?, ?> producer) {
        while (true) {
            try {
                producer.commitTransaction();
                return;
            } catch (TimeoutException e) {
                System.err.println(e);
            }
        }
    }

    /** Rewinds to the committed offsets. */
    static void back(Consumer<?, ?> consumer) {
        var committed = consumer.committed(consumer.assignment());
        for (var p : consumer.assignment()) consumer.seek(p, committed.get(p) == null ? 0 : committed.get(p).offset());
    }
}
