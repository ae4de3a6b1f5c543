package shop;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.BackOff;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.AfterRollbackProcessor;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.util.backoff.FixedBackOff;

/** Two listeners whose records are numbers, some of which fail on purpose. */
@SpringBootApplication
public class Shop {
    private final KafkaTemplate<Object, Object> template;
    private final Set<String> failedOnce = ConcurrentHashMap.newKeySet();

    Shop(KafkaTemplate<Object, Object> template) {
        this.template = template;
    }

    @Bean
    static KafkaAdmin.NewTopics topics() {
        return new KafkaAdmin.NewTopics(Stream.of("in", "in-dlt", "out", "mail")
                .map(name -> TopicBuilder.name(name).partitions(2).build())
                .toArray(NewTopic[]::new));
    }

    @Bean
    static AfterRollbackProcessor<Object, Object> afterRollback(KafkaTemplate<Object, Object> template) {
        var deadLetters = new DeadLetterPublishingRecoverer(template);
        return new DefaultAfterRollbackProcessor<>(deadLetters, new FixedBackOff(0, 3), template, true);
    }

    /**
     * Copies each record in its own transaction. Every 50th is rolled back once. Every 100th is
     * always rolled back, and becomes a dead letter.
     */
    @KafkaListener(topics = "in", groupId = "copy", concurrency = "2")
    void copy(String value) {
        template.send("out", value).join();
        int number = Integer.parseInt(value);
        if (number % 100 == 0 || number % 50 == 0 && failedOnce.add(value)) {
            throw new IllegalStateException("rejected " + number);
        }
    }

    /** Retry topics do not work with container transactions, so their listener uses this factory. */
    @Bean
    static ConcurrentKafkaListenerContainerFactory<Object, Object> nonTransactional(
            ConsumerFactory<Object, Object> consumers) {
        var factory = new ConcurrentKafkaListenerContainerFactory<Object, Object>();
        factory.setConsumerFactory(consumers);
        return factory;
    }

    /** Fails on every tenth record, which passes through the retry topics to the dead letters. */
    @RetryableTopic(attempts = "3", backOff = @BackOff(delay = 500, multiplier = 2), numPartitions = "2",
            listenerContainerFactory = "nonTransactional")
    @KafkaListener(topics = "mail", groupId = "mail", containerFactory = "nonTransactional")
    void mail(String value) {
        if (Integer.parseInt(value) % 10 == 0) {
            throw new IllegalStateException("undeliverable " + value);
        }
    }

    public static void main(String[] args) {
        SpringApplication.run(Shop.class, args);
    }
}
