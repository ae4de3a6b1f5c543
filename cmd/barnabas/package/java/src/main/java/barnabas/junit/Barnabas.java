package barnabas.junit;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Provides {@link Cluster} parameters to a test method, or to the methods of a test class.
 *
 * <p>Each test gets a new cluster, which its {@code @BeforeEach} and {@code @AfterEach} methods
 * share. If a {@code @BeforeAll} method or the constructor takes a cluster, all tests of the class
 * share that one, except those with their own annotation. A failed test prints the brokers' log.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@ExtendWith(BarnabasExtension.class)
public @interface Barnabas {
    /** The number of brokers: 1, or 3 to 9. */
    int brokers() default 1;

    /** Broker configs, each as {@code key=value}. */
    String[] configs() default {};

    /** Whether to run a schema registry, at {@link Cluster#schemaRegistryUrl}. */
    boolean schemaRegistry() default false;
}
