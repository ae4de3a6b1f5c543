import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** A producer or a group member with the Java client. process.go describes its arguments and its lines. */
public final class Client {
    private static final String TOPIC = "load";
    private static final BlockingQueue<String> commands = new LinkedBlockingQueue<>();
    private static final Properties configs = new Properties();
    private static int records;
    private static int bytes;
    private static long micros;

    private Client() {}

    public static void main(String[] args) throws Exception {
        records = Integer.parseInt(args[1]);
        bytes = Integer.parseInt(args[2]);
        micros = Long.parseLong(args[3]);
        for (int i = 4; i < args.length; i++) {
            String[] pair = args[i].split("=", 2);
            configs.put(pair[0], pair[1]);
        }
        Thread reader = new Thread(() -> new BufferedReader(new InputStreamReader(System.in)).lines().forEach(commands::add));
        reader.setDaemon(true);
        reader.start();
        if (args[0].equals("produce")) {
            produce();
        } else {
            consume();
        }
    }

    private static void produce() throws InterruptedException {
        var producer = new KafkaProducer<>(configs, new ByteArraySerializer(), new ByteArraySerializer());
        if (micros == 0) {
            while (true) {
                send(producer, commands.take(), true);
            }
        }
        producer.initTransactions();
        while (true) {
            var sent = new ArrayList<Integer>();
            String command = commands.take();
            long end = System.nanoTime() + micros * 1000;
            producer.beginTransaction();
            while (command != null) {
                sent.add(send(producer, command, false));
                long left = end - System.nanoTime();
                command = left > 0 ? commands.poll(left, TimeUnit.NANOSECONDS) : null;
            }
            producer.commitTransaction();
            sent.forEach(index -> System.out.println("acked " + index));
        }
    }

    private static int send(KafkaProducer<byte[], byte[]> producer, String command, boolean reports) {
        String[] words = command.split(" ");
        int index = Integer.parseInt(words[0]);
        Integer partition = words[1].equals("-1") ? null : Integer.valueOf(words[1]);
        Callback report = (metadata, error) -> System.out.println((error == null ? "acked " : "failed ") + index);
        for (int left = records - 1; left >= 0; left--) {
            byte[] value = ByteBuffer.allocate(bytes).putInt(index).putInt(left).array();
            producer.send(new ProducerRecord<>(TOPIC, partition, null, value), reports && left == 0 ? report : null);
        }
        return index;
    }

    private static KafkaConsumer<byte[], byte[]> newConsumer() {
        return new KafkaConsumer<>(configs, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    private static void consume() throws InterruptedException {
        try (var consumer = newConsumer()) { // loads the classes, so that a later start takes little time
            consumer.listTopics();
        }
        System.out.println("stopped 0");
        while (true) {
            commands.take();
            try (var consumer = newConsumer()) {
                consumer.subscribe(List.of(TOPIC), new Listener());
                while (commands.poll() == null) {
                    for (var record : consumer.poll(Duration.ofMillis(100))) {
                        process(ByteBuffer.wrap(record.value()));
                    }
                }
            }
            System.out.println("stopped 0");
        }
    }

    private static void process(ByteBuffer value) throws InterruptedException {
        int index = value.getInt();
        if (index >= 0 && value.getInt() == 0) {
            TimeUnit.MICROSECONDS.sleep(records * micros);
            System.out.println("processed " + index);
        }
    }

    private static final class Listener implements ConsumerRebalanceListener {
        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            partitions.forEach(p -> System.out.println("assigned " + p.partition()));
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            partitions.forEach(p -> System.out.println("revoked " + p.partition()));
        }
    }
}
