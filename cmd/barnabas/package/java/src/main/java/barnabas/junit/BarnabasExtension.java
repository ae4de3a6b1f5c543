package barnabas.junit;

import java.lang.reflect.AnnotatedElement;
import java.util.Optional;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/** Implements {@link Barnabas}. A context stores its cluster under the annotated element. */
final class BarnabasExtension implements ParameterResolver, AfterEachCallback, AfterAllCallback {
    private static final ExtensionContext.Namespace NAMESPACE =
            ExtensionContext.Namespace.create(BarnabasExtension.class);

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == Cluster.class;
    }

    @Override
    public Cluster resolveParameter(ParameterContext parameter, ExtensionContext context) {
        AnnotatedElement element = annotatedElement(context);
        Barnabas options = annotation(element).orElseThrow();
        return context.getStore(NAMESPACE).computeIfAbsent(
                element,
                _ -> Cluster.start(options.brokers(), options.schemaRegistry(), options.configs()),
                Cluster.class);
    }

    @Override
    public void afterEach(ExtensionContext context) {
        close(context);
    }

    @Override
    public void afterAll(ExtensionContext context) {
        close(context);
    }

    private static void close(ExtensionContext context) {
        ExtensionContext.Store store = context.getStore(NAMESPACE);
        AnnotatedElement element = annotatedElement(context);
        Cluster cluster = store.get(element, Cluster.class); // null after a failed start
        if (cluster != null && context.getExecutionException().isPresent()) {
            System.err.println("barnabas log of " + context.getDisplayName() + ":\n" + cluster.log());
        }
        // Unlike get, remove ignores a shared cluster, which belongs to a parent context.
        if (store.remove(element) != null) {
            cluster.close();
        }
    }

    /** Returns the innermost method or class that has the annotation. */
    private static AnnotatedElement annotatedElement(ExtensionContext context) {
        return context.getElement()
                .filter(element -> annotation(element).isPresent())
                .orElseGet(() -> annotatedElement(context.getParent().orElseThrow()));
    }

    private static Optional<Barnabas> annotation(AnnotatedElement element) {
        return AnnotationSupport.findAnnotation(element, Barnabas.class);
    }
}
