import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.*;

/**
 * Kafka's share consumers divide one partition. Each record must be processed once, including
 * those that are released or rejected.
 */
public class ShareConsumers {
    public static void main(String[] args) throws Exception {
        int records = 1000;
        Map<String, Object> base = Map.of("bootstrap.servers", System.getenv("BOOTSTRAP"));
        try (Admin admin = Admin.create(base)) {
            admin.createTopics(List.of(new NewTopic("java-jobs", 1, (short) -1))).all().get();
            ConfigResource group = new ConfigResource(ConfigResource.Type.GROUP, "java-workers");
            admin.incrementalAlterConfigs(Map.of(group, List.of(
                new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET)))).all().get();
        }
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(base, new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < records; i++) {
                producer.send(new ProducerRecord<>("java-jobs", "" + i));
            }
        }
        Map<String, Integer> done = new ConcurrentHashMap<>();
        AtomicInteger left = new AtomicInteger(records), again = new AtomicInteger(), most = new AtomicInteger();
        List<Thread> threads = new ArrayList<>();
        for (int n = 0; n < 4; n++) {
            int id = n;
            Thread t = new Thread(() -> {
                Map<String, Object> config = new HashMap<>(base);
                config.put("group.id", "java-workers");
                config.put("share.acknowledgement.mode", "explicit");
                config.put("max.poll.records", 50);
                int mine = 0;
                try (KafkaShareConsumer<String, String> c = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
                    c.subscribe(List.of("java-jobs"));
                    while (left.get() > 0) {
                        for (ConsumerRecord<String, String> r : c.poll(Duration.ofMillis(500))) {
                            int i = Integer.parseInt(r.value());
                            if (i % 10 == 7 && r.deliveryCount().get() == 1) {
                                c.acknowledge(r, AcknowledgeType.RELEASE);
                                again.incrementAndGet();
                                continue;
                            }
                            c.acknowledge(r, i % 10 == 9 ? AcknowledgeType.REJECT : AcknowledgeType.ACCEPT);
                            done.merge(r.value(), 1, Integer::sum);
                            left.decrementAndGet();
                            mine++;
                        }
                        c.commitSync().forEach((tp, e) -> e.ifPresent(x -> System.out.println(id + ": " + tp + ": " + x)));
                    }
                }
                most.accumulateAndGet(mine, Math::max);
                System.out.println("consumer " + id + " did " + mine);
            });
            t.start();
            threads.add(t);
        }
        for (Thread t : threads) {
            t.join(120_000);
        }
        long twice = done.values().stream().filter(n -> n != 1).count();
        System.out.printf("processed %d, released %d, processed twice %d%n", done.size(), again.get(), twice);
        System.exit(done.size() == records && twice == 0 && again.get() == records / 10 ? 0 : 1);
    }
}
