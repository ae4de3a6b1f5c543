import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Writes an invoice for each order, correctly or with a classic bug, for barnabas chaos. It takes
 * the same argument as service.py.
 */
public final class Service {
    private static final String BOOTSTRAP = System.getenv("KAFKA_BOOTSTRAP_SERVERS");
    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(1);

    private final String mode;
    private final KafkaConsumer<String, String> consumer;

    private Service(String mode) {
        this.mode = mode;
        consumer = new KafkaConsumer<>(Map.of(
                "bootstrap.servers", BOOTSTRAP,
                "group.id", "billing",
                "enable.auto.commit", false,
                "auto.offset.reset", "earliest",
                "isolation.level", mode.equals("read-uncommitted") ? "read_uncommitted" : "read_committed"),
                new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of("orders"));
    }

    /** Runs until it is killed, or until a fatal error. */
    public static void main(String[] args) {
        try {
            switch (args[0]) {
                case "at-least-once", "commit-before-produce", "non-idempotent" ->
                        new Service(args[0]).runWithoutTransactions();
                case "exactly-once", "offsets-outside-transaction", "read-uncommitted" ->
                        new Service(args[0]).runWithTransactions();
                default -> throw new IllegalArgumentException("unknown mode " + args[0]);
            }
        } catch (ExecutionException | InterruptedException | RuntimeException e) {
            e.printStackTrace();
            System.exit(1);
        }
    }

    private void runWithoutTransactions() throws ExecutionException, InterruptedException {
        // If a new producer's first batch is rejected, the broker stores a pipelined one before it.
        KafkaProducer<String, String> producer = newProducer(Map.of(
                "enable.idempotence", !mode.equals("non-idempotent"), "max.in.flight.requests.per.connection", 1));
        while (true) {
            ConsumerRecords<String, String> orders = nextOrders();
            if (mode.equals("commit-before-produce")) {
                commit(orders);
            }
            for (Future<RecordMetadata> invoice : send(producer, orders)) {
                invoice.get();
            }
            if (!mode.equals("commit-before-produce")) {
                commit(orders);
            }
        }
    }

    private void runWithTransactions() {
        KafkaProducer<String, String> producer =
                newProducer(Map.of("transactional.id", System.getenv("BARNABAS_INSTANCE")));
        producer.initTransactions();
        while (true) {
            ConsumerRecords<String, String> orders = nextOrders();
            try {
                producer.beginTransaction();
                send(producer, orders);
                if (!mode.equals("offsets-outside-transaction")) {
                    producer.sendOffsetsToTransaction(orders.nextOffsets(), consumer.groupMetadata());
                }
                producer.commitTransaction();
                if (mode.equals("offsets-outside-transaction")) {
                    commit(orders);
                }
            } catch (KafkaException e) {
                producer.abortTransaction(); // throws if the error is fatal
                orders.partitions().forEach(p -> consumer.seek(p, orders.records(p).get(0).offset()));
            }
        }
    }

    private static KafkaProducer<String, String> newProducer(Map<String, Object> configs) {
        Map<String, Object> all = new HashMap<>(configs);
        all.put("bootstrap.servers", BOOTSTRAP);
        return new KafkaProducer<>(all, new StringSerializer(), new StringSerializer());
    }

    private ConsumerRecords<String, String> nextOrders() {
        while (true) {
            ConsumerRecords<String, String> orders = consumer.poll(POLL_TIMEOUT);
            if (!orders.isEmpty()) {
                return orders;
            }
        }
    }

    private static List<Future<RecordMetadata>> send(
            KafkaProducer<String, String> producer, ConsumerRecords<String, String> orders) {
        List<Future<RecordMetadata>> invoices = new ArrayList<>();
        for (ConsumerRecord<String, String> order : orders) {
            invoices.add(producer.send(new ProducerRecord<>("invoices", order.key(), order.value())));
        }
        return invoices;
    }

    /** If the commit fails, the next owners of the partitions may process the orders again. */
    private void commit(ConsumerRecords<String, String> orders) {
        try {
            consumer.commitSync(orders.nextOffsets());
        } catch (KafkaException e) {
            System.err.println(e);
        }
    }
}
