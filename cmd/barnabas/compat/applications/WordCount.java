import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.errors.InvalidStateStoreException;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.state.*;

/**
 * A Kafka Streams application that counts words. When the counts reach TOTAL and all input is
 * committed, it prints them and keeps running until it is killed.
 *
 *   Usage: WordCount STATE-DIR TOTAL [GUARANTEE [INPUT [PROTOCOL]]]
 */
public class WordCount {
    public static void main(String[] args) throws Exception {
        String guarantee = args.length > 2 ? args[2] : "at_least_once", input = args.length > 3 ? args[3] : "lines";
        String protocol = args.length > 4 ? args[4] : "classic";
        var settings = new Properties();
        settings.putAll(Map.of("application.id", "words-of-" + input, "bootstrap.servers", System.getenv("BOOTSTRAP"), "state.dir", args[0],
            "commit.interval.ms", 100, "auto.offset.reset", "earliest", "processing.guarantee", guarantee,
            "default.key.serde", Serdes.StringSerde.class, "default.value.serde", Serdes.StringSerde.class, "group.protocol", protocol));
        if (protocol.equals("classic")) settings.put("session.timeout.ms", 6000); // with the streams protocol, the broker sets this
        var builder = new StreamsBuilder();
        builder.<String, String>stream(input)
            .flatMapValues(line -> Arrays.asList(line.split(" ")))
            .groupBy((key, word) -> word) // uses a repartition topic
            .count(Materialized.as("counts"))
            .toStream().mapValues(Object::toString).to("counted");
        var streams = new KafkaStreams(builder.build(), settings);
        streams.start();
        long total = Long.parseLong(args[1]);
        try (var admin = Admin.create(settings)) {
            for (Map<String, Long> counts = Map.of(); ; Thread.sleep(100)) {
                if (streams.state() == KafkaStreams.State.ERROR) throw new Exception("the application failed");
                if (streams.state() != KafkaStreams.State.RUNNING) continue;
                counts = new TreeMap<>();
                try (var all = streams.store(StoreQueryParameters.fromNameAndType("counts", QueryableStoreTypes.<String, Long>keyValueStore())).all()) {
                    while (all.hasNext()) { var next = all.next(); counts.put(next.key, next.value); }
                } catch (InvalidStateStoreException moving) { // a rebalance is in progress
                    continue;
                }
                if (counts.values().stream().mapToLong(n -> n).sum() >= total && isCommitted(admin, settings.getProperty("application.id"), input)) {
                    System.out.println(counts);
                    Thread.sleep(Long.MAX_VALUE);
                }
            }
        }
    }

    /**
     * Reports whether the group has committed the end of every partition that it reads. A partition
     * that has records but no committed offset yet would be counted again after a restart.
     */
    static boolean isCommitted(Admin admin, String group, String input) throws Exception {
        var committed = admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get();
        var partitions = new HashMap<TopicPartition, OffsetSpec>();
        for (var topic : admin.describeTopics(List.of(input, group + "-counts-repartition")).allTopicNames().get().values())
            topic.partitions().forEach(p -> partitions.put(new TopicPartition(topic.name(), p.partition()), OffsetSpec.latest()));
        for (var end : admin.listOffsets(partitions).all().get().entrySet()) {
            var offset = committed.get(end.getKey());
            if ((offset == null ? 0 : offset.offset()) < end.getValue().offset()) return false;
        }
        return true;
    }
}
